import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compressionCodec } from '#engine/base/codec.ts';
import { batchLimits } from '#engine/base/limits.ts';
import { RateLimiter } from '#engine/base/rate-limiter.ts';
import { completeBatch } from '#engine/log/validation/complete-batch.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { batchCodec, batchMaxTimestamp, batchRecordCount } from '#engine/protocol/records/batch-view.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { AppendQueue } from '#engine/replica/appending/append-queue.ts';
import type { AppendTarget } from '#engine/replica/appending/append-target.ts';
import type { BatchJobs, ReplicaHost } from '#engine/replica/common/host.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { builderWith, plainRecords } from '../../../../support/samples/record-samples.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { validationConfig } from '../../../../support/samples/validation-config.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { testMarker } from '../../../../support/worlds/log-fixture.ts';

const { none, gzip } = compressionCodec;

/** A partition with `compression.type=gzip`, whose jobs end when the test says so. */
function recompressingPartition(cost: number, rate?: number) {
  const state = {
    nowMs: 1_700_000_000_000,
    error: 0,
    cost,
    running: [] as (() => Promise<void>)[],
    staged: [] as { recordCount: number; timestampMs: number }[],
    rejected: [] as number[],
  };
  const clock = { wallMs: () => state.nowMs, monotonicMs: () => state.nowMs };
  const jobs: BatchJobs = {
    inlineRate: rate === undefined ? undefined : new RateLimiter(clock, () => rate),
    checkBatch: (batch, config, nowMs, done) =>
      void state.running.push(async () => done(await completeBatch(batch, config, nowMs, checksum, compression))),
  };
  const stage = (bytes: Uint8Array, from: number): void => {
    assert.equal(batchCodec(bytes, from), gzip);
    state.staged.push({ recordCount: batchRecordCount(bytes, from), timestampMs: batchMaxTimestamp(bytes, from) });
  };
  const target = {
    log: { producers: { check: () => 'ok' }, nextOffset: 0, stage, write() {} },
    leaderEpoch: 0,
    validation: validationConfig({ targetCodec: gzip, isLogAppendTime: true }),
    appendError: () => state.error,
    countAppended() {},
  };
  const host = { clock, checksum, compression: { ...compression, costOf: () => state.cost }, jobs, needsSubmit() {} };
  const queue = new AppendQueue(target as unknown as AppendTarget, host as unknown as ReplicaHost);
  const sink = appendSink((tag) => state.rejected.push(tag));
  /** The number of records identifies a batch. */
  const push = async (count: number, codec: 0 | 1 = none, isCorrupt = false): Promise<void> => {
    const batch = await builderWith(plainRecords(count)).buildCompressed(checksum, compression, codec);
    if (isCorrupt) batch[batch.length - 1] ^= 1;
    queue.push(new Append(batch, 0, batch.length, -1, sink, count));
    queue.submit();
  };
  return { state, queue, push };
}

test('batches of one partition are recompressed at once, and appended in order with rising timestamps', async () => {
  let maxRunning = 0;
  for (let seed = 1; seed <= 20; seed++) {
    const random = new SeededRandom(seed);
    const { state, queue, push } = recompressingPartition(Number.POSITIVE_INFINITY);
    const finishOne = () => state.running.splice(random.below(state.running.length), 1)[0]();
    const [valid, corrupt]: number[][] = [[], []];
    for (let count = 1; count <= 60; count++) {
      const isCorrupt = random.below(10) === 0;
      (isCorrupt ? corrupt : valid).push(count);
      await push(count, random.below(25) === 0 ? gzip : none, isCorrupt);
      state.nowMs += 1;
      maxRunning = Math.max(maxRunning, state.running.length);
      while (state.running.length > 0 && random.below(seed % 4 === 0 ? 20 : 2) === 0) await finishOne();
    }
    while (state.running.length > 0) await finishOne();
    queue.submit();
    const timestamps = state.staged.map(({ timestampMs }) => timestampMs);
    assert.deepEqual([state.staged.map(({ recordCount }) => recordCount), state.rejected], [valid, corrupt]);
    assert.deepEqual(
      timestamps,
      timestamps.toSorted((a, b) => a - b),
    );
    assert.equal(queue.isIdle, true);
  }
  assert.equal(maxRunning, batchLimits.checksPerPartition);
});

test('the cheap batches behind an expensive one stay on the shard', async () => {
  const outcomeOf = async (cost: number, rate?: number, counts = [2, 3, 4]): Promise<number[]> => {
    const { state, queue, push } = recompressingPartition(Number.POSITIVE_INFINITY, rate);
    await push(1);
    state.cost = cost;
    for (const count of counts) await push(count);
    await state.running[0]();
    queue.submit();
    return [state.running.length, state.staged.length];
  };
  const { minOffloadedCost, inlineCompressionCost } = batchLimits;
  assert.deepEqual(await outcomeOf(minOffloadedCost, 1), [1, 4]);
  assert.deepEqual(await outcomeOf(inlineCompressionCost, 1), [4, 1]);
  assert.deepEqual(await outcomeOf(inlineCompressionCost), [1, 4], 'no core is free');
  // The shard cannot take these, although their cost for each byte is too low to make the pool worthwhile.
  assert.deepEqual(await outcomeOf(inlineCompressionCost + 1, 1, [30_000, 30_001, 30_002]), [4, 1]);
});

test('a batch is not rejected while a job still reads its memory', async () => {
  const { state, push } = recompressingPartition(Number.POSITIVE_INFINITY);
  for (const count of [1, 2, 3]) await push(count);
  state.error = errorCode.NOT_LEADER_OR_FOLLOWER;
  await push(4);
  assert.equal(state.running.length, 3);
  await state.running[0]();
  await state.running[2]();
  assert.deepEqual(state.rejected, [1]);
  await state.running[1]();
  assert.deepEqual([state.rejected, state.staged], [[1, 2, 3, 4], []]);
});

test('a shard that has spent its share on recompression leaves all but the cheapest batches to the pool', async () => {
  const outcomeOf = async (cost: number, pauseMs: number, rate?: number, secondCount = 2): Promise<number[]> => {
    const { state, push } = recompressingPartition(cost, rate);
    await push(1);
    state.nowMs += pauseMs;
    await push(secondCount);
    return [state.staged.length, state.running.length];
  };
  const cost = batchLimits.minOffloadedCost + 500;
  assert.deepEqual(await outcomeOf(cost, 999, cost), [1, 1]);
  assert.deepEqual(await outcomeOf(cost, 1000, cost), [2, 0]);
  assert.deepEqual(await outcomeOf(batchLimits.minOffloadedCost, 0, cost), [2, 0]);
  assert.deepEqual(await outcomeOf(cost, 0, cost, 100), [2, 0], 'a larger batch costs more to pass on');
  assert.deepEqual(await outcomeOf(cost, 0), [2, 0], 'no core is free');
});

test('the cheapest batches do not spend the share of the shard', async () => {
  const { state, push } = recompressingPartition(batchLimits.minOffloadedCost, 1);
  await push(1);
  state.cost = batchLimits.inlineCompressionCost;
  await push(2);
  assert.deepEqual([state.staged.length, state.running.length], [2, 0]);
});

test('a small batch that keeps its codec is checked on the shard, whatever its recompression would cost', async () => {
  const { state, push } = recompressingPartition(Number.POSITIVE_INFINITY);
  await push(1, gzip);
  assert.deepEqual([state.staged.length, state.running.length], [1, 0]);
});

test('a transaction marker behind an expensive batch is not given to the background pool', async () => {
  const { state, queue, push } = recompressingPartition(Number.POSITIVE_INFINITY);
  await push(1);
  const marker = testMarker('commit', 0, { producerId: 7n, producerEpoch: 0 });
  const append = new Append(
    marker,
    0,
    marker.length,
    -1,
    appendSink(() => {}),
    0,
  );
  append.origin = 'coordinator';
  queue.push(append);
  assert.equal(state.running.length, 1);
});
