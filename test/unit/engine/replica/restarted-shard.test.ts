import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster, type ReplicaClusterOptions } from '../../../support/worlds/replica-cluster.ts';

/** Node 1 leads, and its request to add node 3 to the ISR has not reached the controller. Node 3 is down since. */
async function proposing(recordCount: number, options: ReplicaClusterOptions = {}) {
  const cluster = await ReplicaCluster.start({ partitions: 1, checksFetches: false, ...options });
  cluster.kill(3);
  cluster.fence(3);
  for (let count = 0; count < recordCount; count++) assert.equal(await produce(cluster), 0);
  const held: (() => void)[] = [];
  cluster.heldRequests = held;
  await cluster.restart(3);
  await cluster.until(() => held.length === 1, 'the leader proposes an expansion');
  cluster.kill(3);
  return { cluster, held };
}

async function produce(cluster: ReplicaCluster): Promise<number | undefined> {
  return (await cluster.produceAndWait(1, 0, testBatch({})))?.errorCode;
}

function deliverAll(cluster: ReplicaCluster, held: readonly (() => void)[]): void {
  cluster.heldRequests = null;
  for (const deliver of held) deliver();
}

const leadershipOf = (cluster: ReplicaCluster) => cluster.nodes.get(1)!.partition(clusterTopic, 0).leadership!;

for (const [subject, recordCount] of [
  ['a follower', 2],
  ['an empty follower of a sleeping partition', 0],
] as const) {
  test(`a restarted shard commits nothing without ${subject} that its predecessor proposed for the ISR`, async () => {
    const { cluster, held } = await proposing(recordCount);
    assert.equal(cluster.nodes.get(1)!.isOpen(clusterTopic, 0), recordCount > 0);
    await cluster.restartShards(1);
    assert.equal(await produce(cluster), errorCode.REQUEST_TIMED_OUT);
    deliverAll(cluster, held);
    assert.deepEqual(cluster.state(0).isr, [1, 2, 3]);
    cluster.fence(3);
    assert.equal(await produce(cluster), 0);
  });
}

test('a restarted shard settles an expansion that was lost with its predecessor, although the follower is gone', async () => {
  const { cluster } = await proposing(2, { properties: new Map([['replica.lag.time.max.ms', '1000']]) });
  cluster.heldRequests = null;
  await cluster.restartShards(1);
  assert.equal(await produce(cluster), 0);
  assert.deepEqual(cluster.state(0).isr, [1, 2]);
  assert.equal(cluster.state(0).partitionEpoch, 3);
});

test('a restarted shard does not repeat an expansion that the controller has rejected', async () => {
  const { cluster, held } = await proposing(2);
  cluster.fence(3);
  deliverAll(cluster, held);
  await cluster.until(() => !leadershipOf(cluster).isChanging, 'the expansion is rejected');
  assert.equal(await produce(cluster), 0);
  cluster.controller.unfence(3);
  await cluster.restartShards(1);
  assert.equal(await produce(cluster), 0);
  assert.deepEqual(cluster.state(0).isr, [1, 2]);
});

test('a restarted shard does not add a follower that has registered again since the proposal', async () => {
  const { cluster } = await proposing(2);
  cluster.heldRequests = null;
  cluster.controller.register(3);
  cluster.controller.unfence(3);
  await cluster.restartShards(1);
  assert.equal(await produce(cluster), 0);
  assert.deepEqual(cluster.state(0).isr, [1, 2]);
});
