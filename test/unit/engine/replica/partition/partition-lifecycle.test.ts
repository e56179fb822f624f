import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogError } from '#engine/log/common/log-error.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { truncateLeader } from '#engine/replica/importing/copied-batches.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { findOffset } from '#engine/replica/reading/find-offset.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import {
  clusterTopic,
  ReplicaCluster,
  type ReplicaClusterOptions,
} from '../../../../support/worlds/replica-cluster.ts';

async function soleLeader(options: ReplicaClusterOptions = {}) {
  const cluster = await ReplicaCluster.start({ nodes: 1, shards: 1, partitions: 1, ...options });
  await cluster.produceAndWait(1, 0, testBatch({ count: 2 }));
  const node = cluster.nodes.get(1)!;
  return { cluster, node, replicas: node.shards[0].replicas, partition: node.partition(clusterTopic, 0) };
}

test('other shards stop responding to ListOffsets before anything but an append changes the offsets', async () => {
  const changes: Record<string, (partition: Partition) => unknown> = {
    hold: (partition) => partition.hold(),
    offline: (partition) => partition.goOffline(errorCode.KAFKA_STORAGE_ERROR),
    'log start': (partition) => partition.log.retention.deleteRecordsBefore(1),
    config: (partition) => partition.reconfigure(),
  };
  for (const [name, change] of Object.entries(changes)) {
    const { cluster, replicas, partition } = await soleLeader();
    const listed = { offset: -1, leaderEpoch: -1 };
    const read = () => replicas.metadata.runtime.listed.read(partition.identity.row, 0, 'lastStableOffset', listed);
    assert.equal(await cluster.endOffsetAt(1, 0, -1), 2);
    await cluster.produceAndWait(1, 0, testBatch());
    assert.deepEqual([read(), listed.offset], [true, 3]);
    change(partition);
    assert.equal(read(), false, name);
  }
});

test('the name of a topic that is deleted before its log opens can be used again', async () => {
  const { cluster, replicas, partition } = await soleLeader();
  const { row, topicGeneration } = partition.identity;
  await cluster.finish(new Promise<void>((done) => assert.ok(replicas.dropIdle(partition, done))));
  let unlock = (): void => {};
  replicas.table.names.run(partition.name, (release) => (unlock = release));
  const waiting = replicas.findReplica(row, topicGeneration) as Partition;
  replicas.remove({ ...partition.identity, topicDeleted: true, isSeen: true });
  unlock();
  await cluster.settle();
  assert.deepEqual([waiting.hasLog, waiting.isOpen, [...replicas.table.names.locked()]], [false, true, []]);
  assert.equal(waiting.readError(-1), errorCode.UNKNOWN_TOPIC_OR_PARTITION);
});

test("a leader's truncation is given up if its partition changes while a flush delays it", async () => {
  const changes: Record<string, (world: Awaited<ReturnType<typeof soleLeader>>, other: Partition) => unknown> = {
    epoch: ({ partition }) => partition.follow(1),
    offline: ({ partition }) => partition.goOffline(errorCode.KAFKA_STORAGE_ERROR),
    log: ({ partition }, other) => partition.switchTo(other.log, other.disk!),
  };
  const other = (await soleLeader()).partition;
  for (const [name, change] of Object.entries(changes)) {
    const world = await soleLeader({ diskMs: 1 });
    const { cluster, partition } = world;
    partition.log.flush(assert.ifError);
    const tried = new Promise((done) => truncateLeader(partition, () => assert.fail(name), done));
    change(world, other);
    assert.deepEqual([await cluster.finish(tried), partition.isOpen], [false, true], name);
  }
});

test('a partition is not closed as idle while a lookup reads its files', async () => {
  const { cluster, replicas, partition } = await soleLeader({ diskMs: 1 });
  await cluster.run(10);
  assert.equal(partition.isIdle, true);
  const found = new Promise((done) => findOffset(partition, 0, 0, done));
  assert.equal(replicas.dropIdle(partition, assert.fail), false);
  assert.partialDeepStrictEqual(await cluster.finish(found), { offset: 0 });
  assert.equal(partition.isIdle, true);
});

test('a lookup whose log was replaced is repeated, and then leaves the partition idle', async (t) => {
  const { cluster, partition } = await soleLeader();
  t.mock.method(partition, 'hasLeft', () => true, { times: 1 });
  const fail: PartitionLog['lookup']['offsetFor'] = (_, done) => done(new LogError('closed', 'test'), null as never);
  t.mock.method(partition.log.lookup, 'offsetFor', fail, { times: 1 });
  const found = await cluster.finish(new Promise((done) => findOffset(partition, 0, 0, done)));
  assert.partialDeepStrictEqual(found, { offset: 0 });
  assert.equal(partition.isIdle, true);
});

test('a partition is not idle while its log is compared with the other replicas', async () => {
  const { partition } = await soleLeader();
  assert.equal(partition.isIdle, true);
  Object.assign(partition.host, { uncleanRecovery: { isComparing: () => true } });
  assert.equal(partition.isIdle, false);
});
