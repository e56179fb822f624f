/** The first connections to an address lead to the wrong node, as with stale DNS. */
import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { test } from 'node:test';
import { brokerConnection } from '#client/broker-connection.ts';
import { type Client, connect } from '#client/client.ts';
import { connectSettings } from '#client/client-properties.ts';
import { KnownCluster } from '#client/cluster.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ApiVersionsRequest } from '#engine/protocol/generated/api-versions-request.js';
import type { NodeIdentity } from '#engine/protocol/identity-check.ts';
import { sourceOf } from '#features/mirror/connections.ts';
import { sourceSettings } from '#features/mirror/sync/source-connection.ts';
import { ScriptedBroker } from '../../support/clients/scripted-broker.ts';
import { until } from '../../support/nodes/until.ts';

/** Later connections lead to node 1 of cluster `ours`. ListGroups names the node that responds. */
async function staleAddress(...wrong: NodeIdentity[]): Promise<ScriptedBroker> {
  const peers = new Map<Socket, NodeIdentity>();
  const broker: ScriptedBroker = await ScriptedBroker.listen(({ key, message, socket }) => {
    if (!peers.has(socket)) peers.set(socket, wrong.shift() ?? { clusterId: 'ours', nodeId: 1 });
    const { clusterId, nodeId } = peers.get(socket)!;
    if (key === apiKey.Metadata) return { clusterId, brokers: [{ nodeId: 1, host: '127.0.0.1', port: broker.port }] };
    if (key === apiKey.ListGroups) return { groups: [{ groupId: `${clusterId} ${nodeId}` }] };
    const named = message as ApiVersionsRequest;
    const isMeant = named.nodeId === -1 || (named.nodeId === nodeId && named.clusterId === clusterId);
    return isMeant ? null : { errorCode: errorCode.REBOOTSTRAP_REQUIRED };
  });
  return broker;
}

const settingsWith = (check: string) =>
  connectSettings(new Map([['metadata.cluster.check.enable', check]]), () => null);

for (const [check, responder, checkCount] of [
  ['true', 'ours 1', 3],
  ['false', 'ours 2', 0],
] as const) {
  test(`with metadata.cluster.check.enable=${check}, requests for node 1 reach ${responder}`, async () => {
    await using broker = await staleAddress({ clusterId: 'ours', nodeId: 2 }, { clusterId: 'theirs', nodeId: 1 });
    await using client = await connect({ ...settingsWith(check), bootstrap: broker.bootstrap, retryBackoffMs: 1 });
    for (let round = 0; round < 2; round++) {
      const { groups } = await client.call(apiKey.ListGroups, {}, { node: 1, isRepeatable: false });
      assert.equal(groups[0].groupId, responder);
    }
    assert.equal(
      broker.requests.filter(({ message }) => 'nodeId' in message && message.nodeId === 1).length,
      checkCount,
    );
  });
}

async function responderOf(client: Client, node: number): Promise<string> {
  return (await client.call(apiKey.ListGroups, {}, { node, isRepeatable: false })).groups[0].groupId;
}

for (const [change, clusterId, nodeIds] of [
  ['changes the cluster ID', 'virtual', [1]],
  ['changes broker IDs', 'ours', [101]],
  ['has one port for all brokers', 'ours', [1, 2]],
] as const) {
  test(`a mirror needs no property behind a proxy that ${change}`, async () => {
    await using proxy: ScriptedBroker = await ScriptedBroker.listen(({ key, message }) => {
      if (key === apiKey.Metadata)
        return { clusterId, brokers: nodeIds.map((nodeId) => ({ nodeId, host: '127.0.0.1', port: proxy.port })) };
      if (key === apiKey.ListGroups) return { groups: [{ groupId: 'ours 1' }] };
      const named = message as ApiVersionsRequest;
      const isMeant = named.nodeId === -1 || (named.nodeId === 1 && named.clusterId === 'ours');
      return isMeant ? null : { errorCode: errorCode.REBOOTSTRAP_REQUIRED };
    });
    await using client = await connect(sourceSettings(proxy.bootstrap, {}));
    for (const node of [...nodeIds, ...nodeIds]) assert.equal(await responderOf(client, node), 'ours 1');
    const checks = proxy.requests.filter(({ message }) => 'nodeId' in message && message.nodeId !== -1);
    for (const ofConnection of Map.groupBy(checks, ({ socket }) => socket).values())
      assert.ok(ofConnection.length <= nodeIds.length, 'a connection is checked once for each node');
  });
}

test('without the property, a mirror leaves the wrong broker, and never uses one of another cluster', async () => {
  await using broker = await staleAddress({ clusterId: 'ours', nodeId: 2 }, { clusterId: 'theirs', nodeId: 1 });
  await using client = await connect({ ...sourceSettings(broker.bootstrap, {}), retryBackoffMs: 1 });
  const responders = new Set<string>();
  await until(async () => responders.add(await responderOf(client, 1)).has('ours 1'), 'the name is resolved again');
  assert.ok(!responders.has('theirs 1'));
});

test('a request for a connection that was just replaced counts as not sent', async () => {
  await using broker = await staleAddress();
  await using cluster = new KnownCluster({ bootstrap: broker.bootstrap });
  const known = await cluster.anyNode();
  known.connection.closeIfIdle();
  await assert.rejects(known.call(apiKey.ListGroups, {}), { reason: 'unreachable' });
});

test("a broker's own clients allow for a proxy on every listener but the inter-broker one", () => {
  const properties = new Map([
    ['process.roles', 'broker'],
    ['node.id', '1'],
    ['controller.quorum.voters', '2@127.0.0.1:9093'],
    ['controller.listener.names', 'CONTROLLER'],
    ['listeners', 'PLAINTEXT://127.0.0.1:9092,CLIENTS://127.0.0.1:9094'],
    ['listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT,CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT'],
  ]);
  const checkOn = (listener: string) =>
    brokerConnection({ properties, listener, address: '127.0.0.1:9092' }, 'test').identityCheck;
  assert.deepEqual(['PLAINTEXT', 'CLIENTS'].map(checkOn), ['strict', 'lenient']);
});

test('metadata.cluster.check.enable must be a boolean', () => {
  assert.throws(() => settingsWith('yes'), /true or false is expected/);
});

test('a mirror leaves the wrong cluster that its bootstrap address has led to', async () => {
  await using broker = await staleAddress({ clusterId: 'theirs', nodeId: 1 });
  await using cluster = new KnownCluster(sourceSettings(broker.bootstrap, {}));
  const source = sourceOf(cluster, 'ours');
  assert.equal((await source.readMetadata([])).clusterId, 'theirs');
  assert.equal((await source.readMetadata([])).clusterId, 'ours');
});
