import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError } from '#engine/base/disk.ts';
import { markerEpochOf, mirrorEpochLead } from '#engine/base/mirror.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { MirroredLogChange } from '#engine/protocol/generated/write-txn-markers-request.js';
import type { MirroredLog } from '#engine/protocol/generated/write-txn-markers-response.js';
import { mirrorAction } from '#engine/protocol/mirror-actions.ts';
import { alterMirroredLog } from '#engine/replica/importing/mirrored-log.ts';
import { mayDeleteRecords } from '#engine/replica/partition/delete-records.ts';
import { flushAndClose } from '#engine/replica/storage/close-log.ts';
import { type TestBatch, testBatch, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import type { ReplicaClusterOptions } from '../../../../support/worlds/replica-cluster.ts';
import { leaderInEpoch } from './read-only-cluster.ts';

const { append, describe, skip, stop, truncate } = mirrorAction;
const batchAt = (baseOffset: number, batch: TestBatch = {}) =>
  testBatch({ baseOffset, partitionLeaderEpoch: 3, count: 2, ...batch });
const offsetsOf = (log: MirroredLog) => [log.errorCode, log.logStartOffset, log.endOffset];

async function mirrored(options: ReplicaClusterOptions = {}) {
  const world = await leaderInEpoch(mirrorEpochLead, options);
  const { cluster, partition, configure } = world;
  const setStopped = (isStopped: boolean) => configure({ mirror: { name: 'east', isStopped } });
  setStopped(false);
  const send = (action: number, given: Partial<MirroredLogChange> = {}, mirror = 'east') => {
    const usual = { topicId: testTopicId, partition: 0, afterOffset: partition.log.nextOffset, offset: 0 };
    const change = { ...usual, batches: new Uint8Array(0), ...given };
    return new Promise<MirroredLog>((done) =>
      alterMirroredLog(partition, { mirror, action, timeoutMs: 50 }, change, done),
    );
  };
  const alter = (...args: Parameters<typeof send>) => cluster.finish(send(...args));
  return { ...world, setStopped, send, alter };
}

test('mirrored batches are appended once, and the log start follows that of the source', async () => {
  const { alter } = await mirrored();
  for (let attempt = 0; attempt < 2; attempt++)
    assert.deepEqual(offsetsOf(await alter(append, { afterOffset: 0, batches: batchAt(0) })), [0, 0, 2]);
  assert.deepEqual(offsetsOf(await alter(append, { offset: 1, batches: batchAt(4, { timestampMs: 2e6 }) })), [0, 1, 6]);
  const { epochs, maxTimestampMs } = await alter(describe);
  assert.deepEqual([epochs, maxTimestampMs], [[{ epoch: 3, startOffset: 1 }], 2e6]);
  assert.deepEqual(offsetsOf(await alter(append, { offset: 50 })), [0, 6, 6]);
});

test('a mirror may not append overlapping batches, or those with the epoch of its markers', async () => {
  const { alter, partition } = await mirrored();
  await alter(append, { batches: batchAt(0) });
  for (const batches of [batchAt(1), batchAt(2, { partitionLeaderEpoch: markerEpochOf(mirrorEpochLead) })])
    assert.equal((await alter(append, { batches })).errorCode, errorCode.INVALID_RECORD);
  assert.equal((await alter(99)).errorCode, errorCode.INVALID_REQUEST);
  assert.equal(partition.log.nextOffset, 2);
});

test('only the running mirror of a topic changes its log, and only on the leader', async () => {
  const { alter, setStopped, configure, partition } = await mirrored();
  const batches = batchAt(0);
  assert.match((await alter(append, { batches }, 'west')).errorMessage!, /does not belong to mirror west/);
  assert.match((await alter(stop)).errorMessage!, /not stopped yet/);
  setStopped(true);
  assert.match((await alter(append, { batches })).errorMessage!, /is stopped/);
  assert.equal((await alter(describe)).errorCode, 0);
  configure({});
  assert.match((await alter(append, { batches })).errorMessage!, /does not belong/);
  assert.equal((await alter(stop)).errorCode, 0);
  setStopped(false);
  partition.follow(mirrorEpochLead + 1);
  assert.equal((await alter(append, { batches })).errorCode, errorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(partition.log.nextOffset, 0);
});

test('a second append is refused while the first is being written', async () => {
  const { cluster, send, alter } = await mirrored({ diskMs: 1 });
  const first = send(append, { batches: batchAt(0) });
  assert.equal((await send(append, { batches: batchAt(2) })).errorCode, errorCode.REQUEST_TIMED_OUT);
  assert.deepEqual(offsetsOf(await cluster.finish(first)), [0, 0, 2]);
  assert.deepEqual(offsetsOf(await alter(append, { batches: batchAt(2) })), [0, 0, 4]);
});

test('truncation moves only backwards, skipping only forwards, and followers do the same', async () => {
  const { alter, cluster, replicas } = await mirrored({ nodes: 2 });
  const isFollowerAt = (offset: number) => cluster.until(() => replicas[1].log.logEndOffset === offset, `${offset}`);
  await alter(append, { batches: Buffer.concat([batchAt(0), batchAt(2)]) });
  await isFollowerAt(4);
  for (const offset of [-1, 4, 5])
    assert.equal((await alter(truncate, { offset })).errorCode, errorCode.OFFSET_OUT_OF_RANGE);
  for (const offset of [3, 4]) assert.equal((await alter(skip, { offset })).errorCode, errorCode.OFFSET_OUT_OF_RANGE);
  assert.deepEqual(offsetsOf(await alter(truncate, { offset: 2 })), [0, 0, 2]);
  await isFollowerAt(2);
  assert.deepEqual(offsetsOf(await alter(skip, { offset: 101 })), [0, 101, 101]);
  assert.deepEqual(offsetsOf(await alter(append, { batches: batchAt(100) })), [0, 101, 102]);
  await isFollowerAt(102);
});

const filesOf = (disk: { contents(): object }) => Object.keys(disk.contents()).filter((path) => path.endsWith('.log'));

for (const [what, action, change] of [
  ['skips ahead', skip, { offset: 200 }],
  ['starts inside a batch', append, { batches: batchAt(100) }],
] as const) {
  test(`a replica that is removed while it ${what} changes no more files, and reports no failure`, async () => {
    let interruptedCount = 0;
    for (let delayMs = 0; delayMs < 12; delayMs++) {
      const { cluster, partition, send, alter } = await mirrored({ diskMs: 1 });
      await alter(skip, { offset: 101 });
      const { log } = partition;
      const response = send(action, change);
      if (delayMs > 0) await cluster.run(delayMs);
      partition.forget(errorCode.UNKNOWN_TOPIC_OR_PARTITION);
      await cluster.finish(new Promise((done) => log.lifecycle.retire('0'.repeat(32), done)));
      const retired = filesOf(cluster.disks.get(1)!);
      if ((await cluster.finish(response)).errorCode !== 0) interruptedCount++;
      const errors = cluster.logger.lines.filter(({ level }) => level === 'error');
      assert.deepEqual([cluster.failures, errors], [[], []], `after ${delayMs} ms`);
      assert.deepEqual(filesOf(cluster.disks.get(1)!), retired, `after ${delayMs} ms`);
    }
    assert.ok(interruptedCount > 1);
  });
}

test('a truncation of committed records is checkpointed before its response, even if none was flushed', async (t) => {
  const { cluster, partition, alter } = await mirrored();
  const { runtime } = cluster.nodes.get(1)!.shards[0].metadata;
  const { row } = partition.identity;
  for (const baseOffset of [0, 2]) await alter(append, { batches: batchAt(baseOffset) });
  assert.deepEqual([runtime.recoveryPoint(row), runtime.highWatermark(row)], [0, 4]);
  const checkpointed: number[] = [];
  t.mock.method(partition.host, 'writeCheckpoints', ((which, done) => {
    if (which === 'all') checkpointed.push(runtime.highWatermark(row));
    done();
  }) satisfies typeof partition.host.writeCheckpoints);
  assert.deepEqual(offsetsOf(await alter(truncate, { offset: 2 })), [0, 0, 2]);
  assert.deepEqual(checkpointed, [2]);
});

test('the consumers that wait at the end of a log learn of its truncation at once', async (t) => {
  const { partition, alter } = await mirrored();
  for (const baseOffset of [0, 2]) await alter(append, { batches: batchAt(baseOffset) });
  const endOffsets: number[] = [];
  t.mock.method(partition.waiters, 'notify', () => endOffsets.push(partition.log.logEndOffset));
  await alter(truncate, { offset: 2 });
  assert.ok(endOffsets.includes(2));
});

test('a log that skips ahead publishes its new high watermark only when a file shows that offset', async () => {
  const { cluster, partition, send } = await mirrored({ diskMs: 1 });
  const { runtime } = cluster.nodes.get(1)!.shards[0].metadata;
  const { row } = partition.identity;
  const response = send(skip, { offset: 200 });
  let earlyCount = 0;
  for (; filesOf(cluster.disks.get(1)!).length === 0; await cluster.run(1)) {
    if (partition.log.highWatermark === 200) earlyCount++;
    // A change of the ISR or the replicas announces the log's end at any time.
    for (const reason of ['end', 'appended', 'start'] as const) partition.logChanged(reason);
    assert.deepEqual([runtime.logStartOffset(row), runtime.highWatermark(row)], [0, 0]);
  }
  assert.ok(earlyCount > 0);
  await cluster.finish(response);
  assert.deepEqual(
    [runtime.logStartOffset(row), runtime.highWatermark(row), runtime.recoveryPoint(row)],
    [200, 200, 200],
  );
});

test('a log that could not create its first segment publishes no new offset when it is closed', async (t) => {
  const { cluster, partition, alter } = await mirrored();
  const { metadata, replicas } = cluster.nodes.get(1)!.shards[0];
  await alter(append, { batches: batchAt(0) });
  const disk = cluster.disks.get(1)!;
  const write = disk.write.bind(disk);
  t.mock.method(disk, 'write', ((file, positionBytes, buffers, done) => {
    if (file.path.endsWith('200.log')) done(new DiskError('ENOSPC', 'write', file.path), 0);
    else write(file, positionBytes, buffers, done);
  }) satisfies typeof write);
  assert.equal((await alter(skip, { offset: 200 })).errorCode, errorCode.KAFKA_STORAGE_ERROR);
  await cluster.finish(new Promise((done) => flushAndClose(partition, replicas.moves, done)));
  const { row } = partition.identity;
  assert.deepEqual([metadata.runtime.logStartOffset(row), metadata.runtime.highWatermark(row)], [2, 2]);
  assert.ok(metadata.runtime.recoveryPoint(row) <= 2);
  assert.equal(partition.log.evidence.summary, null);
});

test('a timestamp beyond 2^53 is described as one that the mirror can decode', async () => {
  const { alter } = await mirrored();
  await alter(append, { batches: batchAt(0, { timestampMs: 1.8e18 }) });
  assert.equal((await alter(describe)).maxTimestampMs, Number.MAX_SAFE_INTEGER);
});

const openTransaction = { producerId: 7n, producerEpoch: 2, baseSequence: 0, isTransactional: true };

test('stopping aborts the open transactions, and succeeds when the followers have the markers', async () => {
  const { alter, setStopped, replicas } = await mirrored({ nodes: 2 });
  await alter(append, { batches: batchAt(0, openTransaction) });
  setStopped(true);
  const stopped = await alter(stop);
  assert.deepEqual([offsetsOf(stopped), stopped.aborted], [[0, 0, 3], [{ producerId: 7n, firstOffset: 0 }]]);
  for (const { log } of replicas)
    assert.deepEqual([log.logEndOffset, log.producers.hasOpenTransaction, log.lookup.mayHaveAborts], [3, false, true]);
});

test('a stop that times out still reports the transactions that it has aborted', async () => {
  const { alter, setStopped, cluster } = await mirrored({ nodes: 2 });
  cluster.kill(2);
  await alter(append, { batches: batchAt(0, openTransaction) });
  setStopped(true);
  const { errorCode: code, aborted } = await alter(stop);
  assert.deepEqual([code, aborted.length], [errorCode.REQUEST_TIMED_OUT, 1]);
});

test('producers fail at once while a mirror runs, and retry during its promotion', async () => {
  const { cluster, setStopped, partition } = await mirrored();
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, errorCode.POLICY_VIOLATION);
  assert.match(partition.appendErrorDetail(errorCode.POLICY_VIOLATION)!.message!, /until the mirror east is promoted/);
  assert.equal(mayDeleteRecords(partition), false);
  setStopped(true);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, errorCode.NOT_ENOUGH_REPLICAS);
});
