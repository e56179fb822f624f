import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  controlRecordKey,
  controlRecordType,
  endTxnMarkerValue,
  readControlRecordType,
  readEndTxnMarkerEpoch,
} from '#engine/protocol/records/control-records.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { varintSize, varlongSize, writeVarint, writeVarlong } from '#engine/protocol/records/varints.ts';
import { checksum } from '#native/checksum.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { batchOf } from '../../../../support/samples/hostile-batches.ts';
import { recordCases } from '../../../../support/samples/hostile-records.ts';
import { builderWith, plainRecords, sampleRecords } from '../../../../support/samples/record-samples.ts';

test('computed varint sizes match the encoded sizes', () => {
  const bytes = new Uint8Array(10);
  fc.assert(
    fc.property(fc.integer(), fc.maxSafeInteger(), (int, long) => {
      assert.equal(writeVarint(bytes, 0, int), varintSize(int));
      const half = Math.trunc(long / 2);
      assert.equal(writeVarlong(bytes, 0, half), varlongSize(half));
    }),
  );
  for (const [value, size] of [
    [0, 1],
    [-1, 1],
    [63, 1],
    [64, 2],
    [-65, 2],
    [2 ** 31 - 1, 5],
    [-(2 ** 31), 5],
  ]) {
    assert.equal(varintSize(value), size);
    assert.equal(varlongSize(value), size);
  }
});

test('invalid framing is reported without throwing', () => {
  const cursor = new RecordCursor();
  let faults = 0;
  for (const { name, bytes, ours } of recordCases(1_700_000_000_000)) {
    cursor.openBatch(bytes, 0);
    while (cursor.next()) while (cursor.nextHeader());
    // The cursor does not validate offsets, attributes, or negative lengths other than -1.
    if (/offset delta|attributes|length -2/.test(name)) continue;
    assert.equal(cursor.fault !== null, ours !== 0, name);
    faults++;
  }
  assert(faults > 10);
});

test('a record whose header count lies beyond its end is not returned, even if nobody reads its headers', () => {
  const header = builderWith(plainRecords(2)).build(checksum);
  // The length, attributes, timestamp, offset, a null key and a value of one byte. The next byte would count 3 headers.
  const records = Uint8Array.of(12, 0, 0, 0, 1, 2, 0x61, 6);
  const cursor = new RecordCursor();
  cursor.openInflated(header, 0, records);
  assert.deepEqual([cursor.next(), cursor.fault], [false, 'invalid header count in record 0']);
  // With one more byte, the record includes its header count.
  cursor.openInflated(header, 0, records.with(0, 14).with(7, 0));
  assert.deepEqual([cursor.next(), cursor.fault], [true, null]);
});

test('corrupt bytes never make the cursor throw or read beyond the batch', () => {
  const cursor = new RecordCursor();
  fc.assert(
    fc.property(sampleRecords, fc.nat(), fc.nat(255), (records, position, byte) => {
      const batch = batchOf(records);
      batch[61 + (position % (batch.length - 61))] = byte;
      cursor.openBatch(batch, 0);
      while (cursor.next()) {
        assert(cursor.keyAt + Math.max(0, cursor.keyLength) <= cursor.recordEnd);
        assert(cursor.valueAt + Math.max(0, cursor.valueLength) <= cursor.recordEnd);
        assert(cursor.recordEnd <= batch.length);
        while (cursor.nextHeader()) {
          assert(cursor.headerValueAt + Math.max(0, cursor.headerValueLength) <= cursor.recordEnd);
        }
      }
    }),
    { numRuns: 500 },
  );
});

test("with LogAppendTime, every record has the batch's timestamp", () => {
  const batch = builderWith(plainRecords(3), { logAppendTimeMs: 42 }).build(checksum);
  const cursor = new RecordCursor();
  cursor.openBatch(batch, 0);
  let count = 0;
  for (; cursor.next(); count++) assert.equal(cursor.timestampMs, 42);
  assert.equal(count, 3);
});

test('control records are identified by their key', () => {
  const key = controlRecordKey(controlRecordType.kraftVoters);
  assert.equal(readControlRecordType(key, 0, key.length), controlRecordType.kraftVoters);
  assert.equal(readControlRecordType(key, 0, 3), -1);
  assert.equal(readControlRecordType(key, 0, -1), -1);
  assert.equal(readControlRecordType(Uint8Array.of(0xff, 0xff, 0, 1), 0, 4), -1);
  const value = endTxnMarkerValue(-7);
  assert.equal(readEndTxnMarkerEpoch(value, 0, value.length), -7);
  assert.equal(readEndTxnMarkerEpoch(value, 0, 5), null);
});
