import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compressionCodec } from '#engine/base/codec.ts';
import { batchLimits } from '#engine/base/limits.ts';
import type { CompletedBatch } from '#engine/log/validation/complete-batch.ts';
import type { ValidationConfig } from '#engine/log/validation/validation-types.ts';
import { plainRecordWalk } from '#engine/log/validation/walk-records.ts';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { batchCodec, isIntactBatch } from '#engine/protocol/records/batch-view.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { AppendQueue } from '#engine/replica/appending/append-queue.ts';
import type { AppendTarget } from '#engine/replica/appending/append-target.ts';
import type { BatchJobs, ReplicaHost } from '#engine/replica/common/host.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { packTasks, unpackOutcomes } from '#workers/batch-job.ts';
import validateDeep from '#workers/jobs/validate-deep.ts';
import { assertProportional } from '../../../../support/nodes/growth.ts';
import { skipWithoutPrebuilt } from '../../../../support/nodes/prebuilt.ts';
import { builderWith, plainRecords } from '../../../../support/samples/record-samples.ts';
import { validationConfig } from '../../../../support/samples/validation-config.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

test('a check that throws fails only its own batch', () => {
  const logger = new MemoryLogger();
  const checksum = {
    crc32c: (): number => {
      throw new RangeError('a fault of ours');
    },
  };
  const host = { clock: new SteppedClock(), checksum, compression, logger } as unknown as ReplicaHost;
  const target = { validation: validationConfig({}), appendError: () => 0 } as unknown as AppendTarget;
  const queue = new AppendQueue(target, host);
  const responses: unknown[] = [];
  const sink = appendSink((tag, code, _baseOffset, _timeMs, detail) => responses.push([tag, code, detail?.message]));
  for (const tag of [1, 2]) {
    const batch = testBatch();
    queue.push(new Append(batch, 0, batch.length, -1, sink, tag));
  }
  const refused = (tag: number) => [tag, errorCode.UNKNOWN_SERVER_ERROR, 'The batch could not be checked.'];
  assert.deepEqual(responses, [refused(1), refused(2)]);
  assert.deepEqual(
    logger.lines.map(({ level, message }) => [level, message]),
    Array.from({ length: 2 }, () => ['error', 'batch validation failed unexpectedly']),
  );
  assert.equal(queue.isIdle, true);
});

test('a turn decompresses a limited number of bytes, and offloads further batches', async () => {
  const batch = await builderWith(plainRecords(8, 60_000)).buildCompressed(checksum, compression, compressionCodec.lz4);
  const inflatedBytes = 8 * 60_000;
  let here = 0;
  let away = 0;
  const log = { producers: { check: () => 'ok' }, nextOffset: 0, stage: () => here++, write: () => undefined };
  const host = {
    clock: { wallMs: () => Date.now() },
    checksum,
    compression,
    recordWalk: plainRecordWalk,
    logger: new MemoryLogger(),
    jobs: { checkBatch: () => away++ },
    needsSubmit: () => undefined,
  } as unknown as ReplicaHost;
  const target = {
    log,
    leaderEpoch: 0,
    validation: validationConfig({}),
    appendError: () => 0,
    countAppended: () => undefined,
  } as unknown as AppendTarget;
  const push = (): AppendQueue => {
    const queue = new AppendQueue(target, host);
    queue.push(
      new Append(
        batch.slice(),
        0,
        batch.length,
        -1,
        appendSink(() => assert.fail('rejected')),
        0,
      ),
    );
    return queue;
  };
  push().submit();
  here = 0;
  const wanted = Math.floor(batchLimits.inflatedBytesPerTurn / inflatedBytes) + 1;
  const queues = Array.from({ length: wanted + 5 }, push);
  assert.deepEqual([here, away], [wanted, 5]);
  queues[0]!.submit();
  push();
  assert.deepEqual([here, away], [wanted + 1, 5]);
});

test('batches queued behind an offloaded batch are processed in linear time', async () => {
  const batch = testBatch();
  await assertProportional(4000, (count) => {
    const checks: ((outcome: Partial<CompletedBatch>) => void)[] = [];
    const jobs = { checkBatch: (_: unknown, __: unknown, ___: unknown, done: (typeof checks)[0]) => checks.push(done) };
    const host = { clock: new SteppedClock(), checksum, compression, recordWalk: plainRecordWalk, jobs };
    let code = 0;
    const validation = validationConfig({ targetCodec: compressionCodec.zstd, targetLevel: 19 });
    const target = { validation, appendError: () => code } as unknown as AppendTarget;
    const queue = new AppendQueue(target, host as unknown as ReplicaHost);
    let responded = 0;
    const sink = appendSink(() => (responded += 1));
    for (let tag = 0; tag <= count; tag++) queue.push(new Append(batch, 0, batch.length, -1, sink, tag));
    assert.equal(responded, 0);
    code = errorCode.NOT_LEADER_OR_FOLLOWER;
    assert.equal(checks.length, batchLimits.checksPerPartition);
    for (const done of checks)
      done({ status: 'rejected', errorCode: errorCode.CORRUPT_MESSAGE, errorMessage: null, recordErrors: [] });
    assert.deepEqual([responded, queue.isIdle], [count + 1, true]);
  });
});

test('batches that need the background pool are not decompressed on the shard first', async () => {
  const batchOf = (count: number) =>
    builderWith(plainRecords(count, 60_000)).buildCompressed(checksum, compression, compressionCodec.gzip);
  const [small, large] = [await batchOf(1), await batchOf(20)];
  const attemptsFor = async (batches: Uint8Array[], validation: ValidationConfig): Promise<number[]> => {
    let [attempts, staged] = [0, 0];
    let job = Promise.resolve();
    const decompressBounded: typeof compression.decompressBounded = (codec, bytes) => {
      attempts++;
      return compression.decompressBounded(codec, bytes);
    };
    const checkBatch: BatchJobs['checkBatch'] = (batch, config, nowMs, done) => {
      job = validateDeep(packTasks([{ batch, config, nowMs }])).then((packed) => done(unpackOutcomes(packed)[0]));
    };
    const host = {
      clock: { wallMs: Date.now },
      checksum,
      compression: { ...compression, decompressBounded },
      jobs: { checkBatch },
      needsSubmit() {},
    };
    const log = { producers: { check: () => 'ok' }, nextOffset: 0, stage: () => staged++, write() {} };
    const target = { log, leaderEpoch: 0, validation, appendError: () => 0, countAppended() {} };
    const queue = new AppendQueue(target as unknown as AppendTarget, host as unknown as ReplicaHost);
    const sink = appendSink(() => assert.fail('rejected'));
    const counts: number[] = [];
    for (const batch of batches) {
      queue.submit();
      queue.push(new Append(batch.slice(), 0, batch.length, -1, sink, 0));
      await job;
      counts.push(attempts);
    }
    assert.equal(staged, batches.length);
    return counts;
  };
  assert.deepEqual(await attemptsFor([large, large, large, small], validationConfig({})), [1, 1, 1, 2]);
  assert.deepEqual(
    await attemptsFor([small], validationConfig({ targetCodec: compressionCodec.zstd, targetLevel: 19 })),
    [0],
  );
});

/** Pushes each batch to a partition of its own, in one turn. */
function turnOf(batches: readonly Uint8Array[], config: Partial<ValidationConfig>) {
  const turn = { staged: [] as Uint8Array[], errorCodes: [] as number[], offloadedCount: 0 };
  const stage = (bytes: Uint8Array, from: number, length: number) =>
    turn.staged.push(bytes.subarray(from, from + length));
  const log = { producers: { check: () => 'ok' }, nextOffset: 0, stage };
  const jobs = { checkBatch: () => turn.offloadedCount++ };
  const host = { clock: { wallMs: Date.now }, checksum, compression, jobs, needsSubmit() {} };
  const target = {
    log,
    leaderEpoch: 0,
    validation: validationConfig(config),
    appendError: () => 0,
    countAppended() {},
  };
  const newQueue = () => new AppendQueue(target as unknown as AppendTarget, host as unknown as ReplicaHost);
  const sink = appendSink((_, code) => turn.errorCodes.push(code));
  newQueue().submit();
  for (const batch of batches)
    newQueue().push(new Append(Buffer.concat([new Uint8Array(7), batch]), 7, batch.length, -1, sink, 0));
  return turn;
}

test('small batches are recompressed on the shard, from and to every codec', {
  skip: skipWithoutPrebuilt,
}, async () => {
  const codecs = Object.values(compressionCodec);
  const builderOf = (codec: number) => builderWith(plainRecords(1 + codec));
  const batches = await Promise.all(
    codecs.map((codec) => builderOf(codec).buildCompressed(checksum, compression, codec)),
  );
  for (const targetCodec of codecs) {
    const { staged } = turnOf(batches, { targetCodec, isLogAppendTime: targetCodec % 2 === 1 });
    assert.ok(
      staged.every((batch) => isIntactBatch(batch, 0, batch.length, checksum) && batchCodec(batch, 0) === targetCodec),
    );
    assert.deepEqual(
      staged.map((batch) =>
        Buffer.from(compression.decompress(targetCodec, batch.subarray(batchHeaderBytes), 1 << 20)),
      ),
      codecs.map((codec) => Buffer.from(builderOf(codec).build(checksum).subarray(batchHeaderBytes))),
    );
  }
  const grown = turnOf([batches[compressionCodec.zstd]], {
    targetCodec: 0,
    maxMessageBytes: batches[compressionCodec.zstd].length,
  });
  assert.deepEqual(grown.errorCodes, [errorCode.MESSAGE_TOO_LARGE]);
});

test('a turn recompresses only cheap batches, up to its budget', { skip: skipWithoutPrebuilt }, async () => {
  const targetCodec = compressionCodec.zstd;
  const small = builderWith(plainRecords(100)).build(checksum);
  const cost = compression.costOf(targetCodec, small.length - batchHeaderBytes, undefined);
  const wanted = Math.ceil(batchLimits.compressionCostPerTurn / cost);
  const { staged, offloadedCount } = turnOf(Array(wanted + 5).fill(small), { targetCodec });
  assert.deepEqual([staged.length, offloadedCount], [wanted, 5]);
  const large = () => builderWith(plainRecords(8, 60_000));
  const expensive = [
    large().build(checksum),
    await large().buildCompressed(checksum, compression, compressionCodec.gzip),
  ];
  assert.equal(turnOf(expensive, { targetCodec }).offloadedCount, 2);
});

test('a turn that has used exactly its budget recompresses no further batch', (t) => {
  const costOf = t.mock.method(compression, 'costOf', () => batchLimits.compressionCostPerTurn / 4);
  const batches = Array(5).fill(testBatch());
  const config = { targetCodec: compressionCodec.gzip };
  assert.equal(turnOf(batches, config).offloadedCount, 1);
  costOf.mock.mockImplementation(() => batchLimits.inlineCompressionCost);
  assert.equal(turnOf(batches.slice(4), config).offloadedCount, 0);
});
