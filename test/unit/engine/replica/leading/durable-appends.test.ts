/** Appends to a topic with `flush.messages=1`, on disks that take a while. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const durable = { partitions: 1, leader: 1, diskMs: 20, topicConfigs: new Map([['flush.messages', '1']]) };

for (const [nodes, acks] of [
  [1, -1],
  [1, 1],
  [3, 1],
]) {
  test(`acks=${acks} with ${nodes} replicas waits for the leader's flush, however short the timeout is`, async () => {
    const cluster = await ReplicaCluster.start({ ...durable, nodes });
    for (let offset = 0; offset < 5; offset++) {
      const produced = await cluster.produceAndWait(1, 0, testBatch(), { acks, timeoutMs: 0 });
      assert.deepEqual(produced, { errorCode: 0, baseOffset: offset });
      assert.equal(cluster.nodes.get(1)!.partition(clusterTopic, 0).log.flushedOffset, offset + 1);
    }
  });
}

test('followers replicate a batch while the leader flushes it, and the high watermark waits for all', async () => {
  const cluster = await ReplicaCluster.start(durable);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  const logs = [1, 2, 3].map((id) => cluster.nodes.get(id)!.partition(clusterTopic, 0).log);
  let overlapCount = 0;
  for (let end = 2; end < 40; end++) {
    cluster.produce(1, 0, testBatch(), () => {});
    while (logs[0].highWatermark < end) {
      await cluster.run(1);
      assert.ok(logs.every(({ flushedOffset }) => flushedOffset >= logs[0].highWatermark));
      if (logs[1].nextOffset > logs[0].flushedOffset) overlapCount += 1;
    }
  }
  assert.ok(overlapCount > 0);
});

/** Starts a cluster whose leader has written a batch with acks=1, and waits for its flush. */
async function withUnflushedWrite() {
  const cluster = await ReplicaCluster.start(durable);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  const partition = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  const codes: (number | undefined)[] = [];
  cluster.produce(1, 0, testBatch(), (produced) => codes.push(produced?.errorCode), { acks: 1 });
  await cluster.until(() => partition.replication.hasWaitingRequests, 'the write waits for its flush');
  assert.deepEqual([partition.log.logEndOffset, partition.log.flushedOffset, codes.length], [2, 1, 0]);
  const responses = async () => {
    await cluster.until(() => codes.length > 0, 'the producer has a response');
    return codes;
  };
  return { partition, responses };
}

test('a former leader fails the writes that wait for its flush', async () => {
  const { partition, responses } = await withUnflushedWrite();
  partition.follow(partition.leaderEpoch + 1);
  assert.deepEqual(await responses(), [errorCode.NOT_LEADER_OR_FOLLOWER]);
  assert.equal(partition.replication.hasWaitingRequests, false);
});

test('a partition that goes offline fails the writes that wait for its flush', async () => {
  const { partition, responses } = await withUnflushedWrite();
  partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
  assert.deepEqual(await responses(), [errorCode.KAFKA_STORAGE_ERROR]);
});

test('a former leader fails the writes and deletions that wait for a follower', async () => {
  const cluster = await ReplicaCluster.start({ partitions: 1, leader: 1 });
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  cluster.kill(3);
  const partition = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  const codes: (number | undefined)[] = [];
  cluster.produce(1, 0, testBatch(), (produced) => codes.push(produced?.errorCode));
  await cluster.until(() => partition.replication.hasWaitingRequests, 'the write waits for the follower');
  partition.replication.awaitDeletion(1, 5000, (code) => codes.push(code));
  partition.follow(partition.leaderEpoch + 1);
  await cluster.until(() => codes.length === 2, 'both requests have a response');
  assert.deepEqual(codes, [errorCode.NOT_LEADER_OR_FOLLOWER, errorCode.NOT_LEADER_OR_FOLLOWER]);
});
