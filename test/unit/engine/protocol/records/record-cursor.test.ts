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

test('a malformed record is not returned, even if nobody reads its headers, and the fault names its field', () => {
  const header = builderWith(plainRecords(2)).build(checksum);
  // A record has a length, attributes, a timestamp, an offset, a key, a value and a header count, in zigzag encoding.
  const cases: readonly (readonly [string | null, readonly number[]])[] = [
    [null, [14, 0, 0, 0, 1, 2, 0x61, 0]],
    // A timestamp, and then an offset, whose varint is too long.
    ['key length', [32, 0, ...Array(10).fill(0x80), 0, 0, 1, 1, 0]],
    ['key length', [22, 0, 0, ...Array(5).fill(0x80), 0, 1, 1, 0]],
    ['value length', [14, 0, 0, 0, 1, 6, 0x61, 0, 0, 0]],
    ['header count', [12, 0, 0, 0, 1, 2, 0x61, 6]],
    ['header count', [14, 0, 0, 0, 1, 2, 0x61, 1]],
    ['record length', [16, 0, 0, 0, 1, 2, 0x61, 0, 0]],
  ];
  const cursor = new RecordCursor();
  for (const [field, bytes] of cases) {
    cursor.openInflated(header, 0, Uint8Array.from(bytes));
    assert.deepEqual([cursor.next(), cursor.fault], [field === null, field && `invalid ${field} in record 0`]);
  }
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
