import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logLimits } from '#engine/base/limits.ts';
import type { LogConfig } from '#engine/base/log-config.ts';
import { completed, promised } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { decodeProducerSnapshot } from '#engine/log/producers/producer-snapshot.ts';
import type { SealedSegment } from '#engine/log/retention/sealed-segments.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { cleanTestLog, jobsOver } from '../../../../support/worlds/cleaning-jobs.ts';
import { batchesOf, recordsIn } from '../../../../support/worlds/compaction-model.ts';
import { appendTo, logFixture, openTestLog, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

/** The time of all test records. */
const thenMs = 1_000_000;
const producer = { producerId: 7n, producerEpoch: 0, isTransactional: true };

/** Each batch has a segment of its own. */
async function tieredLog(batchCount: number, config: Partial<LogConfig> = {}, disk = new SimulatedDisk()) {
  const log = await openTestLog(disk, logFixture(), { config: { isTiered: true, segmentBytes: 100, ...config } });
  for (let count = 0; count < batchCount; count++) await appendTo(log);
  log.setHighWatermark(log.logEndOffset);
  return log;
}

const next = (log: PartitionLog, nowMs = thenMs) =>
  promised<SealedSegment | null>((done) => log.retention.sealedSegments().next(nowMs, done));
const applyRetention = (log: PartitionLog, nowMs: number) =>
  promised<number>((done) => log.retention.apply(nowMs, done));
const startsOf = (log: PartitionLog) => [log.logStartOffset, log.localLogStartOffset];

test('segments are offered for upload in order, unless they are active or have a pending record', async () => {
  const log = await tieredLog(3);
  assert.deepEqual(log.retention.sealedSegments().backlog, { segmentCount: 2, sealedBytes: 156, localOnlyBytes: 234 });
  assert.equal((await next(log))?.nextOffset, 1);
  log.retention.setHighestTieredOffset(0);
  assert.equal((await next(log))?.nextOffset, 2);
  log.retention.keepFrom(1);
  assert.equal(await next(log), null);
  log.retention.keepFrom(Number.POSITIVE_INFINITY);
  log.retention.setHighestTieredOffset(1);
  assert.equal(await next(log), null);
});

test('an upload waits for open transactions, and rebuilds a missing producer snapshot', async () => {
  const disk = new SimulatedDisk();
  const log = await tieredLog(0, {}, disk);
  await appendTo(log, { ...producer, baseSequence: 0 });
  await appendTo(log);
  log.setHighWatermark(2);
  assert.equal(await next(log), null);
  const marker = testMarker('abort', 0, { ...producer, baseOffset: 2, partitionLeaderEpoch: 0 });
  log.stage(marker, 0, marker.length);
  await completed((done) => log.submit(done));
  await appendTo(log);
  log.setHighWatermark(4);
  log.retention.setHighestTieredOffset(0);
  const { producerSnapshot } = (await next(log))!;
  assert.equal(
    decodeProducerSnapshot(producerSnapshot, checksum)!
      .entries()
      .map(([, entry]) => entry)
      .next().value!.currentTxnFirstOffset,
    0,
  );
  await completed((done) => disk.remove('topic-0/00000000000000000002.snapshot', done));
  assert.deepEqual((await next(log))!.producerSnapshot, producerSnapshot);
  log.retention.setHighestTieredOffset(1);
  assert.equal((await next(log))!.transactionIndex!.length, 34);
});

test('a segment is not uploaded until the copy lag in time or bytes is reached', async () => {
  const log = await tieredLog(2, { copyLagMs: 1000, copyLagBytes: 100 });
  assert.equal(await next(log, thenMs + 999), null);
  assert.notEqual(await next(log, thenMs + 1000), null);
  assert.notEqual(await next(log, thenMs - 1), null);
  await appendTo(log);
  assert.notEqual(await next(log), null);
});

test('local retention deletes only uploaded segments, and rolls an expired active segment', async () => {
  const log = await tieredLog(3, { localRetentionMs: 10, retentionMs: 20 });
  assert.equal(await applyRetention(log, thenMs + 100), 0);
  log.retention.setHighestTieredOffset(1);
  assert.equal(await applyRetention(log, thenMs + 10), 0);
  assert.equal(await applyRetention(log, thenMs + 11), 2);
  assert.deepEqual(startsOf(log), [0, 2]);
  assert.equal((await next(log))?.nextOffset, 3);
  log.retention.setHighestTieredOffset(2);
  assert.equal(await applyRetention(log, thenMs + 11), 1);
  assert.deepEqual(startsOf(log), [0, 3]);
});

test('local retention deletes by size, and also deletes local-only segments below the log start offset', async () => {
  const log = await tieredLog(5, { localRetentionBytes: 200 });
  log.retention.deleteRecordsBefore(1);
  assert.equal(await applyRetention(log, thenMs), 1);
  log.retention.setHighestTieredOffset(3);
  assert.equal(await applyRetention(log, thenMs), 1);
  assert.deepEqual(startsOf(log), [1, 2]);
});

test('with remote.log.copy.disable, retention.ms applies locally and advances the log start offset', async () => {
  const log = await tieredLog(3, { isCopyDisabled: true, localRetentionMs: 1, retentionMs: 20 });
  assert.equal(await applyRetention(log, thenMs + 20), 0);
  assert.equal(await applyRetention(log, thenMs + 21), 3);
  assert.deepEqual(startsOf(log), [3, 3]);
});

for (const isTiered of [true, false]) {
  test(`a compacted log that is ${isTiered ? 'tiered keeps' : 'not tiered drops'} an old tombstone`, async () => {
    const disk = new SimulatedDisk();
    const fixture = logFixture();
    const config = { isTiered, segmentBytes: 100, cleanupCompact: true, cleanupDelete: false, deleteRetentionMs: 5 };
    const log = await openTestLog(disk, fixture, { config });
    const put = (key: number, value: Uint8Array | null) => {
      const builder = new BatchBuilder({ baseOffset: log.nextOffset, partitionLeaderEpoch: 0 });
      builder.append(thenMs, Uint8Array.of(key), value);
      const batch = builder.build(checksum);
      log.stage(batch, 0, batch.length);
      return completed((done) => log.submit(done));
    };
    await put(97, Uint8Array.of(49));
    await put(97, null);
    await put(98, Uint8Array.of(50));
    log.setHighWatermark(3);
    assert.equal(await next(log), null, 'a dirty segment is not offered');
    await cleanTestLog(log, jobsOver(disk), thenMs);
    assert.notEqual(await next(log), null);
    await put(99, Uint8Array.of(51));
    fixture.clock.advance(1000);
    await cleanTestLog(log, jobsOver(disk), thenMs + 1000);
    const left = recordsIn(await batchesOf(log)).map(({ key, value }) => `${key}=${value}`);
    assert.deepEqual(left, [...(isTiered ? ['a=null'] : []), 'b=2', 'c=3']);
  });
}

test('indexes over the load limit are offered for upload in full, even after a restart', async (t) => {
  t.mock.property(logLimits as { indexFileBytes: number }, 'indexFileBytes', 1000);
  const disk = new SimulatedDisk();
  const config = { segmentBytes: 3000 * 78, indexIntervalBytes: 0 };
  for (const batchCount of [3001, 0]) {
    const log = await tieredLog(batchCount, config, disk);
    await completed((done) => log.flush(done));
    const { offsetIndex } = (await next(log))!;
    assert.equal(offsetIndex.length, 8 * 2999);
    assert.deepEqual(offsetIndex, disk.contents()['topic-0/00000000000000000000.index']);
    await completed((done) => log.close(done));
  }
});

test('a log whose tiering was disabled while it was closed starts at its first local segment', async () => {
  const disk = new SimulatedDisk();
  const tiered = await tieredLog(3, { localRetentionBytes: 0 }, disk);
  await completed((done) => tiered.flush(done));
  tiered.retention.setHighestTieredOffset(1);
  await applyRetention(tiered, thenMs);
  assert.deepEqual(startsOf(tiered), [0, 2]);
  await completed((done) => tiered.close(done));
  const log = await openTestLog(disk, logFixture(), { config: { deletesTierOnDisable: true } });
  assert.deepEqual(startsOf(log), [2, 2]);
});
