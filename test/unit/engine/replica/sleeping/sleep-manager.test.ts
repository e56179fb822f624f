import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleepLimits } from '#engine/base/partition-limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { deleteRecordsBefore } from '#engine/replica/partition/delete-records.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';
import { SessionConsumer } from '../../../../support/worlds/session-consumer.ts';

/** Fetch waits are so long that a test cannot pass by waiting for a fetch to expire. */
const longWaits = { 'replica.fetch.wait.max.ms': '20000' };
const shortIdle = { 'millrace.partition.idle.ms': '500', 'replica.fetch.wait.max.ms': '100' };
const stepMs = 10;

function start(properties: Record<string, string> = {}, partitions = 1): Promise<ReplicaCluster> {
  return ReplicaCluster.start({ partitions, properties: new Map(Object.entries(properties)) });
}

function openOn(cluster: ReplicaCluster, index = 0): number[] {
  const open = [...cluster.nodes.values()].filter((node) => node.isOpen(clusterTopic, index));
  return open.map(({ id }) => id).sort();
}

/** Advances time in larger steps than usual, aligned with the nodes' ticks. */
async function advanceTime(cluster: ReplicaCluster, ms: number): Promise<void> {
  await cluster.run(stepMs - (cluster.clock.monotonicMs() % stepMs));
  await cluster.run(ms, stepMs);
}

async function until(cluster: ReplicaCluster, check: () => boolean, what: string): Promise<void> {
  for (let waitedMs = 0; !check(); waitedMs += 50) {
    assert.ok(waitedMs < 20_000, `in vain: ${what}`);
    await advanceTime(cluster, 50);
  }
}

function untilAsleep(cluster: ReplicaCluster): Promise<void> {
  return until(cluster, () => openOn(cluster).length === 0 && cluster.state(0).isr.length === 3, 'all sleep in sync');
}

function logOf(cluster: ReplicaCluster, id: number) {
  return cluster.nodes.get(id)!.partition(clusterTopic, 0).log;
}

async function produce(cluster: ReplicaCluster, to: number, count = 1, index = 0): Promise<number | undefined> {
  const produced = await cluster.produceAndWait(to, index, testBatch({ count }), { timeoutMs: 10_000 });
  assert.equal(produced?.errorCode, 0);
  return produced?.baseOffset;
}

test('the first record wakes only its own partition, without waiting for delayed fetches to complete', async () => {
  const cluster = await start(longWaits, 13);
  await advanceTime(cluster, 500);
  // These partitions share a leader, a shard and fetchers, whose fetches are delayed after the first record.
  for (const index of [0, 6, 12]) {
    assert.deepEqual(openOn(cluster, index), []);
    const beganMs = cluster.clock.monotonicMs();
    await produce(cluster, 1, 1, index);
    assert.ok(cluster.clock.monotonicMs() - beganMs < 100);
    assert.deepEqual(openOn(cluster, index), [1, 2, 3]);
    assert.equal(cluster.state(index).partitionEpoch, 0);
  }
  assert.deepEqual(openOn(cluster, 3), []);
});

test('an idle partition goes to sleep, changes leader while asleep, and wakes with its state intact', async () => {
  const cluster = await start(shortIdle);
  await produce(cluster, 1, 3);
  await untilAsleep(cluster);
  cluster.controller.moveLeader(cluster.controller.topics[0]!, 0);
  cluster.publish();
  await advanceTime(cluster, 100);
  assert.deepEqual(openOn(cluster), []);
  assert.equal(await cluster.endOffsetAt(2, 0, -1), 3);
  assert.deepEqual(openOn(cluster), [2], 'a reader needs no follower');
  assert.equal(await produce(cluster, 2), 3);
  for (const id of [1, 2, 3]) assert.deepEqual(logOf(cluster, id).epochs.endOffsetFor(0), { epoch: 0, endOffset: 3 });
});

test('followers learn that their leader sleeps without waiting for their long polls to expire', async () => {
  const cluster = await start(shortIdle);
  await produce(cluster, 1);
  const producedMs = cluster.clock.monotonicMs();
  await untilAsleep(cluster);
  assert.ok(cluster.clock.monotonicMs() - producedMs < sleepLimits.listenMs);
});

/** Consumers keep the replicas open while they sleep. */
async function openAndAsleep(): Promise<ReplicaCluster> {
  const cluster = await start(shortIdle, 6);
  for (const id of [1, 2, 3]) new SessionConsumer(cluster, id, [0]);
  await produce(cluster, 1);
  const isAsleep = (id: number): boolean => cluster.nodes.get(id)!.partition(clusterTopic, 0).sleepState.isAsleep;
  await until(cluster, () => [1, 2, 3].every(isAsleep), 'all replicas sleep');
  await advanceTime(cluster, 2000);
  assert.deepEqual(openOn(cluster), [1, 2, 3]);
  return cluster;
}

test('an open follower stays asleep when another follower dies, and is woken by the next record', async () => {
  const cluster = await openAndAsleep();
  cluster.kill(3);
  cluster.fence(3);
  await cluster.run(20);
  assert.deepEqual(cluster.state(0).isr, [1, 2]);
  assert.ok(cluster.nodes.get(2)!.partition(clusterTopic, 0).sleepState.isAsleep);
  assert.equal(await produce(cluster, 1), 1);
  assert.equal(logOf(cluster, 2).logEndOffset, 2);
});

test('a follower whose long poll is old still gets the whole lag time after a wake-up', async () => {
  const cluster = await openAndAsleep();
  const leadership = cluster.nodes.get(1)!.partition(clusterTopic, 0).leadership!;
  const wokenMs = cluster.clock.monotonicMs();
  for (const host of ['2', '3']) cluster.network.stall(host);
  cluster.produce(1, 0, testBatch(), () => {});
  await cluster.run(20);
  assert.deepEqual(
    leadership.followers.map(({ lastCaughtUpMs }) => lastCaughtUpMs >= wokenMs),
    [true, true],
  );
});

test('an open follower that sleeps through an election is woken by the new leader', async () => {
  const cluster = await openAndAsleep();
  const followerOf = (index: number) => cluster.nodes.get(3)!.partition(clusterTopic, index);
  cluster.kill(1);
  cluster.fence(1);
  await cluster.run(20);
  assert.deepEqual([followerOf(0).leaderEpoch, followerOf(0).sleepState.isAsleep], [1, true]);
  assert.equal(await produce(cluster, 2), 1);
  assert.equal(logOf(cluster, 3).logEndOffset, 2);
});

test('a sleeping follower that dies leaves the ISR only when the next record is produced', async () => {
  const cluster = await start({ 'replica.lag.time.max.ms': '500' });
  assert.equal(await cluster.endOffsetAt(1, 0, -1), 0);
  cluster.kill(3);
  await advanceTime(cluster, 1500);
  assert.deepEqual(cluster.state(0).isr, [1, 2, 3]);
  await produce(cluster, 1);
  assert.deepEqual(cluster.state(0).isr, [1, 2]);
  assert.equal(cluster.state(0).partitionEpoch, 1, 'the follower that only slept never left');
});

test('a follower that missed a wake-up catches up later', async () => {
  const cluster = await start(shortIdle);
  await advanceTime(cluster, 100);
  cluster.network.cut('1', '3');
  let code: number | undefined;
  cluster.produce(1, 0, testBatch(), (produced) => void (code = produced?.errorCode));
  await advanceTime(cluster, 1500);
  assert.equal(code, undefined);
  cluster.network.heal();
  await until(cluster, () => code !== undefined, 'the record is acknowledged');
  assert.deepEqual([code, logOf(cluster, 3).logEndOffset], [0, 1]);
});

test('a restarted node rejoins the ISRs of empty partitions without opening them', async () => {
  const cluster = await start({}, 6);
  await produce(cluster, 2, 4, 1);
  cluster.kill(3);
  cluster.fence(3);
  await cluster.restart(3);
  const all = [0, 1, 2, 3, 4, 5];
  await until(cluster, () => all.every((index) => cluster.state(index).isr.length === 3), 'all are in sync');
  for (const node of cluster.nodes.values()) assert.deepEqual(node.partitionsIn(clusterTopic, 0), [1]);
});

test('a replica that lost its log catches up with its sleeping leader before it joins the ISR', async () => {
  const cluster = await start(shortIdle);
  await produce(cluster, 1, 4);
  await untilAsleep(cluster);
  for (const replicas of [
    [1, 2],
    [1, 2, 3],
  ]) {
    cluster.controller.reassign(cluster.controller.topics[0]!, 0, replicas);
    cluster.publish();
    await cluster.run(10);
  }
  await cluster.until(() => cluster.state(0).isr.length === 3, 'it is in sync');
  assert.equal(logOf(cluster, 3).logEndOffset, 4);
});

test("a dead leader's unreplicated records are truncated, even if its successor sleeps without a log", async () => {
  const cluster = await start(shortIdle);
  cluster.network.cut('1', '2');
  cluster.network.cut('1', '3');
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 5 }), { acks: 1 }))?.errorCode, 0);
  cluster.kill(1);
  cluster.fence(1);
  cluster.network.heal();
  await cluster.restart(1);
  await cluster.until(() => cluster.state(0).isr.length === 3, 'it is in sync');
  assert.equal(logOf(cluster, 1).logEndOffset, 0);
});

test('acks=all waits for a new ISR member even before the leader learns of the ISR change', async () => {
  const cluster = await start();
  cluster.fence(3);
  await cluster.run(20);
  cluster.controller.unfence(3);
  cluster.publish();
  await cluster.run(10);
  // Stop publishing metadata images to the nodes.
  cluster.publish = () => {};
  await cluster.until(() => cluster.state(0).isr.length === 3, 'the controller has it in sync');
  cluster.network.cut('1', '3');
  const produced = await cluster.produceAndWait(1, 0, testBatch(), { timeoutMs: 300 });
  assert.equal(produced?.errorCode, errorCode.REQUEST_TIMED_OUT);
});

test('a leader stays open until the metadata image has its latest ISR', async () => {
  const cluster = await start(shortIdle);
  await produce(cluster, 1);
  cluster.fence(3);
  cluster.network.cut('1', '3');
  await cluster.run(20);
  cluster.controller.unfence(3);
  cluster.publish();
  await cluster.run(20);
  cluster.publish = () => {};
  cluster.network.heal();
  await until(cluster, () => cluster.state(0).isr.length === 3, 'the controller has it in sync');
  cluster.network.cut('1', '3');
  await until(cluster, () => !openOn(cluster).includes(2), 'the other follower sleeps');
  await advanceTime(cluster, 2000);
  const produced = await cluster.produceAndWait(1, 0, testBatch(), { timeoutMs: 300 });
  assert.equal(produced?.errorCode, errorCode.REQUEST_TIMED_OUT);
});

test('DeleteRecords and retention reach sleeping followers', async () => {
  const cluster = await start(shortIdle);
  await produce(cluster, 1, 6);
  await untilAsleep(cluster);
  const leader = cluster.nodes.get(1)!;
  let response: readonly number[] | undefined;
  deleteRecordsBefore(leader.partition(clusterTopic, 0), 2, 5000, (...told) => void (response = told));
  await until(cluster, () => response !== undefined, 'the deletion completes');
  assert.deepEqual(response, [0, 2]);
  await untilAsleep(cluster);
  // Delete the records without a request, as retention does.
  const partition = leader.partition(clusterTopic, 0);
  partition.log.retention.deleteRecordsBefore(5);
  partition.logChanged('start');
  await untilAsleep(cluster);
  for (const id of [1, 2, 3]) assert.equal(logOf(cluster, id).logStartOffset, 5);
});

test('a consumer is sent to the sleeping follower in its rack, and gets old and new records there', async () => {
  const selector = { 'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector' };
  const cluster = await start({ ...shortIdle, ...selector });
  await produce(cluster, 1, 2);
  await untilAsleep(cluster);
  assert.equal((await cluster.fetchAndWait(3, 0, 0, 'rack-3')).highWatermark, 2n);
  assert.deepEqual(openOn(cluster), [3]);
  assert.equal((await cluster.fetchAndWait(1, 0, 2, 'rack-3')).preferredReadReplica, 3);
  await produce(cluster, 1);
  await advanceTime(cluster, 200);
  assert.equal((await cluster.fetchAndWait(3, 0, 2, 'rack-3')).highWatermark, 3n);
});

test('waking a sleeping partition opens no new connection', async (t) => {
  const cluster = await start(shortIdle, 4);
  await produce(cluster, 1);
  await untilAsleep(cluster);
  await advanceTime(cluster, 1_000);
  const connects = t.mock.method(cluster.network, 'connect');
  // The second partition has never had a record.
  for (const index of [0, 3]) await produce(cluster, 1, 1, index);
  assert.equal(connects.mock.callCount(), 0);
});

test('sleeping twice, sleeping with uncommitted records and closing while awake violate invariants', async () => {
  const cluster = await start();
  assert.equal(await cluster.endOffsetAt(1, 0, -1), 0);
  const leader = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  assert.throws(() => leader.sleepState.fallAsleep(), /only an awake partition/);
  cluster.kill(3);
  cluster.produce(1, 0, testBatch(), () => {});
  await until(cluster, () => leader.log.logEndOffset === 1, 'the leader has the record');
  assert.throws(() => leader.sleepState.fallAsleep(), /uncommitted records/);
  assert.throws(() => cluster.nodes.get(1)!.shards[0]!.replicas.sleepManager!.closed(leader), /must be asleep/);
});

test('a sleeping leader wakes when its log start offset changes, but not on a config change', async () => {
  const cluster = await start(shortIdle);
  await produce(cluster, 1, 3);
  await untilAsleep(cluster);
  assert.equal(await cluster.endOffsetAt(1, 0, -1), 3);
  const leader = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  leader.logChanged('config');
  assert.ok(leader.sleepState.isAsleep);
  leader.log.retention.deleteRecordsBefore(2);
  leader.logChanged('start');
  assert.ok(!leader.sleepState.isAsleep);
});

test('a restarted follower gives priority to rejoining the ISR that a producer is waiting for', async () => {
  const partitions = 4 * sleepLimits.backgroundOpens;
  const topicConfigs = new Map([['min.insync.replicas', '2']]);
  const cluster = await ReplicaCluster.start({
    nodes: 2,
    shards: 1,
    leader: 1,
    partitions,
    topicConfigs,
    diskMs: 1,
    checksFetches: false,
  });
  const all = Array.from({ length: partitions }, (_, index) => index);
  const inSyncCount = (): number => all.filter((index) => cluster.state(index).isr.length === 2).length;
  let acknowledged = 0;
  for (const index of all) cluster.produce(1, index, testBatch(), () => void (acknowledged += 1));
  await cluster.until(() => acknowledged === partitions, 'all partitions have a record');
  await cluster.finish(cluster.nodes.get(1)!.writeCheckpoints());
  for (const id of [2, 1]) {
    cluster.kill(id);
    cluster.fence(id);
  }
  await cluster.restart(1);
  const isRefused = async () => (await cluster.produceAndWait(1, partitions - 1, testBatch()))?.errorCode !== 0;
  await cluster.run(50);
  assert.ok(await isRefused());
  await cluster.restart(2);
  while (await isRefused()) await cluster.run(5);
  assert.ok(inSyncCount() < partitions / 2, `${inSyncCount()} replicas have rejoined first`);
  await cluster.until(() => inSyncCount() === partitions, 'all replicas rejoin');
});

test('the fetches of a closed partition are remembered until 1,024 other partitions with fetches have closed', async () => {
  const cluster = await start();
  const manager = cluster.nodes.get(1)!.shards[0]!.replicas.sleepManager!;
  const partitionAt = (row: number, repeated?: object) => {
    const sleepState = { isAsleep: true, neededMs: 0, begin: () => {} };
    return { identity: { row }, sleepState, readFailures: { repeated } } as unknown as Partition;
  };
  const isRememberedAfter = (count: number, fetchesOfOthers?: object) => {
    const fetches = {};
    manager.closed(partitionAt(100, fetches));
    for (let index = 1; index <= count; index++) manager.closed(partitionAt(100 + index, fetchesOfOthers));
    const reopened = partitionAt(100);
    manager.made(reopened);
    for (let index = 1; index <= count; index++) manager.made(partitionAt(100 + index));
    return reopened.readFailures.repeated === fetches;
  };
  assert.equal(isRememberedAfter(2000), true);
  assert.equal(isRememberedAfter(1023, {}), true);
  assert.equal(isRememberedAfter(1024, {}), false);
});
