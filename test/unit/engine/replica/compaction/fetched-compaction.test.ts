import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

/** The offset from which the leader and its follower in the ISR purge nothing, while a third replica catches up. */
async function retainedOffsetsWith(policy: string): Promise<number[]> {
  const cluster = await ReplicaCluster.start({ partitions: 1, topicConfigs: new Map([['cleanup.policy', policy]]) });
  const produce = async () => {
    const batch = new BatchBuilder({}).append(1_000_000, Buffer.of(1), Buffer.of(2)).build(checksum);
    assert.equal((await cluster.produceAndWait(1, 0, batch))?.errorCode, 0);
  };
  const replica = (id: number) => cluster.nodes.get(id)!.partition(clusterTopic, 0);
  await produce();
  cluster.kill(3);
  cluster.fence(3);
  await produce();
  cluster.heldRequests = [];
  await cluster.restart(3);
  await cluster.until(() => cluster.heldRequests!.length > 0, 'the replica has caught up');
  await produce();
  return [1, 2].map((id) => replica(id).replication.retainedOffset);
}

test('a replica outside the ISR holds back purges only if its topic is compacted', async () => {
  assert.deepEqual((await retainedOffsetsWith('compact')).map(Number.isFinite), [true, true]);
  assert.deepEqual((await retainedOffsetsWith('delete')).map(Number.isFinite), [false, false]);
});
