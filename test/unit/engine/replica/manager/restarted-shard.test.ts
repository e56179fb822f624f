import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusedProducerLimits } from '#engine/base/partition-limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { Shard } from '#engine/shard/shard.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { testBatch, testMarker } from '../../../../support/worlds/log-fixture.ts';
import {
  clusterTopic,
  ReplicaCluster,
  type ReplicaClusterOptions,
} from '../../../../support/worlds/replica-cluster.ts';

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

test('a restarted shard still compares a log that a crash of its broker may have shortened, but only once', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 2, partitions: 1, checksFetches: false });
  const replica = () => cluster.nodes.get(1)!.partition(clusterTopic, 0);
  assert.equal(await produce(cluster), 0);
  const beforeLoss = cluster.disks.get(1)!.copy();
  assert.equal(await produce(cluster), 0);
  for (const id of [2, 1]) {
    cluster.kill(id);
    cluster.fence(id);
  }
  cluster.disks.set(1, beforeLoss);
  cluster.lastCrash = 'system';
  await cluster.restart(1);
  await cluster.run(100);
  assert.deepEqual([cluster.state(0).leader, replica().role], [1, 'follower']);
  await cluster.restartShards(1);
  await cluster.restart(2);
  await cluster.until(() => replica().role === 'leader' && replica().hasLog, 'the replica leads');
  assert.equal(replica().log.logEndOffset, 2);
  await cluster.restartShards(1);
  await cluster.until(() => replica().hasLog, 'the log is open');
  assert.equal(replica().role, 'leader');
});

test('a restarted shard verifies a batch again that was verified before its predecessor wrote a marker', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 1, partitions: 1 });
  const producer = { producerId: 7n, producerEpoch: 0 };
  const append = (bytes: Uint8Array, fields: Partial<Append>) => {
    const appending = new Promise((resolve) => {
      const sink = appendSink((_tag, code) => resolve(code));
      const partition = cluster.nodes.get(1)!.partition(clusterTopic, 0);
      partition.append(Object.assign(new Append(bytes, 0, bytes.length, -1, sink, 0), fields));
    });
    return cluster.finish(appending);
  };
  const write = (baseSequence: number, verifiedAtMs: number) =>
    append(testBatch({ ...producer, baseSequence, isTransactional: true, timestampMs: cluster.clock.wallMs() }), {
      verifiedAtMs,
    });
  const later = () => cluster.run(1).then(() => cluster.clock.monotonicMs());
  const verifiedAtMs = await later();
  assert.equal(await write(0, verifiedAtMs), 0);
  assert.equal(
    await append(testMarker('abort', 0, producer), { origin: 'coordinator', verifiedAtMs: await later() }),
    0,
  );
  await cluster.restartShards(1);
  assert.equal(await write(1, verifiedAtMs), errorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(await write(1, await later()), 0);
});

test("a new producer's batch does not overtake one that was lost with a shard", async () => {
  const cluster = await ReplicaCluster.start({ nodes: 1, partitions: 1 });
  const write = async (producerId: bigint, baseSequence: number) => {
    const batch = testBatch({ producerId, producerEpoch: 0, baseSequence });
    return (await cluster.produceAndWait(1, 0, batch))?.errorCode;
  };
  await cluster.restartShards(1);
  assert.deepEqual([await write(7n, 1), await write(7n, 0), await write(7n, 1)], [errorCode.NOT_ENOUGH_REPLICAS, 0, 0]);
  // A producer that has expired continues with any sequence number, and is only delayed.
  assert.equal(await write(8n, 40), errorCode.NOT_ENOUGH_REPLICAS);
  await cluster.run(refusedProducerLimits.afterRestartMs, 100);
  assert.equal(await write(8n, 40), 0);
});

test("a new producer's batch does not overtake a lost one, however long the shard took to apply the image", async (t) => {
  const cluster = await ReplicaCluster.start({ nodes: 1, partitions: 1 });
  const recovery = t.mock.method(Shard.prototype, 'recover', () => {}).mock;
  await cluster.restartShards(1);
  await cluster.run(refusedProducerLimits.afterRestartMs, 100);
  recovery.restore();
  for (const shard of cluster.nodes.get(1)!.shards) shard.recover();
  const batch = testBatch({ producerId: 7n, producerEpoch: 0, baseSequence: 1 });
  assert.equal((await cluster.produceAndWait(1, 0, batch))?.errorCode, errorCode.NOT_ENOUGH_REPLICAS);
});

test('a restarted shard knows that its directories are outdated before it applies the image', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 1, partitions: 1 });
  await cluster.restartShards(1, { metadataOffset: 0, isOutdated: true });
  const waits = cluster.nodes
    .get(1)!
    .shards.map(({ replicas }) => replicas.uncleanRecovery!.restart.awaitsAbsentBrokers);
  assert.deepEqual(waits, [true, true]);
});
