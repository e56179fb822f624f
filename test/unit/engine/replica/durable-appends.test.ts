/** Appends to a topic with `flush.messages=1`, on disks that take a while. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../support/worlds/replica-cluster.ts';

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
