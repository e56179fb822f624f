import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

/** Node 3 has left the ISR, and then fetches from the high watermark, up to which the records were deleted. */
async function isrAfterFetch(isPaused: boolean, minInsyncReplicas: number): Promise<readonly number[]> {
  const cluster = await ReplicaCluster.start({
    partitions: 1,
    topicConfigs: new Map([['min.insync.replicas', String(minInsyncReplicas)]]),
  });
  await cluster.produceAndWait(1, 0, testBatch());
  cluster.kill(3);
  cluster.fence(3);
  await cluster.run(100);
  cluster.controller.unfence(3);
  cluster.publish();
  await cluster.run(100);
  const { log, replication, host } = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  const { epoch } = cluster.controller.brokers.get(3)!;
  replication.followerFetched(
    3,
    {
      endOffset: log.highWatermark,
      flushedOffset: log.highWatermark,
      logStartOffset: log.highWatermark,
      brokerEpoch: epoch,
    },
    host.clock.monotonicMs(),
    isPaused,
  );
  await cluster.run(200);
  return cluster.state(0).isr;
}

test('a follower with a full disk joins the ISR only if nothing can be committed without it', async () => {
  assert.deepEqual(await isrAfterFetch(true, 2), [1, 2]);
  assert.deepEqual(await isrAfterFetch(true, 3), [1, 2, 3]);
  assert.deepEqual(await isrAfterFetch(false, 2), [1, 2, 3]);
});
