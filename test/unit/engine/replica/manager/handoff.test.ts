import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slotState } from '#engine/metadata/columns/shard-placement.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { Fetcher } from '#engine/replica/following/fetcher.ts';
import type { ReleasedReplicas } from '#engine/replica/manager/replica-handoff.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import {
  clusterTopic,
  ReplicaCluster,
  type ReplicaClusterOptions,
} from '../../../../support/worlds/replica-cluster.ts';

const idempotent = (baseSequence: number) => testBatch({ producerId: 7n, producerEpoch: 0, baseSequence });

/** A partition with one record, and its replica on the node `id`. Node 1 leads it. */
async function replicaOn(id: number, options: ReplicaClusterOptions = {}) {
  const cluster = await ReplicaCluster.start({ nodes: 2, partitions: 1, checksFetches: false, ...options });
  assert.equal((await cluster.produceAndWait(1, 0, idempotent(0)))?.errorCode, 0);
  const node = cluster.nodes.get(id)!;
  const partition = node.partition(clusterTopic, 0);
  const { row } = partition.identity;
  const home = node.shards.findIndex(({ replicas }) => replicas.table.isLive(row));
  const [from, to] = [node.shards[home].replicas, node.shards[1 - home].replicas];
  const readiness = () => from.handoff.readinessOf(row);
  await cluster.until(() => readiness() === 'ready', 'the replica is ready');
  const handOff = async (): Promise<Partition> => {
    const { placement } = from.metadata;
    placement.assign(placement.slotOfRow(row), home, slotState.inTransit);
    const released = await cluster.finish(new Promise<ReleasedReplicas>((done) => from.handoff.release([row], done)));
    placement.assign(placement.slotOfRow(row), 1 - home, slotState.settled);
    to.handoff.adopt(structuredClone(released));
    return to.table.peek(row)!;
  };
  return { cluster, node, partition, row, from, to, readiness, handOff };
}

test('a leader that is handed off keeps its epoch, offsets, followers and producers', async () => {
  const { cluster, partition, from, row, handOff } = await replicaOn(1);
  const adopted = await handOff();
  assert.deepEqual([from.table.isLive(row), partition.readError(-1)], [false, errorCode.NOT_LEADER_OR_FOLLOWER]);
  assert.deepEqual([adopted.role, adopted.leaderEpoch, adopted.log.highWatermark], ['leader', 0, 1]);
  assert.equal(adopted.leadership?.stateOf(2)?.endOffset, 1);
  assert.deepEqual(await cluster.produceAndWait(1, 0, idempotent(0)), { errorCode: 0, baseOffset: 0 });
  assert.deepEqual(await cluster.produceAndWait(1, 0, idempotent(1)), { errorCode: 0, baseOffset: 1 });
  assert.deepEqual(cluster.state(0).isr, [1, 2]);
});

test('a follower that is handed off goes on replicating, and its former shard stops fetching', async (t) => {
  const { cluster, partition, handOff } = await replicaOn(2);
  const { mock } = t.mock.method(Fetcher.prototype, 'remove');
  const adopted = await handOff();
  assert.equal(mock.callCount(), 1);
  assert.deepEqual(await cluster.produceAndWait(1, 0, idempotent(1)), { errorCode: 0, baseOffset: 1 });
  assert.deepEqual([adopted.role, adopted.log.logEndOffset, partition.isOnline], ['follower', 2, false]);
});

test('a replica waits for its requests, its holder and its next leader epoch before a handoff', async () => {
  const { cluster, node, partition, readiness } = await replicaOn(1);
  partition.hold();
  assert.equal(readiness(), 'busy');
  partition.release();
  assert.equal(readiness(), 'ready');
  node.write(clusterTopic, 0, { ...cluster.state(0), leaderEpoch: 1 });
  assert.equal(readiness(), 'busy');
  node.write(clusterTopic, 0, cluster.state(0));
  cluster.kill(2);
  cluster.produce(1, 0, idempotent(1), () => {});
  await cluster.until(() => partition.log.logEndOffset === 2, 'the batch is written');
  assert.equal(readiness(), 'replicating');
});

test('a replica stays on its shard if it has state that a handoff would lose', async () => {
  type Replica = Awaited<ReturnType<typeof replicaOn>>;
  const range = { fromBytes: 0, toBytes: 1, firstOffset: 0, nextOffset: 1 };
  const causes: Record<string, (replica: Replica) => unknown> = {
    offline: ({ partition }) => partition.goOffline(errorCode.KAFKA_STORAGE_ERROR),
    'delayed records': ({ partition }) => partition.expectDelays(),
    corruption: ({ partition }) => {
      const repair = partition.log.repair;
      repair.quarantine(repair.segmentsFrom(0, 1)[0], [range]);
    },
    'an unusable log': ({ from, row }) => from.metadata.runtime.setUnusable(row, true),
  };
  for (const [name, cause] of Object.entries(causes)) {
    const replica = await replicaOn(1, { nodes: 1 });
    cause(replica);
    assert.equal(replica.readiness(), 'pinned', name);
  }
});
