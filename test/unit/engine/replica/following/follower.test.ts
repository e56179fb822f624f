import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError } from '#engine/base/disk.ts';
import { completed } from '#engine/base/promised.ts';
import { LogError } from '#engine/log/common/log-error.ts';
import { checkpointFileNames } from '#engine/log/files/checkpoints.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { setLogAside } from '#engine/replica/copying/old-copies.ts';
import { FollowedPartition } from '#engine/replica/following/follower.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { truncationFailed } from '#engine/replica/partition/resignation.ts';
import { checksum } from '#native/checksum.ts';
import { leaderRecords } from '../../../../support/samples/leader-records.ts';
import { parseOffsetCheckpoint } from '../../../../support/samples/offset-checkpoint.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';
import { type DiskOperation, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

/** A follower whose log has five records, all of them durable, and access to its checkpoint file. */
async function durableFollower() {
  const cluster = await ReplicaCluster.start();
  for (let i = 0; i < 5; i++) assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  const node = cluster.nodes.get(2)!;
  const partition = node.partition(clusterTopic, 0);
  const checkpointed = (): number => {
    let found = -1;
    const bytes = cluster.disks.get(2)!.contents()[checkpointFileNames.recoveryPoint]!;
    parseOffsetCheckpoint(bytes, (topic, index, offset) => {
      if (topic === clusterTopic && index === 0) found = offset;
    });
    return found;
  };
  await completed((done) => partition.log.flush(done));
  partition.published.recoveryPoint();
  await node.writeCheckpoints();
  assert.equal(checkpointed(), 4);
  return { cluster, partition, checkpointed };
}

test('a log truncated below its recovery point accepts appends only after the checkpoint file is updated', async () => {
  const { cluster, partition, checkpointed } = await durableFollower();
  const followed = new FollowedPartition(partition, partition.leaderEpoch, checksum);
  let checkpointAtTruncation: number | undefined;
  followed.truncateToOffset(2, (outcome) => {
    assert.equal(outcome, 'ok');
    checkpointAtTruncation = checkpointed();
  });
  await cluster.until(() => checkpointAtTruncation !== undefined, 'the log is truncated');
  assert.ok(checkpointAtTruncation! <= 2, `${checkpointAtTruncation}`);
});

test('the truncation of uncommitted records waits for a checkpoint only if the log starts inside a segment', async (t) => {
  for (const [logStartOffset, expected] of [
    [0, []],
    [2, ['log-starts']],
  ] as const) {
    const { cluster, partition } = await durableFollower();
    cluster.kill(1);
    const followed = following(partition, false);
    const batch = testBatch({ baseOffset: 5, partitionLeaderEpoch: partition.leaderEpoch });
    const records = { ...leaderRecords(batch), highWatermark: 5, logStartOffset };
    assert.equal(await cluster.finish(new Promise((done) => followed.append(records, done))), 'ok');
    const { mock } = t.mock.method(partition.host, 'writeCheckpoints');
    assert.equal(await cluster.finish(new Promise((done) => followed.truncateToOffset(5, done))), 'ok');
    assert.deepEqual([partition.log.logStartOffset, partition.log.logEndOffset], [logStartOffset, 5]);
    assert.deepEqual(
      mock.calls.map((call) => call.arguments[0]),
      expected,
    );
  }
});

test("following in a new epoch waits for the previous epoch's truncation", async () => {
  const { cluster, partition, checkpointed } = await durableFollower();
  const { leaderEpoch } = partition;
  const events: string[] = [];
  new FollowedPartition(partition, leaderEpoch, checksum).truncateToOffset(2, () => events.push('truncated'));
  partition.follow(leaderEpoch + 1);
  new FollowedPartition(partition, leaderEpoch + 1, checksum).begin(() => events.push(`begins at ${checkpointed()}`));
  await cluster.until(() => events.length === 2, 'the log is followed again');
  assert.deepEqual(events, ['begins at 1', 'truncated']);
});

test('a pending truncation is dropped when another fetcher takes over the partition', async () => {
  const { cluster, partition } = await durableFollower();
  const followed = new FollowedPartition(partition, partition.leaderEpoch, checksum);
  let outcome: string | undefined;
  partition.hold();
  followed.truncateToOffset(2, (told) => void (outcome = told));
  followed.end();
  partition.release();
  await cluster.until(() => outcome !== undefined, 'the change has ended');
  assert.deepEqual([outcome, partition.log.logEndOffset], ['gone', 5]);
});

function following(partition: Partition, isInIsr: boolean): FollowedPartition {
  return new FollowedPartition(partition, partition.leaderEpoch, checksum, {
    id: 1,
    mustHaveCommitted: isInIsr,
    countsFlushes: false,
  });
}

/** Passes a response with one batch, or with none, to a follower whose log then reaches the leader's high watermark. */
async function respondTo(cluster: ReplicaCluster, followed: FollowedPartition, batchCount: 0 | 1) {
  const { log, leaderEpoch } = followed.partition;
  const batch = testBatch({ baseOffset: log.logEndOffset, partitionLeaderEpoch: leaderEpoch });
  const records = leaderRecords(batchCount === 0 ? new Uint8Array(0) : batch);
  const response = { ...records, highWatermark: log.logEndOffset + batchCount };
  assert.equal(await cluster.finish(new Promise((done) => followed.append(response, done))), 'ok');
  await cluster.settle();
}

test("a follower expects its lost records until it has them or is at its leader's end, whatever the high watermark", async () => {
  for (const lastBatchCount of [0, 1] as const) {
    const { cluster, partition } = await durableFollower();
    cluster.kill(1);
    const { log } = partition;
    await completed((done) => log.evidence.expectEnd(7, 0, done));
    await respondTo(cluster, following(partition, false), 1);
    assert.equal(log.evidence.expectedEnd?.offset, 7);
    await respondTo(cluster, following(partition, false), lastBatchCount);
    assert.equal(log.evidence.expectedEnd, null);
  }
});

test('a follower counts as caught up once, when it is in the ISR and has its lost records back', async (t) => {
  const { cluster, partition } = await durableFollower();
  cluster.kill(1);
  const { mock } = t.mock.method(partition.host.uncleanRecovery!, 'caughtUp');
  await respondTo(cluster, following(partition, false), 0);
  assert.equal(mock.callCount(), 0);
  await completed((done) => partition.log.evidence.expectEnd(7, 0, done));
  const followed = following(partition, true);
  const counts: number[] = [];
  for (let count = 0; count < 3; count++) {
    await respondTo(cluster, followed, 1);
    counts.push(mock.callCount());
  }
  assert.deepEqual(counts, [0, 1, 1]);
});

test('a follower does not count as caught up if it has left its leader during the last append', async (t) => {
  const { cluster, partition } = await durableFollower();
  cluster.kill(1);
  const { mock } = t.mock.method(partition.host.uncleanRecovery!, 'caughtUp');
  const followed = following(partition, true);
  const { log } = partition;
  const submit: typeof log.submit = (done) => {
    followed.end();
    log.submit(done);
  };
  t.mock.method(log, 'submit', submit, { times: 1 });
  await respondTo(cluster, followed, 1);
  assert.deepEqual([log.logEndOffset, mock.callCount()], [6, 0]);
});

test('a follower that is replicated again keeps its old copy until it is in the ISR', async () => {
  const { cluster, partition } = await durableFollower();
  cluster.kill(1);
  await cluster.finish(completed((done) => setLogAside(partition, 'it has missed a purge', done)));
  for (let count = 0; count < 5; count++) await respondTo(cluster, following(partition, false), 1);
  await respondTo(cluster, following(partition, false), 0);
  assert.equal(partition.log.copies.oldCopies.length, 1);
  await respondTo(cluster, following(partition, true), 0);
  assert.deepEqual([partition.log.copies.oldCopies, partition.log.evidence.expectedEnd], [[], null]);
});

test('a log that has lost durable records opens only after the checkpoint file is updated', async () => {
  const { cluster, checkpointed } = await durableFollower();
  cluster.kill(2);
  const disk = cluster.disks.get(2)!;
  const name = `${clusterTopic}-0/00000000000000000000.log`;
  // Without this file the records are not known to be committed, so the log does not count as damaged.
  const { [checkpointFileNames.highWatermark]: _, ...files } = disk.contents();
  const left = { ...files, [name]: files[name]!.slice(0, (files[name]!.length / 5) * 2) };
  cluster.disks.set(2, new SimulatedDisk({ root: disk.root, files: left }));
  await cluster.restart(2);
  const partition = cluster.nodes.get(2)!.partition(clusterTopic, 0);
  let found: readonly number[] | undefined;
  partition.whenOpen(() => {
    found = [partition.log.logEndOffset, checkpointed()];
  });
  await cluster.until(() => found !== undefined, 'the log is open');
  assert.deepEqual(found, [2, 1]);
});

test('fetching from a new leader waits until the truncation for the previous leader completes', async () => {
  const cluster = await ReplicaCluster.start({ diskMs: 5 });
  // Keep the real leader from interfering.
  cluster.network.cut('1', '2');
  const partition = cluster.nodes.get(2)!.partition(clusterTopic, 0);
  await cluster.until(() => partition.isOpen, 'the log is open');
  const { log } = partition;
  const followed = new FollowedPartition(partition, 0, checksum);
  const batches = [0, 1, 2].map((baseOffset) => testBatch({ baseOffset, partitionLeaderEpoch: 0 }));
  followed.append(leaderRecords(Buffer.concat(batches)), () => {});
  await cluster.until(() => log.logEndOffset === 3, 'it has three records');
  followed.truncateTo(0, 1, () => {});
  partition.follow(1);
  let endOffset = -1;
  new FollowedPartition(partition, 1, checksum).begin(() => {
    assert.ok(log.lifecycle.isIdle);
    endOffset = log.logEndOffset;
  });
  await cluster.until(() => endOffset >= 0, 'the next leader is asked');
  assert.equal(endOffset, 1);
});

test('a truncation that meets a corrupt batch marks its replica as damaged, even if that has gone offline', async () => {
  const { partition } = await durableFollower();
  partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
  truncationFailed(partition, new LogError('corrupt', 'a batch is corrupt'));
  assert.equal(partition.isDamaged, true);
});

test('a replica is marked unusable if its log cannot be truncated or opened in a healthy directory', async () => {
  const { cluster, partition } = await durableFollower();
  const { row } = partition.identity;
  const isUnusable = () => cluster.nodes.get(2)!.shards[0]!.replicas.metadata.runtime.isUnusable(row);
  // This is the error raised when the shard closes.
  truncationFailed(partition, new LogError('closed', 'the log is closed'));
  assert.equal(isUnusable(), false);
  truncationFailed(partition, new DiskError('EACCES', 'truncate', partition.name));
  assert.equal(isUnusable(), true);

  const restartWith = async (isReadable: boolean): Promise<void> => {
    cluster.kill(2);
    const disk = cluster.disks.get(2)!;
    const fault = ({ path }: DiskOperation) =>
      isReadable || !path.startsWith(`${clusterTopic}-0/`) ? null : ({ code: 'EACCES' } as const);
    cluster.disks.set(2, new SimulatedDisk({ root: disk.root, files: disk.contents(), fault }));
    await cluster.restart(2);
  };
  await restartWith(false);
  await cluster.until(isUnusable, 'it was tried to open the log');
  await restartWith(true);
  const reopened = cluster.nodes.get(2)!.partition(clusterTopic, 0);
  await cluster.until(() => reopened.isOnline, 'the log is open');
  assert.equal(isUnusable(), false);
});

test('a follower stops before a batch with a flipped bit in its offset or its records, and reports it', async () => {
  const cluster = await ReplicaCluster.start();
  cluster.network.cut('1', '2');
  const partition = cluster.nodes.get(2)!.partition(clusterTopic, 0);
  await cluster.until(() => partition.isOpen, 'the log is open');
  const followed = new FollowedPartition(partition, 0, checksum, {
    id: 1,
    mustHaveCommitted: false,
    countsFlushes: false,
  });
  const batchesAt = (...offsets: number[]) =>
    Buffer.concat(offsets.map((baseOffset) => testBatch({ baseOffset, partitionLeaderEpoch: 0 })));
  const append = async (records: Uint8Array) => [
    await cluster.finish(new Promise((resolve) => followed.append(leaderRecords(records), resolve))),
    partition.log.logEndOffset,
  ];
  assert.deepEqual(await append(batchesAt(0, 1, 65_538)), ['ok', 2], 'a gap waits for the batch that confirms it');
  const lastBit = 8 * testBatch().length - 1;
  for (const bit of [...Array(64).keys(), lastBit]) {
    const records = batchesAt(2, 3);
    records[bit >> 3] ^= 1 << (bit & 7);
    assert.deepEqual(await append(records), ['corrupt', 2], `bit ${bit}`);
  }
  const reports = cluster.logger.lines.filter(({ message }) => message.includes('corrupt batch'));
  assert.deepEqual(
    reports.map(({ fields }) => fields),
    [{ partition: 'orders-0', leader: 1, offset: 2 }],
  );
  assert.deepEqual(await append(batchesAt(5, 9, 10)), ['ok', 11], 'compaction leaves gaps');
  assert.deepEqual(await append(batchesAt(20)), ['ok', 21]);
});

test('the first uncommitted batch may have been overwritten in the socket, and the last committed one cannot', async () => {
  for (const [highWatermark, endOffset] of [
    [5, 5],
    [6, 7],
  ]) {
    const { cluster, partition } = await durableFollower();
    cluster.kill(1);
    const batch = testBatch({ baseOffset: 6, partitionLeaderEpoch: partition.leaderEpoch });
    const next = testBatch({ baseOffset: 9, partitionLeaderEpoch: partition.leaderEpoch });
    const records = { ...leaderRecords(Buffer.concat([batch, next])), highWatermark, mayBeOverwritten: true };
    await cluster.finish(new Promise((done) => following(partition, false).append(records, done)));
    assert.equal(partition.log.logEndOffset, endOffset);
  }
});
