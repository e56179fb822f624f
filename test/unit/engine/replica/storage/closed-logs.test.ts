/** What replicas do with the summaries of their closed logs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summaryLimits } from '#engine/base/partition-limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import { ShardSummaries } from '#engine/replica/storage/shard-summaries.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const ids = [1, 2, 3];
const stepMs = 10;
const properties = new Map([
  ['millrace.partition.idle.ms', '500'],
  ['replica.fetch.wait.max.ms', '100'],
  ['log.initial.task.delay.ms', '0'],
  ['log.retention.check.interval.ms', '1000'],
]);

const openOn = (cluster: ReplicaCluster) => ids.filter((id) => cluster.nodes.get(id)?.isOpen(clusterTopic, 0));
const filesOf = (cluster: ReplicaCluster, id: number) => Object.keys(cluster.disks.get(id)!.contents());

async function pass(cluster: ReplicaCluster, ms: number): Promise<void> {
  await cluster.run(stepMs - (cluster.clock.monotonicMs() % stepMs));
  await cluster.run(ms, stepMs);
}

/** Node 1 leads a partition with three records, each in a segment of its own. */
async function written(configs: Record<string, string> = {}): Promise<ReplicaCluster> {
  const topicConfigs = new Map(Object.entries({ 'internal.segment.bytes': '100', ...configs }));
  const cluster = await ReplicaCluster.start({ partitions: 1, keepsSummaries: true, properties, topicConfigs });
  for (let count = 0; count < 3; count++)
    await cluster.produceAndWait(1, 0, testBatch({ timestampMs: cluster.clock.wallMs() }));
  return cluster;
}

async function asleep(configs: Record<string, string> = {}): Promise<ReplicaCluster> {
  const cluster = await written(configs);
  await pass(cluster, 8000);
  assert.deepEqual(openOn(cluster), []);
  return cluster;
}

/** Returns how many logs are opened, on any node, while `action` runs and for the longest wait after it. */
async function countOpens(cluster: ReplicaCluster, action: () => Promise<unknown>): Promise<number> {
  const { mock } = test.mock.method(ShardSummaries.prototype, 'invalidate');
  try {
    await action();
    await pass(cluster, summaryLimits.peersMs + 3000);
    assert.deepEqual([cluster.failures, cluster.state(0).isr.length], [[], 3]);
    return mock.callCount();
  } finally {
    mock.restore();
  }
}

function killAndRestart(cluster: ReplicaCluster, id: number): Promise<void> {
  cluster.kill(id);
  cluster.lastCrash = 'process';
  return cluster.restart(id);
}

test('a killed leader that was never fenced gets the summaries of followers that have kept running', async () => {
  const cluster = await asleep();
  assert.equal(await countOpens(cluster, () => killAndRestart(cluster, 1)), 0);
  assert.equal(cluster.state(0).leader, 1);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.baseOffset, 3);
});

test('a killed leader opens its log if a follower sends no summary', async () => {
  const cluster = await asleep();
  cluster.kill(3);
  assert.notEqual(await countOpens(cluster, () => killAndRestart(cluster, 1)), 0);
});

test('restarted shards open no log that has a summary', async () => {
  const cluster = await asleep();
  for (const id of [1, 2]) assert.equal(await countOpens(cluster, () => cluster.restartShards(id)), 0);
});

test('a closed leader reports its latest offset without opening the log, unless its end is in doubt', async () => {
  const cluster = await asleep();
  const latestAt = (id: number) => cluster.endOffsetAt(id, 0, readerId.consumer);
  assert.deepEqual([await latestAt(1), await latestAt(2)], [3, -errorCode.NOT_LEADER_OR_FOLLOWER]);
  assert.deepEqual(openOn(cluster), []);
  cluster.kill(3);
  await killAndRestart(cluster, 1);
  await pass(cluster, 2000);
  assert.deepEqual(openOn(cluster), []);
  await latestAt(1);
  assert.ok(openOn(cluster).includes(1));
});

test('polling the latest offset does not keep a log open', async () => {
  const cluster = await written();
  for (let count = 0; count < 40; count++) {
    assert.equal(await cluster.endOffsetAt(1, 0, readerId.consumer), 3);
    await pass(cluster, 200);
  }
  assert.deepEqual(openOn(cluster), []);
});

test('a log with sealed segments that was only read stays closed after a restart, under any retention', async () => {
  for (const configs of [{}, { 'retention.ms': '-1' }] as Record<string, string>[]) {
    const cluster = await asleep(configs);
    // The first start leaves the times of the segments unloaded, and the read ends before retention loads them.
    await countOpens(cluster, () => killAndRestart(cluster, 1));
    const partition = cluster.nodes.get(1)!.partition(clusterTopic, 0);
    const { replicas } = cluster.nodes.get(1)!.shards.find((each) => each.replicas.table.owns(partition.identity.row))!;
    await cluster.finish(new Promise<void>((closed) => assert.ok(replicas.dropIdle(partition, closed))));
    assert.equal(await countOpens(cluster, () => killAndRestart(cluster, 1)), 0, JSON.stringify(configs));
  }
});

test('the segments that retention deletes from a closed log are removed, and it then stays closed', async () => {
  for (const isKilledBefore of [false, true]) {
    const cluster = await asleep({ 'retention.ms': '10000', 'file.delete.delay.ms': '8000' });
    const hasDeletedFiles = () => filesOf(cluster, 1).some((path) => path.endsWith('.deleted'));
    await pass(cluster, 7000);
    assert.deepEqual([hasDeletedFiles(), openOn(cluster)], [true, []]);
    if (isKilledBefore) await killAndRestart(cluster, 1);
    await pass(cluster, 12_000);
    assert.equal(hasDeletedFiles(), false);
    assert.equal(await countOpens(cluster, () => killAndRestart(cluster, 1)), 0);
  }
});
