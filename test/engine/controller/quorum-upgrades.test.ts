/** Feature upgrades that affect the quorum: from static to dynamic voters, and controller registration. */
import assert from 'node:assert/strict';
import { after, type TestContext, test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import type { DescribeClusterResponse } from '#engine/protocol/generated/describe-cluster-response.js';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, type ToolResult, tool } from '../../support/apache/apache-tools.ts';
import { tryCreateTopic } from '../../support/clients/calls.ts';
import { leaderOf } from '../../support/clients/quorum-calls.ts';
import { callOnce } from '../../support/clients/test-connection.ts';
import { ClusterNode, freeNodePorts, type Place, startAll } from '../../support/nodes/cluster.ts';
import { eventually } from '../../support/nodes/until.ts';

const tools = new ApacheTools();
after(() => tools.close());

function serversOf(places: readonly Place[]): string[] {
  return ['--bootstrap-server', places.map(({ port }) => `127.0.0.1:${port}`).join(',')];
}

function upgrade(places: readonly Place[], ...levels: string[]): Promise<ToolResult> {
  return tools.run(tool.features, [...serversOf(places), 'upgrade', ...levels]);
}

/** Retries, because voters may take up to a fetch timeout to report their supported versions to a new leader. */
async function upgradeQuorum(places: readonly Place[]): Promise<string> {
  return await eventually(async () => {
    const { code, stdout } = await upgrade(places, '--feature', 'kraft.version=1');
    return code === 0 && stdout;
  }, 'kraft.version 1');
}

async function kraftVersionAt({ port }: Place): Promise<number> {
  const request = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
  const { finalizedFeatures } = await callOnce<ApiVersionsResponse>(port, apiKey.ApiVersions, 3, request);
  return finalizedFeatures.find(({ name }) => name === 'kraft.version')?.maxVersionLevel ?? 0;
}

async function untilVersionOnAll(places: readonly Place[], version: number): Promise<void> {
  await eventually(async () => {
    const found = await Promise.all(places.map(kraftVersionAt));
    return found.every((each) => each === version) ? true : null;
  }, `kraft.version ${version} everywhere`);
}

async function registeredControllers({ controllerPort }: Place): Promise<number[]> {
  const response = await callOnce<DescribeClusterResponse>(controllerPort, apiKey.DescribeCluster, 1, {
    endpointType: 2,
  });
  return response.brokers.map(({ brokerId }) => brokerId).sort();
}

test('upgrading an older cluster registers its controllers, makes its quorum dynamic, and allows voter changes', async (t) => {
  if (!requireApacheKafka(t)) return;
  const places = await freeNodePorts(3);
  const nodes = places.map((place) => new ClusterNode(place, places));
  await startAll(t, nodes, ['--release-version', '3.6-IV2']);
  assert.deepEqual(await registeredControllers(places[0]!), [1], 'a controller knows of itself');
  const metadata = await upgrade(places, '--metadata', '4.3');
  assert.equal(metadata.code, 0, metadata.stdout + metadata.stderr);
  await eventually(
    async () => ((await registeredControllers(places[0]!)).join() === '1,2,3' ? true : null),
    'all controllers are registered',
  );

  assert.match(await upgradeQuorum(places), /kraft\.version was upgraded to 1/);
  await untilVersionOnAll(places, 1);
  const again = await upgrade(places, '--feature', 'kraft.version=1');
  assert.equal(again.code, 0, again.stdout + again.stderr);
  const down = await tools.run(tool.features, [...serversOf(places), 'downgrade', '--feature', 'kraft.version=0']);
  assert.match(down.stdout + down.stderr, /Can't downgrade the version of this feature\./);

  // After a restart, the log takes precedence over the configuration.
  for (const node of nodes) await node.running.stop();
  await Promise.all(nodes.map((node) => node.start()));
  await untilVersionOnAll(places, 1);
  await eventually(() => tryCreateTopic(places[0]!.port, 'after-the-start'), 'a topic');

  const { leaderId } = await leaderOf(places);
  const gone = nodes.find(({ place }) => place.id !== leaderId)!;
  const id = gone.directoryId;
  const key = ['--controller-id', String(gone.place.id), '--controller-directory-id', id];
  await tools.output(tool.metadataQuorum, [...serversOf(places), 'remove-controller', ...key]);
  await eventually(async () => ((await leaderOf(places)).ends.size === 2 ? true : null), 'two voters');
  const added = ['--command-config', gone.file, ...serversOf(places), 'add-controller'];
  await tools.output(tool.metadataQuorum, added);
  await eventually(async () => ((await leaderOf(places)).ends.size === 3 ? true : null), 'three voters');
});

/** The leader learns the voters' versions, writes the upgrade and is stopped. The others continue with the upgrade. */
async function mixed(t: TestContext, ours: number, leads: 'ours' | 'theirs'): Promise<void> {
  if (!requireApacheKafka(t)) return;
  const places = await freeNodePorts(3);
  // The intended leader gets the shorter election timeout.
  const electionMs = (isOurs: boolean): string => (isOurs === (leads === 'ours') ? '500' : '4000');
  const members = places.map((place, at) => {
    const isOurs = at < ours;
    const properties = { 'controller.quorum.election.timeout.ms': electionMs(isOurs) };
    return new ClusterNode(place, places, { of: isOurs ? 'millrace' : 'apache', properties });
  });
  await startAll(t, members);
  const restart = async (id: number, meanwhile: () => Promise<unknown>): Promise<void> => {
    await members[id - 1]!.stop();
    await eventually(async () => ((await leaderOf(places)).leaderId !== id ? true : null), 'another leader');
    await meanwhile();
    await members[id - 1]!.start();
  };
  let { leaderId } = await leaderOf(places);
  while (leaderId <= ours !== (leads === 'ours')) {
    await restart(leaderId, async () => undefined);
    ({ leaderId } = await leaderOf(places));
  }
  await upgradeQuorum(places);
  await untilVersionOnAll(places, 1);
  const others = places.filter(({ id }) => id !== leaderId);
  await restart(leaderId, () => eventually(() => tryCreateTopic(others[0]!.port, 'meanwhile'), 'a topic'));
  await untilVersionOnAll(places, 1);
  for (const { port } of places) await eventually(() => tryCreateTopic(port, `by-${port}`), 'a topic');
}

test('a Millrace leader upgrades a mixed quorum to dynamic voters', (t) => mixed(t, 2, 'ours'));

test('an Apache Kafka leader upgrades a mixed quorum to dynamic voters', (t) => mixed(t, 1, 'theirs'));
