/** Consumers that fetch from followers (KIP-392) do not wait for the followers' own fetches to expire. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const selector = ['replica.selector.class', 'org.apache.kafka.common.replica.RackAwareReplicaSelector'] as const;

async function commit(cluster: ReplicaCluster): Promise<void> {
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  await cluster.run(20);
}

test('only a follower that has consumers learns of each high watermark at once', async () => {
  const cluster = await ReplicaCluster.start({
    properties: new Map([selector, ['replica.fetch.wait.max.ms', '20000']]),
  });
  const lagOf = (id: number) => {
    const { log } = cluster.nodes.get(id)!.partition(clusterTopic, 0);
    return log.logEndOffset - log.highWatermark;
  };
  await commit(cluster);
  await commit(cluster);
  assert.deepEqual([lagOf(2), lagOf(3)], [1, 1]);
  // Either follower may be the one whose position commits a record.
  for (const reading of [2, 3]) {
    for (let round = 0; round < 20; round++) {
      await cluster.fetchAndWait(reading, 0, 0, `rack-${reading}`);
      await commit(cluster);
      assert.equal(lagOf(reading), 0);
    }
    assert.equal(lagOf(5 - reading), 1);
  }
});

test('a sleeping leader redirects a waiting consumer as soon as the follower has reported its position', async () => {
  const cluster = await ReplicaCluster.start({
    properties: new Map([selector, ['millrace.partition.idle.ms', '500'], ['replica.fetch.wait.max.ms', '100']]),
  });
  await commit(cluster);
  await cluster.run(10 - (cluster.clock.monotonicMs() % 10));
  await cluster.run(15_000, 10);
  assert.equal(cluster.nodes.get(1)!.isOpen(clusterTopic, 0), false);
  const maxWaitMs = 4000;
  const beganMs = cluster.clock.monotonicMs();
  assert.equal((await cluster.fetchAndWait(1, 0, 1, 'rack-3', maxWaitMs)).preferredReadReplica, 3);
  assert.ok(cluster.clock.monotonicMs() - beganMs < maxWaitMs);
});
