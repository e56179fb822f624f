import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { Piscina } from 'piscina';
import { compressionCodec } from '#engine/base/codec.ts';
import { applyCompleted, type CompletedBatch, completeBatch } from '#engine/log/validation/complete-batch.ts';
import { ValidationResult } from '#engine/log/validation/validation-types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { type BatchTask, type PackedOutcomes, type PackedTask, packTasks, unpackOutcomes } from '#workers/batch-job.ts';
import { builderWith, plainRecords } from '../../../support/samples/record-samples.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { validationConfig } from '../../../support/samples/validation-config.ts';

const jobs = join(import.meta.dirname, '../../../../workers/jobs');
const pool = new Piscina<PackedTask[], PackedOutcomes>({ minThreads: 1, maxThreads: 1 });
after(() => pool.destroy());

const nowMs = 1_700_000_100_000;
const out = new ValidationResult();
const codecs = [0, 1, 2, 3, 4] as const;

async function deep(task: BatchTask): Promise<CompletedBatch> {
  return (await job([task]))[0];
}

async function job(tasks: readonly BatchTask[]): Promise<CompletedBatch[]> {
  return unpackOutcomes(await pool.run(packTasks(tasks), { filename: join(jobs, 'validate-deep.ts') }));
}

function shared(batch: Uint8Array): Uint8Array {
  const place = new Uint8Array(new SharedArrayBuffer(batch.length));
  place.set(batch);
  return place;
}

function values(batch: Uint8Array): string[] {
  const cursor = new RecordCursor();
  const codec = view.batchCodec(batch, 0) as (typeof codecs)[number];
  cursor.openInflated(batch, 0, compression.decompress(codec, batch.subarray(61), 10_000_000));
  const found: string[] = [];
  while (cursor.next()) found.push(`${cursor.offset} ${Buffer.from(cursor.copyValue() ?? []).toString()}`);
  assert.equal(cursor.fault, null);
  return found;
}

test('a large compressed batch is validated and left unchanged', async () => {
  const config = validationConfig();
  for (const codec of codecs.slice(1)) {
    const batch = await builderWith(plainRecords(2000)).buildCompressed(checksum, compression, codec);
    const completed = await deep({ batch: shared(batch), config, nowMs });
    assert.equal(completed.status, 'ok', completed.reason);
    assert.equal(completed.replacement, null);
    applyCompleted(completed, out);
    assert.equal(out.recordCount, 2000);
    assert.equal(out.maxTimestampMs, 1_700_000_001_999);
    assert.equal(out.batchBytes, batch.length);
  }
});

test('a large compressed batch with an invalid record is rejected with record errors', async () => {
  const records = plainRecords(2000).map((record, index) => (index === 1234 ? { ...record, key: null } : record));
  const batch = await builderWith(records).buildCompressed(checksum, compression, compressionCodec.zstd);
  const completed = await deep({ batch, config: validationConfig({ isCompacted: true }), nowMs });
  assert.equal(completed.errorCode, errorCode.INVALID_RECORD);
  assert.deepEqual(
    completed.recordErrors.map((error) => error.batchIndex),
    [1234],
  );
});

test('batches are recompressed from every codec to every other', async () => {
  const records = plainRecords(300);
  const expected = values(builderWith(records).build(checksum));
  for (const source of codecs) {
    const batch = await builderWith(records).buildCompressed(checksum, compression, source);
    for (const target of codecs) {
      const config = validationConfig({ targetCodec: target });
      const { status, replacement } = await deep({ batch, config, nowMs });
      assert.equal(status, 'ok');
      if (source === target) {
        assert.equal(replacement, null);
        continue;
      }
      assert(replacement !== null && view.isIntactBatch(replacement, 0, replacement.length, checksum));
      assert.equal(view.batchCodec(replacement, 0), target);
      assert.deepEqual(values(replacement), expected);
    }
  }
});

test('a recompressed batch must still be within the size limit', async () => {
  const batch = await builderWith(plainRecords(300)).buildCompressed(checksum, compression, compressionCodec.gzip);
  const tight = validationConfig({ targetCodec: compressionCodec.none, maxMessageBytes: 20_000 });
  assert.equal((await deep({ batch, config: tight, nowMs })).errorCode, errorCode.MESSAGE_TOO_LARGE);
  const short = validationConfig({ targetCodec: compressionCodec.none, segmentBytes: 20_000 });
  assert.equal((await deep({ batch, config: short, nowMs })).errorCode, errorCode.RECORD_LIST_TOO_LARGE);
});

test('a batch over the decompression limit is rejected as too large', async () => {
  const part = new Uint8Array(16 * 1024 * 1024);
  for (const [codec, deflated] of [
    [compressionCodec.gzip, gzipSync(part)],
    [compressionCodec.zstd, zstdCompressSync(part)],
  ] as const) {
    const parts = Array.from({ length: 9 }, () => deflated);
    const header = builderWith(plainRecords(1)).build(checksum).subarray(0, 61);
    const batch = Buffer.concat([header, ...parts]);
    batch.writeInt32BE(batch.length - 12, 8);
    view.setBatchAttributes(batch, 0, codec);
    view.sealBatch(batch, 0, checksum);
    const { errorCode: response, reason } = await deep({ batch, config: validationConfig(), nowMs });
    assert.equal(response, errorCode.MESSAGE_TOO_LARGE, reason);
  }
});

test('the batches of a job get the results that each would get alone, under its own configuration', async () => {
  const random = new SeededRandom(1);
  const tasks: BatchTask[] = [];
  for (let index = 0; index < 200; index++) {
    const builder = builderWith(plainRecords(1 + random.below(9)));
    const batch = await builder.buildCompressed(checksum, compression, codecs[random.below(codecs.length)]);
    if (random.below(8) === 0) batch[batch.length - 1] ^= 1;
    const config = validationConfig({
      topicPartition: `t-${index}`,
      targetCodec: [null, ...codecs][(index >> 2) % 6],
      isCompacted: random.below(9) === 0,
      timestampAfterMaxMs: random.below(9) === 0 ? 0 : 2 ** 60,
      isLogAppendTime: random.below(9) === 0,
    });
    tasks.push({ batch, config, nowMs: index });
  }
  const alone = tasks.map(({ batch, config, nowMs }) => completeBatch(batch, config, nowMs, checksum, compression));
  const expected = structuredClone(await Promise.all(alone));
  assert.deepEqual(await job(tasks), expected);
  const kinds = new Set(expected.map(({ status, replacement }) => `${status} ${replacement !== null}`));
  assert.equal(kinds.size, 3);
});

test('batches with the same rules share one configuration in the message', () => {
  const taskOf = (config: Parameters<typeof validationConfig>[0]) => ({
    batch: new Uint8Array(1),
    config: validationConfig(config),
    nowMs: 0,
  });
  const tasks = [{ topicPartition: 't-0' }, { topicPartition: 't-1' }, { segmentBytes: 99 }, { segmentBytes: 99 }];
  assert.equal(new Set(packTasks(tasks.map(taskOf)).map(([, config]) => config)).size, 2);
});
