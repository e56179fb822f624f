/** Nodes that restart while all their logs are closed and have summaries. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { summaryLimits } from '#engine/base/partition-limits.ts';
import { PartitionLogOpener } from '#engine/replica/storage/partition-log-opener.ts';
import { Shard } from '#engine/shard/shard.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

/** Node 1 leads a partition with two records. `opens` has the logs that are opened from now on. */
async function sleeping(t: TestContext, nodes: number) {
  const cluster = await ReplicaCluster.start({
    ...{ nodes, shards: 1, partitions: 1, keepsSummaries: true },
    topicConfigs: new Map([['retention.ms', '-1']]),
    properties: new Map([
      ['millrace.partition.idle.ms', '500'],
      ['replica.fetch.wait.max.ms', '100'],
    ]),
  });
  cluster.lastCrash = 'process';
  for (let count = 0; count < 2; count++) assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  const run = async (ms: number): Promise<void> => {
    // The nodes tick at multiples of 250 ms.
    await cluster.run(10 - (cluster.clock.monotonicMs() % 10));
    await cluster.run(ms, 10);
  };
  await run(4000);
  for (const node of cluster.nodes.values()) assert.equal(node.isOpen(clusterTopic, 0), false);
  const opens = t.mock.method(PartitionLogOpener.prototype, 'open').mock;
  return { cluster, opens, run, isr: () => cluster.state(0).isr.toSorted() };
}

test('a follower with an unchanged log rejoins the ISR, and no node opens its log', async (t) => {
  const { cluster, opens, run, isr } = await sleeping(t, 3);
  cluster.kill(3);
  cluster.fence(3);
  await run(100);
  assert.deepEqual(isr(), [1, 2]);
  await cluster.restart(3);
  await run(3000);
  assert.deepEqual([isr(), opens.callCount()], [[1, 2, 3], 0]);
});

test('a follower that has missed a record opens its log, and fetches before it rejoins the ISR', async (t) => {
  const { cluster, run, isr } = await sleeping(t, 3);
  cluster.kill(3);
  cluster.fence(3);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  await run(4000);
  await cluster.restart(3);
  await cluster.until(() => isr().length === 3, 'the replica is in sync again');
  assert.equal(cluster.nodes.get(3)!.partition(clusterTopic, 0).log.logEndOffset, 3);
});

/** Kills all nodes, of which node 1 was the last one in sync, and starts the given ones. */
async function restartAll(cluster: ReplicaCluster, started: readonly number[]): Promise<void> {
  const ids = [...cluster.nodes.keys()].reverse();
  for (const id of ids) cluster.kill(id);
  for (const id of ids) cluster.fence(id);
  for (const id of started) await cluster.restart(id);
}

test('a closed leader that was killed admits no follower until every replica has shown the same log', async (t) => {
  const { cluster, opens, run, isr } = await sleeping(t, 3);
  await restartAll(cluster, [1, 2]);
  await run(3000);
  assert.deepEqual([cluster.state(0).leader, isr()], [1, [1]]);
  await cluster.restart(3);
  await run(5000);
  assert.deepEqual([isr(), opens.callCount()], [[1, 2, 3], 0]);
});

test('a closed leader that was killed opens its log if a replica stays away', async (t) => {
  const { cluster, opens, run } = await sleeping(t, 2);
  await restartAll(cluster, [1]);
  await run(summaryLimits.peersMs - 1000);
  assert.equal(opens.callCount(), 0);
  await run(2000);
  assert.equal(opens.callCount(), 1);
});

test('a leader compares no summary before its shard has started with its logs', async (t) => {
  const { cluster, opens, run, isr } = await sleeping(t, 2);
  const held = t.mock.method(Shard.prototype, 'recover', () => {});
  await restartAll(cluster, [1]);
  held.mock.restore();
  await cluster.restart(2);
  await run(3000);
  assert.deepEqual(isr(), [1]);
  cluster.nodes.get(1)!.shards[0].recover();
  await run(3000);
  assert.deepEqual([isr(), opens.callCount()], [[1, 2], 0]);
});
