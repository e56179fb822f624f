import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compressionCodec } from '#engine/base/codec.ts';
import { batchLimits } from '#engine/base/limits.ts';
import type { CompletedBatch } from '#engine/log/validation/complete-batch.ts';
import type { ValidationConfig } from '#engine/log/validation/validation-types.ts';
import { plainRecordWalk } from '#engine/log/validation/walk-records.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { Append } from '#engine/replica/append.ts';
import { AppendQueue, type AppendTarget } from '#engine/replica/append-queue.ts';
import type { BatchJobs, ReplicaHost } from '#engine/replica/host.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import validateDeep from '#workers/jobs/validate-deep.ts';
import { assertProportional } from '../../../support/nodes/growth.ts';
import { builderWith, plainRecords } from '../../../support/samples/record-samples.ts';
import { validationConfig } from '../../../support/samples/validation-config.ts';
import { appendSink } from '../../../support/worlds/append-sink.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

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
  const log = { checkProducer: () => 'ok', nextOffset: 0, stage: () => here++, write: () => undefined };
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
    let onValidated: (outcome: Partial<CompletedBatch>) => void = () => assert.fail('nothing is away');
    const jobs = {
      checkBatch: (_: unknown, __: unknown, ___: unknown, done: typeof onValidated) => (onValidated = done),
    };
    const host = { clock: new SteppedClock(), checksum, compression, recordWalk: plainRecordWalk, jobs };
    let code = 0;
    const validation = validationConfig({ targetCodec: compressionCodec.gzip });
    const target = { validation, appendError: () => code } as unknown as AppendTarget;
    const queue = new AppendQueue(target, host as unknown as ReplicaHost);
    let responded = 0;
    const sink = appendSink(() => (responded += 1));
    for (let tag = 0; tag <= count; tag++) queue.push(new Append(batch, 0, batch.length, -1, sink, tag));
    assert.equal(responded, 0);
    code = errorCode.NOT_LEADER_OR_FOLLOWER;
    onValidated({ status: 'rejected', errorCode: errorCode.CORRUPT_MESSAGE, errorMessage: null, recordErrors: [] });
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
      job = validateDeep({ batch, config, nowMs }).then(done);
    };
    const host = {
      clock: { wallMs: Date.now },
      checksum,
      compression: { decompressBounded },
      jobs: { checkBatch },
      needsSubmit() {},
    };
    const log = { checkProducer: () => 'ok', nextOffset: 0, stage: () => staged++, write() {} };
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
  assert.deepEqual(await attemptsFor([small], validationConfig({ targetCodec: compressionCodec.zstd })), [0]);
});
