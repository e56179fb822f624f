import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { compressionCodec } from '#engine/base/codec.ts';
import { batchLimits } from '#engine/base/limits.ts';
import { assignOffsets } from '#engine/log/validation/assign-offsets.ts';
import { completeBatch } from '#engine/log/validation/complete-batch.ts';
import { validateSmallInflated } from '#engine/log/validation/inflate-batch.ts';
import { validateBatch } from '#engine/log/validation/validate-batch.ts';
import { ValidationResult } from '#engine/log/validation/validation-types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { checksum } from '#native/checksum.ts';
import { compression, plainCompression } from '#native/compression.ts';
import { bombs } from '../../../../support/samples/bombs.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { batchOf } from '../../../../support/samples/hostile-batches.ts';
import { builderWith, plainRecords, sampleRecords } from '../../../../support/samples/record-samples.ts';
import { validationConfig } from '../../../../support/samples/validation-config.ts';

const out = new ValidationResult();
const nowMs = 1_700_000_100_000;
/** Accepts any representable timestamp. */
const anyTime = validationConfig({ timestampAfterMaxMs: 2 ** 63, maxMessageBytes: 10_000_000 });
const codecs = [compressionCodec.gzip, compressionCodec.snappy, compressionCodec.lz4, compressionCodec.zstd] as const;

test('every batch from the builder is accepted, with the correct record count, size and max timestamp', () => {
  fc.assert(
    fc.property(sampleRecords, (records) => {
      const batch = builderWith(records).build(checksum);
      assert.equal(validateBatch(batch, 0, batch.length, anyTime, checksum, nowMs, out), 'ok', out.reason);
      assert.equal(out.recordCount, records.length);
      assert.equal(out.batchBytes, batch.length);
      assert.equal(out.maxTimestampMs, Math.max(...records.map((record) => record.timestampMs)));
      assert.equal(out.needsSeal, false);
      const isKeyed = records.every((record) => record.key !== null);
      const compacted = { ...anyTime, isCompacted: true };
      const status = validateBatch(batch, 0, batch.length, compacted, checksum, nowMs, out);
      assert.equal(status, isKeyed ? 'ok' : 'rejected');
    }),
  );
});

test('a mutated batch with a valid checksum is accepted only if every record can be parsed', () => {
  const change = fc.record({ at: fc.nat(), byte: fc.oneof(fc.nat(255), fc.constantFrom(0, 1, 2, 0x7f, 0x80, 0xff)) });
  fc.assert(
    fc.property(sampleRecords, fc.array(change, { minLength: 1, maxLength: 4 }), (records, changes) => {
      const batch = batchOf(records);
      for (const { at, byte } of changes) batch[21 + (at % (batch.length - 21))] = byte;
      view.sealBatch(batch, 0, checksum);
      const status = validateBatch(batch, 0, batch.length, anyTime, checksum, nowMs, out);
      if (status === 'rejected') assert.notEqual(out.errorCode, 0);
      if (status !== 'ok') return;
      const cursor = new RecordCursor();
      cursor.openBatch(batch, 0);
      let count = 0;
      while (cursor.next()) {
        assert.equal(cursor.offsetDelta, count++);
        while (cursor.nextHeader());
      }
      assert.equal(cursor.fault, null);
      assert.equal(count, out.recordCount);
    }),
    { numRuns: 2000 },
  );
});

test('garbage is rejected, and nothing beyond its length is read', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(40), (bytes, at) => {
      const place = new Uint8Array(at + bytes.length);
      place.set(bytes, at);
      assert.equal(validateBatch(place, at, bytes.length, anyTime, checksum, nowMs, out), 'rejected');
    }),
  );
});

describe('timestamps', () => {
  const at = (
    timestampMs: number,
    config = validationConfig({ timestampBeforeMaxMs: 1000, timestampAfterMaxMs: 500 }),
  ) => {
    const batch = batchOf([...plainRecords(1, 10, nowMs), ...plainRecords(1, 10, timestampMs)]);
    return validateBatch(batch, 0, batch.length, config, checksum, nowMs, out);
  };

  test('the allowed timestamp range is inclusive at both ends', () => {
    assert.equal(at(nowMs - 1000), 'ok');
    assert.equal(at(nowMs - 1001), 'rejected');
    assert.equal(at(nowMs + 500), 'ok');
    assert.equal(at(nowMs + 501), 'rejected');
    assert.equal(out.errorCode, errorCode.INVALID_TIMESTAMP);
    assert.deepEqual(out.recordErrors, [
      { batchIndex: 1, message: 'timestamp 1700000100501 of record 1 is outside of 1700000099000 to 1700000100500' },
    ]);
    assert.equal(at(-1), 'ok');
  });

  test('a timestamp that is not a safe integer is rejected regardless of the limits', () => {
    assert.equal(at(2 ** 53 - 1, anyTime), 'ok');
    const batch = batchOf(plainRecords(1));
    batch[27] = 0x7f;
    view.sealBatch(batch, 0, checksum);
    assert.equal(validateBatch(batch, 0, batch.length, anyTime, checksum, nowMs, out), 'rejected');
    assert.equal(out.errorCode, errorCode.INVALID_TIMESTAMP);
  });

  test('LogAppendTime rewrites the timestamp type, the max timestamp and the checksum', () => {
    const config = validationConfig({ isLogAppendTime: true });
    const batch = batchOf(plainRecords(3));
    assert.equal(validateBatch(batch, 0, batch.length, config, checksum, nowMs, out), 'ok');
    assignOffsets(batch, 0, 5, 2, out, config, checksum);
    assert(view.isIntactBatch(batch, 0, batch.length, checksum));
    assert(view.batchIsLogAppendTime(batch, 0));
    assert.equal(view.batchMaxTimestamp(batch, 0), nowMs);
  });

  test('the checksum of an unmodified batch is not rewritten', () => {
    const config = validationConfig();
    const batch = batchOf(plainRecords(3));
    const crc = view.batchCrc(batch, 0);
    assert.equal(validateBatch(batch, 0, batch.length, config, checksum, nowMs, out), 'ok');
    const counting = { crc32: () => assert.fail('computed'), crc32c: () => assert.fail('computed') };
    assignOffsets(batch, 0, 2 ** 40, 2, out, config, counting);
    assert.equal(view.batchCrc(batch, 0), crc);
    assert.equal(view.batchBaseOffset(batch, 0), 2 ** 40);
    assert.equal(view.batchPartitionLeaderEpoch(batch, 0), 2);
  });
});

describe('compressed batches', () => {
  for (const codec of codecs) {
    test(`codec ${codec}: small batches are validated inline, and large ones are deferred`, async () => {
      const small = await builderWith(plainRecords(50)).buildCompressed(checksum, compression, codec);
      assert.equal(validateBatch(small, 0, small.length, anyTime, checksum, nowMs, out), 'needs-inflate');
      assert.equal(validateSmallInflated(small, 0, anyTime, compression, nowMs, out), 'ok');
      assert.equal(out.maxTimestampMs, 1_700_000_000_049);
      for (const [kind, count] of [
        [plainCompression, 1000],
        [compression, 10_000],
      ] as const) {
        const large = await builderWith(plainRecords(count)).buildCompressed(checksum, compression, codec);
        assert.equal(validateBatch(large, 0, large.length, anyTime, checksum, nowMs, out), 'needs-inflate');
        assert.equal(validateSmallInflated(large, 0, anyTime, kind, nowMs, out), 'needs-inflate');
      }
    });
  }

  for (const name of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
    for (const bomb of bombs(name)) {
      test(`a ${name} bomb is never accepted: ${bomb.name}`, () => {
        const batch = new Uint8Array(61 + bomb.bytes.length);
        batch.set(batchOf(plainRecords(1)).subarray(0, 61));
        batch.set(bomb.bytes, 61);
        new DataView(batch.buffer).setInt32(8, batch.length - 12);
        view.setBatchAttributes(batch, 0, compressionCodec[name]);
        view.sealBatch(batch, 0, checksum);
        for (const kind of [compression, plainCompression]) {
          assert.equal(validateBatch(batch, 0, batch.length, anyTime, checksum, nowMs, out), 'needs-inflate');
          assert.notEqual(validateSmallInflated(batch, 0, anyTime, kind, nowMs, out), 'ok');
        }
      });
    }
  }
});

test('a timestamp that is not a safe integer is rejected with a message, even if the topic has no limit', () => {
  const unbound = validationConfig({ timestampBeforeMaxMs: Number.POSITIVE_INFINITY });
  const batch = batchOf(plainRecords(1, 10, 2 ** 53 - 1));
  assert.equal(validateBatch(batch, 0, batch.length, unbound, checksum, nowMs, out), 'rejected');
  assert.equal(out.errorCode, errorCode.INVALID_TIMESTAMP);
  assert.match(
    String(out.errorMessage),
    /timestamp 9007199254740991 of record 0 is outside of -9223372036854775808 to /,
  );
});

test('a rejection caps the number of record errors', () => {
  const builder = new BatchBuilder();
  for (let i = 0; i < batchLimits.recordErrors + 100; i++) builder.append(nowMs, null, null);
  const batch = builder.build(checksum);
  const compacted = { ...anyTime, isCompacted: true };
  assert.equal(validateBatch(batch, 0, batch.length, compacted, checksum, nowMs, out), 'rejected');
  assert.equal(out.errorCode, errorCode.INVALID_RECORD);
  assert.equal(out.recordErrors.length, batchLimits.recordErrors);
});

test('max.decompressed.message.bytes limits decompressed records, but not uncompressed ones', async () => {
  const config = validationConfig({ maxInflatedRecordBytes: 1000 });
  const nowMs = Date.UTC(2026, 0);
  for (const codec of Object.values(compressionCodec)) {
    for (const [valueBytes, isRefused] of [
      [980, false],
      [1000, codec !== compressionCodec.none],
    ] as const) {
      const builder = new BatchBuilder()
        .append(nowMs, null, new Uint8Array(3))
        .append(nowMs, null, new Uint8Array(valueBytes));
      const batch = await builder.buildCompressed(checksum, compression, codec);
      const completed = await completeBatch(batch, config, nowMs, checksum, compression);
      assert.equal(
        completed.errorCode,
        isRefused ? errorCode.INVALID_RECORD : 0,
        `codec ${codec}, ${valueBytes} bytes`,
      );
    }
  }
});
