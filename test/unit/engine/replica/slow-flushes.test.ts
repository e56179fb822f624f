/** Durable partitions on three nodes whose disks flush late, or not before the power fails. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fifo } from '#engine/base/fifo.ts';
import { journalLimits } from '#engine/base/io-limits.ts';
import { RecordSyncs } from '#engine/log/append/record-syncs.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { BrokerLoss } from '#engine/replica/common/broker-restart.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../support/worlds/replica-cluster.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';

const timeoutMs = 200;

/** Node 1 leads, and all nodes have flushed one record. */
async function durableCluster(configs: Record<string, string> = {}, idleMs = 60_000, keepsSummaries = false) {
  const cluster = await ReplicaCluster.start({
    partitions: 1,
    shards: 1,
    keepsSummaries,
    topicConfigs: new Map(Object.entries({ 'millrace.write.caching': 'false', ...configs })),
    properties: new Map([
      ['millrace.unclean.recovery.timeout.ms', String(timeoutMs)],
      ['millrace.partition.idle.ms', String(idleMs)],
      ['replica.fetch.wait.max.ms', '50'],
      ['replica.fetch.backoff.ms', '50'],
    ]),
  });
  const replica = (id: number) => cluster.nodes.get(id)!.partition(clusterTopic, 0);
  const produce = async (acks = -1) =>
    (await cluster.produceAndWait(1, 0, testBatch(), { acks, timeoutMs: 300, client: cluster.newClient(1) }))
      ?.errorCode;
  assert.equal(await produce(), 0);
  await cluster.run(100);
  return { cluster, replica, produce };
}

for (const slow of [1, 3]) {
  test(`records are committed while node ${slow} does not flush, and its checkpoint stays at its flushed records`, async () => {
    const { cluster, replica, produce } = await durableCluster();
    const release = cluster.holdFlushes(slow);
    for (let count = 0; count < 5; count++) assert.equal(await produce(), 0);
    await cluster.until(() => replica(slow).log.highWatermark === 6, 'the slow node learns of the commits');
    const { runtime } = cluster.nodes.get(slow)!.shards[0].replicas.metadata;
    const { row } = replica(slow).identity;
    assert.deepEqual([replica(slow).log.flushedOffset, runtime.keptHighWatermark(row)], [1, 1]);
    release();
    await cluster.until(() => runtime.keptHighWatermark(row) === 6, 'the flush is published');
  });
}

for (const slow of [1, 3]) {
  test(`node ${slow} keeps nothing for further writes while its flushes stall, and reports them all afterwards`, async (t) => {
    const { cluster, replica } = await durableCluster();
    const { log } = replica(slow);
    const release = cluster.holdFlushes(slow);
    const write = async (count: number) => {
      for (let at = 0; at < count; at++) assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
    };
    await write(journalLimits.pendingCommits + 10);
    const waits = t.mock.method(log, 'whenCommittable').mock;
    const syncs = t.mock.method(RecordSyncs.prototype, 'sync').mock;
    const pushes = t.mock.method(Fifo.prototype, 'push').mock;
    await write(10);
    const isCommit = (item: unknown) => item instanceof Object && 'openCount' in item && 'segment' in item;
    const commitCount = pushes.calls.filter((call) => isCommit(call.arguments[0])).length;
    // The two other nodes have a commit and a sync for each write.
    assert.deepEqual([waits.callCount(), syncs.callCount(), commitCount], [0, 20, 20]);
    release();
    const { runtime } = cluster.nodes.get(slow)!.shards[0].replicas.metadata;
    const { row } = replica(slow).identity;
    await cluster.until(() => runtime.keptHighWatermark(row) === log.logEndOffset, 'the flush is published');
  });
}

test('with two slow disks nothing is committed, but acks=1 does not wait', async () => {
  const { cluster, replica, produce } = await durableCluster();
  const [, release] = [1, 2].map((id) => cluster.holdFlushes(id));
  assert.deepEqual([await produce(), await produce(1)], [errorCode.REQUEST_TIMED_OUT, 0]);
  assert.equal(replica(1).log.highWatermark, 1);
  release();
  await cluster.until(() => replica(1).log.highWatermark === 3, 'the records are committed');
});

for (const slow of [1, 3]) {
  test(`flush.messages=1 waits for the flush of node ${slow} too`, async () => {
    const { cluster, produce } = await durableCluster({ 'flush.messages': '1' });
    cluster.holdFlushes(slow);
    assert.equal(await produce(), errorCode.REQUEST_TIMED_OUT);
  });
}

test('a follower flushes before it fetches from a leader that has not announced that it counts flushes', async () => {
  const { cluster, replica, produce } = await durableCluster();
  cluster.olderBrokers.add(1);
  cluster.controller.electRecovering(1);
  cluster.publish();
  await cluster.until(() => replica(3).leaderEpoch > 0 && cluster.state(0).isr.length === 3, 'the next epoch begins');
  await cluster.run(20);
  cluster.holdFlushes(3);
  assert.equal(await produce(), errorCode.REQUEST_TIMED_OUT);
});

for (const state of ['open', 'closed']) {
  test(`a leader that is ${state} confirms the removal of a replica when the others have flushed`, async () => {
    const { cluster, produce } = await durableCluster({}, state === 'closed' ? 100 : 60_000);
    const release = cluster.holdFlushes(3);
    if (state === 'open') assert.equal(await produce(), 0);
    else await cluster.until(() => cluster.nodes.get(1)!.shards[0].replicas.table.liveCount === 0, 'the log is closed');
    const requests: (() => void)[] = [];
    cluster.heldRequests = requests;
    cluster.controller.beginRemoval(2);
    cluster.publish();
    if (state === 'open') await cluster.run(300);
    assert.equal(requests.length, 0);
    release();
    await cluster.until(() => requests.length > 0, 'the leader asks the controller');
  });
}

for (const keepsSummaries of [false, true]) {
  test(`the last new replica joins while the others sleep (summaries: ${keepsSummaries})`, async () => {
    const { cluster } = await durableCluster({}, 100, keepsSummaries);
    const { controller } = cluster;
    const areClosed = () => [...cluster.nodes.values()].every(({ shards }) => shards[0].replicas.table.liveCount === 0);
    await cluster.until(areClosed, 'the logs are closed');
    const { partitionEpoch } = cluster.state(0);
    const moving = { isr: [1, 2], addingReplicas: [3], removingReplicas: [1], partitionEpoch: partitionEpoch + 1 };
    controller.topics[0].partitions[0] = { ...cluster.state(0), ...moving };
    cluster.publish();
    await cluster.until(() => cluster.state(0).isr.includes(3), 'node 3 is in sync');
  });
}

test('a leader backs off while the controller rejects its confirmation of a removal, and keeps trying', async (t) => {
  const { cluster } = await durableCluster();
  const requests = t.mock.method(cluster.controller, 'alterPartition').mock;
  cluster.controller.beginRemoval(2);
  cluster.publish();
  const unchanged = cluster.view();
  t.mock.method(cluster, 'view', () => unchanged);
  cluster.controller.brokers.get(3)!.fenced = true;
  await cluster.run(2000);
  assert.ok(requests.callCount() >= 3 && requests.callCount() <= 8, `${requests.callCount()} requests`);
  assert.equal(cluster.state(0).partitionEpoch, 1);
});

/** The last of the nodes stays in the ISR. Returns a function that starts one again. */
function cutPower(cluster: ReplicaCluster, ids: readonly number[]) {
  for (const id of ids) {
    cluster.kill(id, { survives: () => false });
    cluster.controller.fence(id);
  }
  cluster.lastCrash = 'system';
  return async (id: number, loss: BrokerLoss = 'unflushed', elect = () => {}) => {
    cluster.controller.register(id);
    await cluster.startNode(id, undefined, { metadataOffset: 0, isOutdated: true, loss });
    cluster.controller.unfence(id);
    elect();
    cluster.publish();
  };
}

/** Node 1 has not flushed the second record when all nodes lose power, and is elected afterwards. */
async function afterPowerFailure(configs: Record<string, string> = {}) {
  const { cluster, replica, produce } = await durableCluster(configs);
  cluster.holdFlushes(1);
  assert.equal(await produce(), 0);
  const boot = cutPower(cluster, [3, 2, 1]);
  /** The end of its log, or null if it does not lead long after the timeout. */
  const ledEnd = async () => {
    await cluster.run(15 * timeoutMs, 10);
    return replica(1).role === 'leader' ? replica(1).log.logEndOffset : null;
  };
  return { cluster, boot, ledEnd, recovery: () => cluster.nodes.get(1)!.shards[0].replicas.uncleanRecovery! };
}

test('after a power failure, a replica waits beyond the timeout for a second one, but not for a third', async () => {
  const { boot, ledEnd, recovery } = await afterPowerFailure();
  await boot(1);
  assert.equal(await ledEnd(), null);
  assert.deepEqual(recovery().waits().brokers, [2, 3]);
  await boot(3);
  assert.equal(await ledEnd(), 2);
});

for (const emptied of [1, 2]) {
  test(`node ${emptied} does not count for the quorum if it may have lost flushed records`, async () => {
    const { boot, ledEnd, recovery } = await afterPowerFailure();
    for (const id of [1, 2]) await boot(id, id === emptied ? 'flushed' : 'unflushed');
    assert.equal(await ledEnd(), null);
    assert.deepEqual(recovery().waits().brokers, [3]);
    await boot(3);
    assert.equal(await ledEnd(), 2);
  });
}

const empty = (cluster: ReplicaCluster, id: number) =>
  cluster.disks.set(id, new SimulatedDisk({ root: `/node-${id}` }));

/**
 * Offset 1 has a record of epoch 0 on node 1, and one of a later epoch on node 3. Node 2 has followed `winner`, whose record
 * is thus committed. All nodes then lose power.
 */
async function afterTwoFailovers(winner: 1 | 3, isCheckpointed: boolean) {
  const { cluster, replica, produce } = await durableCluster();
  const { controller } = cluster;
  const leadAlone = async (id: number, former: number) => {
    cluster.kill(former);
    controller.fence(former);
    controller.elect(id);
    await cluster.startNode(id);
    await cluster.run(20);
  };
  cluster.kill(3);
  assert.equal(await produce(1), 0);
  await cluster.until(() => replica(2).log.flushedOffset === 2, 'node 2 has the record');
  cluster.kill(2);
  await leadAlone(3, 1);
  assert.equal((await cluster.produceAndWait(3, 0, testBatch(), { acks: 1 }))?.baseOffset, 1);
  if (winner === 3) await cluster.startNode(2);
  else {
    await leadAlone(2, 3);
    await cluster.restart(1);
  }
  const isCommitted = () => replica(winner).log.highWatermark === 2 && cluster.state(0).isr.length === 2;
  await cluster.until(isCommitted, 'it is committed');
  const committedEpoch = replica(winner).log.epochs.forOffset(1);
  if (isCheckpointed) await cluster.nodes.get(winner)!.writeCheckpoints();
  const boot = cutPower(cluster, [winner, 2]);
  const elect = async (loss: BrokerLoss) => {
    if (loss === 'flushed') empty(cluster, 2);
    for (const id of [3, 1]) await boot(id);
    await boot(2, loss, () => controller.electRecovering(2));
  };
  const epochsInSync = async () => {
    await cluster.until(() => cluster.state(0).isr.length === 3, 'all replicas are in sync');
    return [...new Set([1, 2, 3].map((id) => replica(id).log.epochs.forOffset(1)))];
  };
  return { cluster, replica, boot, committedEpoch, elect, epochsInSync };
}

test('a record that was committed in a later epoch than its own beats an uncommitted one of an epoch between', async () => {
  const { elect, epochsInSync } = await afterTwoFailovers(1, false);
  await elect('unflushed');
  assert.deepEqual(await epochsInSync(), [0]);
});

for (const winner of [1, 3] as const) {
  test(`an emptied replica copies the diverging log of node ${winner} if its high watermark shows a commit`, async () => {
    const { committedEpoch, elect, epochsInSync } = await afterTwoFailovers(winner, true);
    await elect('flushed');
    assert.deepEqual(await epochsInSync(), [committedEpoch]);
  });
}

for (const [winner, substitute, isCheckpointed] of [
  [1, 3, true],
  [3, 1, true],
  [1, 1, false],
] as const) {
  test(`node ${substitute} is elected in place of a leader without a disk, and keeps what node ${winner} has committed`, async () => {
    const { cluster, replica, boot, committedEpoch } = await afterTwoFailovers(winner, isCheckpointed);
    for (const id of [1, 3]) await boot(id);
    cluster.controller.electRecovering(substitute);
    cluster.controller.topics[0].partitions[0] = { ...cluster.state(0), lastKnownElr: [2] };
    cluster.publish();
    await cluster.run(15 * timeoutMs, 10);
    const { role, log } = replica(substitute);
    assert.deepEqual([role, log.epochs.forOffset(1)], [isCheckpointed ? 'leader' : 'follower', committedEpoch]);
  });
}

test('an emptied replica leaves the choice between two logs that may be committed to an operator', async () => {
  const { cluster, replica, elect, epochsInSync } = await afterTwoFailovers(1, false);
  await elect('flushed');
  await cluster.run(15 * timeoutMs, 10);
  const recovery = cluster.nodes.get(2)!.shards[0].replicas.uncleanRecovery!;
  assert.deepEqual([replica(2).role, recovery.waits().brokers], ['follower', [1]]);
  recovery.endWaits();
  assert.notDeepEqual(await epochsInSync(), [0]);
  const isSetAside = Object.keys(cluster.disks.get(1)!.contents()).some((path) => /-stray\/\d+\.log$/.test(path));
  assert.ok(isSetAside);
});

for (const losses of [
  ['flushed', 'unflushed'],
  ['unflushed', 'flushed'],
] as const) {
  test(`the last member of an ISR has no files, and waits for the replica that has (${losses})`, async () => {
    const { cluster, boot, ledEnd } = await afterPowerFailure();
    for (const id of [1, 2]) empty(cluster, id);
    for (const id of [1, 2]) await boot(id, losses[id - 1]);
    await cluster.run(15 * timeoutMs, 10);
    assert.deepEqual([cluster.state(0).isr, cluster.state(0).leaderRecoveryState], [[1], 0]);
    assert.equal(await ledEnd(), null);
    await boot(3);
    assert.equal(await ledEnd(), 2);
  });
}

test('an offline replica is asked again, so the wait for it ends when it is back', async (t) => {
  const { cluster, boot, ledEnd, recovery } = await afterPowerFailure();
  for (const id of [2, 3]) await boot(id);
  const peer = cluster.nodes.get(3)!.partition(clusterTopic, 0);
  const offline = t.mock.method(peer, 'readError', () => errorCode.KAFKA_STORAGE_ERROR).mock;
  await boot(1, 'flushed');
  assert.equal(await ledEnd(), null);
  assert.deepEqual(recovery().waits().brokers, [3]);
  offline.restore();
  assert.equal(await ledEnd(), 2);
});

test('after a kill, the last member of an ISR compares if its log has vanished before a checkpoint', async () => {
  const { cluster, replica, produce } = await durableCluster();
  for (const id of [3, 2, 1]) {
    cluster.kill(id);
    cluster.controller.fence(id);
  }
  empty(cluster, 1);
  cluster.lastCrash = 'process';
  for (const id of [2, 1]) {
    cluster.controller.register(id);
    await cluster.startNode(id, undefined, { metadataOffset: 0, isOutdated: false, wasKilled: true });
    cluster.controller.unfence(id);
  }
  cluster.publish();
  await cluster.until(() => cluster.state(0).isr.length === 2, 'node 2 is in sync');
  assert.deepEqual([cluster.state(0).leader, await produce(), replica(1).log.logEndOffset], [1, 0, 2]);
});

test('an operator ends the wait for a quorum', async () => {
  const { boot, ledEnd, recovery } = await afterPowerFailure();
  await boot(1);
  assert.equal(await ledEnd(), null);
  recovery().endWaits();
  assert.equal(await ledEnd(), 1);
});

test('a topic that allows unclean elections waits only for the timeout', async () => {
  const { boot, ledEnd } = await afterPowerFailure({ 'unclean.leader.election.enable': 'true' });
  await boot(1);
  assert.equal(await ledEnd(), 1);
});
