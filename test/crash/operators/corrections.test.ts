/** Histories of two rounds on real nodes: a mistake, writes, and the correction of the mistake. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { createTopic, metadata, NodeClient, readAll } from '../../support/clients/calls.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { type ClusterNode, startQuorum, TestCluster } from '../../support/nodes/cluster.ts';
import { eventually } from '../../support/nodes/until.ts';
import { filesBelow } from './images.ts';

const copyOf = ({ home }: ClusterNode): string => join(home, 'copy');
const start = (nodes: readonly ClusterNode[]) => Promise.all(nodes.map((node) => node.start()));

async function stop(nodes: readonly ClusterNode[]): Promise<void> {
  for (const node of nodes) await node.stop();
}

function putBack(node: ClusterNode): void {
  rmSync(node.directory, { recursive: true });
  renameSync(copyOf(node), node.directory);
}

/** Waits until all of these nodes know that they are in sync, and returns the port of their leader. */
function inSync(nodes: readonly ClusterNode[]): Promise<number> {
  return eventually(async () => {
    const states = await Promise.all(
      nodes.map(async ({ place }) => (await metadata(place.port, 'orders')).topics[0].partitions.at(0)),
    );
    const leader = nodes.find(({ place }) => states.every((state) => state?.leaderId === place.id));
    const areInSync = states.every((state) => nodes.every(({ place }) => state?.isrNodes.includes(place.id)));
    return areInSync && leader !== undefined ? leader.place.port : null;
  }, 'the replicas are in sync');
}

async function write(t: TestContext, nodes: readonly ClusterNode[], name: string, count: number): Promise<string[]> {
  const labels = Array.from({ length: count }, (_, at) => `<${name} ${at}>`);
  for (const label of labels) {
    const batch = new BatchBuilder({}).append(Date.now(), null, Buffer.from(label)).build(checksum);
    await eventually(async () => {
      const client = await NodeClient.connect(await inSync(nodes), t);
      return (await client.produce('orders', 0, batch)).errorCode === 0;
    }, `${label} is acknowledged`);
  }
  return labels;
}

/** A retry may have repeated a record. */
const distinct = (labels: readonly string[]): string[] => [...new Set(labels)];

function labelsOn({ directory }: ClusterNode, pattern = /^orders-0\/\d+\.log$/): string[] {
  const paths = filesBelow(directory).filter((path) => pattern.test(path));
  return distinct(
    paths.sort().flatMap((path) => readFileSync(join(directory, path), 'latin1').match(/<[a-z]{3,} \d+>/g) ?? []),
  );
}

async function assertServed(nodes: readonly ClusterNode[], labels: readonly string[]): Promise<void> {
  const last = labels.at(-1);
  await eventually(
    async () => String((await readAll(await inSync(nodes), 'orders', 0)).at(-1)) === last,
    `${last} is served`,
  );
  for (const node of nodes) assert.deepEqual(labelsOn(node), labels, `node ${node.place.id}`);
}

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('a mistake and its correction', { concurrency: 2 }, () => {
  test('two volumes are mounted late, and the third replica sets aside what was written without them', async (t) => {
    const nodes = await startQuorum(t, 3, { 'min.insync.replicas': '2' });
    const [first, second, third] = nodes;
    await createTopic(first.place.port, 'orders', 1, { replicas: [[3, 2, 1]] });
    const old = await write(t, nodes, 'old', 3);
    await stop(nodes);
    for (const node of [first, second]) {
      renameSync(node.directory, copyOf(node));
      mkdirSync(node.directory);
    }
    await start([first, third]);
    await second.start();
    const unmounted = await write(t, nodes, 'unmounted', 3);
    await stop(nodes);
    for (const node of [first, second]) putBack(node);
    await start([first, second]);
    const remounted = await write(t, [first, second], 'remounted', 6);
    // With a later epoch than the quorum's, the third node would be elected, and the others would refuse it.
    const epochOf = ({ directory }: ClusterNode): number =>
      JSON.parse(readFileSync(join(directory, '__cluster_metadata-0/quorum-state'), 'utf8')).leaderEpoch;
    while (epochOf(first) <= epochOf(third)) {
      await stop([first, second]);
      await start([first, second]);
    }
    await third.start();
    await assertServed(nodes, [...old, ...remounted]);
    assert.deepEqual(labelsOn(third, /-stray\/\d+\.log$/), unmounted);
    const millrace = new InProcessCli(`127.0.0.1:${first.place.port}`);
    await eventually(async () => /committed records may be lost/.test(await millrace.run('status')), 'the alert');
  });

  test('a controller starts without its volume, and its broker refuses it but follows the real one', async (t) => {
    const { nodes } = await TestCluster.start(
      [
        { id: 1, roles: 'controller' },
        { id: 2, roles: 'broker' },
      ],
      t,
    );
    const [controller, broker] = nodes;
    await createTopic(broker.place.port, 'orders');
    const old = await write(t, [broker], 'old', 3);
    await stop([broker, controller]);
    renameSync(controller.directory, copyOf(controller));
    mkdirSync(controller.directory);
    // Each start raises the epoch, so that it ends up above the real controller's.
    for (let count = 0; count < 3; count++) {
      await controller.start();
      await controller.stop();
    }
    await controller.start();
    await assert.rejects(broker.start(), /has 1 topic \(only it has orders\).* The copy of node 1 has 0 topics/);
    await controller.stop();
    putBack(controller);
    await start(nodes);
    await assertServed([broker], [...old, ...(await write(t, [broker], 'remounted', 1))]);
  });

  for (const level of [1, 0]) {
    test(`a restored broker waits for the other replica, with eligible.leader.replicas.version=${level}`, async (t) => {
      const properties = { 'millrace.unclean.recovery.timeout.ms': '3600000' };
      const members = (['controller', 'broker', 'broker'] as const).map((roles, at) => ({
        id: at + 1,
        roles,
        properties,
      }));
      const { nodes } = await TestCluster.start(members, t, ['--feature', `eligible.leader.replicas.version=${level}`]);
      const brokers = nodes.slice(1);
      const [intact, restored] = brokers;
      await createTopic(intact.place.port, 'orders', 1, { replicas: [[2, 3]] });
      const old = await write(t, brokers, 'old', 3);
      await restored.stop();
      cpSync(restored.directory, copyOf(restored), { recursive: true });
      await restored.start();
      const recent = await write(t, brokers, 'recent', 3);
      await stop(brokers);
      putBack(restored);
      await restored.start();
      await eventually(() => /waits for the replica on broker 2/.test(restored.output()), 'the restored replica waits');
      await intact.start();
      await assertServed(brokers, [...old, ...recent]);
    });
  }
});
