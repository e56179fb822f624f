/** What the tests of the safe shutdown do to a cluster. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { connect } from '#client/client.ts';
import { describeMembers } from '#client/quorum.ts';
import { type ClusterNode, type Member, TestCluster } from '../../support/nodes/cluster.ts';
import { eventually, until } from '../../support/nodes/until.ts';

/** The timeout outlasts every test, so that no node stops because of it. */
const waiting = { 'millrace.safe.shutdown.timeout.ms': '3600000', 'num.io.threads': '1' };

export const waitsForReplicas = /waiting until it is safe to stop: too few other replicas are in sync in \d+ partition/;
export const waitsForVoter = /waiting until it is safe to stop: the quorum needs it while controller \d is down/;
export const isSafe = /this node may stop: the quorum and min.insync.replicas hold without it/;

export async function startCluster(t: TestContext, members: readonly Member[], formatFlags: readonly string[] = []) {
  const complete = members.map((each) => ({ ...each, properties: { ...waiting, ...each.properties } }));
  const cluster = await TestCluster.start(complete, t, formatFlags);
  const client = await connect({ bootstrap: cluster.bootstrap() });
  t.after(() => client.close());
  const brokerCount = members.filter(({ roles }) => roles !== 'controller').length;
  await until(async () => (await client.admin.nodes()).length === brokerCount);
  const quorum = () => describeMembers((key, request) => client.call(key, request));
  return {
    cluster,
    client,
    createTopic: (name: string, replicationFactor: number, minimum: number) =>
      client.admin.createTopic({
        name,
        partitions: 3,
        replicationFactor,
        configs: { 'min.insync.replicas': String(minimum) },
      }),
    inSync: (topic: string, count: number) =>
      until(async () =>
        (await client.admin.topic(topic)).partitions.every(({ inSyncReplicas }) => inSyncReplicas.length === count),
      ),
    /** The voters, with the active controller first. */
    async voters(): Promise<ClusterNode[]> {
      const voters = (await quorum()).filter(({ role }) => role !== 'observer');
      const ordered = voters.toSorted((a, b) => Number(b.role === 'active') - Number(a.role === 'active'));
      return ordered.map(({ id }) => cluster.node(id));
    },
  };
}

export function askToStop(...nodes: readonly ClusterNode[]): void {
  for (const { pid } of nodes) process.kill(pid, 'SIGTERM');
}

/** Returns once the node says what it waits for. Fails if it stops instead. */
export async function assertWaits(node: ClusterNode, reason: RegExp): Promise<void> {
  await eventually(() => {
    assert.doesNotMatch(node.output(), /"shutting down"/);
    return reason.test(node.output());
  }, `node ${node.place.id} logs ${reason}`);
}

export async function assertStops(node: ClusterNode, reason: RegExp): Promise<void> {
  assert.equal((await node.running.untilEnded()).code, 0, node.output());
  assert.match(node.output(), reason);
}

/** Asks both to stop, and returns them in the order of their permissions, once the first has stopped. */
export async function askBoth(...nodes: readonly [ClusterNode, ClusterNode]): Promise<[ClusterNode, ClusterNode]> {
  askToStop(...nodes);
  const first = await eventually(() => nodes.find(({ isRunning }) => !isRunning));
  await assertStops(first, isSafe);
  return [first, nodes.find((node) => node !== first)!];
}
