/** Dedicated controllers and brokers, which wait until it is safe to stop. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { Member } from '../../support/nodes/cluster.ts';
import { until } from '../../support/nodes/until.ts';
import {
  askBoth,
  askToStop,
  assertStops,
  assertWaits,
  isSafe,
  startCluster,
  waitsForReplicas,
  waitsForVoter,
} from './steps.ts';

const inRole = (roles: 'broker' | 'controller', ids: number[]): Member[] => ids.map((id) => ({ id, roles }));

test('dedicated controllers keep their majority, also across a failover, until the brokers stop too', async (t) => {
  const members = [...inRole('controller', [1, 2, 3]), ...inRole('broker', [4, 5])];
  const { cluster, createTopic, voters } = await startCluster(t, members, ['--initial-controllers']);
  await createTopic('orders', 2, 1);
  // The active controller has allowed itself to stop, so only the metadata can tell its successor.
  const [active, standby, third] = await voters();
  askToStop(active);
  await until(() => isSafe.test(active.output()));
  askToStop(standby);
  await assertStops(active, isSafe);
  await assertWaits(standby, waitsForVoter);
  await createTopic('payments', 2, 1);
  await active.start();
  await assertStops(standby, isSafe);
  await standby.start();

  const [, second] = await askBoth(standby, third);
  askToStop(active);
  for (const node of [second, active]) await assertWaits(node, waitsForVoter);
  const lastBroker = cluster.node(5);
  await cluster.node(4).stop();
  assert.ok(second.isRunning && active.isRunning);
  askToStop(lastBroker);
  for (const node of [second, active, lastBroker]) await assertStops(node, /this node may stop/);
});

test('in a scale-in, drained brokers stop at once, and one that still has replicas waits for their reassignment', async (t) => {
  const { cluster, client } = await startCluster(t, [{ id: 1 }, ...inRole('broker', [2, 3, 4, 5, 6])]);
  const onBrokers = (brokerIds: number[]) => [{ partitionIndex: 0, brokerIds }];
  const topic = { name: 'orders', numPartitions: -1, replicationFactor: -1, assignments: onBrokers([3, 4]) };
  const created = await client.call(apiKey.CreateTopics, { topics: [topic], timeoutMs: 60_000 });
  assert.equal(created.topics[0].errorCode, 0);
  const drained = [cluster.node(5), cluster.node(6)];
  askToStop(...drained);
  for (const node of drained) await assertStops(node, isSafe);

  const [, second] = await askBoth(cluster.node(3), cluster.node(4));
  await assertWaits(second, waitsForReplicas);
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }];
  await client.call(apiKey.AlterPartitionReassignments, { topics, timeoutMs: 60_000 });
  await assertStops(second, isSafe);
});

test('a node that pauses after the return of another is released by the last signal', async (t) => {
  const properties = { 'millrace.safe.shutdown.pause.ms': '3600000' };
  const { cluster } = await startCluster(t, [{ id: 1 }, { id: 2, roles: 'broker', properties }]);
  askToStop(cluster.node(2));
  await assertWaits(cluster.node(2), /node 1 has been back for less than millrace.safe.shutdown.pause.ms/);
  askToStop(cluster.node(1));
  for (const node of cluster.nodes) await assertStops(node, /this node may stop/);
});
