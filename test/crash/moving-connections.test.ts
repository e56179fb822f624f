/** Repeatedly moves connections between real threads under load, which must be invisible to clients. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClientConnection } from '#client/connection.ts';
import { defaultSettings } from '#client/settings.ts';
import { coordinatorAffinityLimits } from '#engine/base/move-limits.ts';
import { canMoveConnections } from '#engine/coordinator/can-move-connections.ts';
import { TlsClient } from '#engine/io/net/tls-client.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { createTopic } from '../support/clients/calls.ts';
import { underOrderedLoad } from '../support/clients/loads.ts';
import { EmbeddedNode, resourcesInUse } from '../support/nodes/embedded-node.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { admin, jaas, ownAuthentication } from '../support/nodes/sasl-properties.ts';
import { TestCertificates } from '../support/nodes/test-certificates.ts';
import { until, waitTimeoutMs } from '../support/nodes/until.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import { scaled } from '../support/samples/seeds.ts';

const partitions = [0, 1, 2];
const shards = 3;
const protocols = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const;
const rounds = scaled(40);
/** Long enough for a client to re-authenticate at 85 % of the session lifetime, even on a busy machine. */
const sessionMs = 20_000;
const skip = canMoveConnections(parseBrokerConfig(builtInProperties())) ? false : 'this system has no native code';
const certificates = new TestCertificates();

async function startNode(t: TestContext) {
  const [controllerPort, ...ports] = await freePorts(1 + protocols.length);
  const listeners = protocols.map((protocol, index) => `${protocol}://127.0.0.1:${ports[index]}`);
  const users = jaas('PLAIN', { ...admin, user_admin: admin.password, user_alice: 'a' });
  const properties = {
    'num.io.threads': `${shards}`,
    'controller.quorum.voters': `1@127.0.0.1:${controllerPort}`,
    listeners: `${listeners},CONTROLLER://127.0.0.1:${controllerPort}`,
    'listener.security.protocol.map': `${protocols.map((each) => `${each}:${each}`)},CONTROLLER:PLAINTEXT`,
    ...certificates.properties(certificates.keyStore('node', ['127.0.0.1'])),
    'ssl.client.auth': 'required',
    'sasl.enabled.mechanisms': 'PLAIN',
    'connections.max.reauth.ms': `${sessionMs}`,
    'listener.name.sasl_plaintext.plain.sasl.jaas.config': users,
    'listener.name.sasl_ssl.plain.sasl.jaas.config': users,
  };
  const node = await EmbeddedNode.start(t, { properties });
  const open = (protocol: (typeof protocols)[number], maxVersion: 'TLSv1.2' | 'TLSv1.3' = 'TLSv1.3') => {
    const tls = async () => new TlsClient(certificates.material('client', [], { maxVersion }));
    const options = {
      ...defaultSettings,
      clientId: 'moving',
      requestTimeoutMs: waitTimeoutMs,
      maxResponseBytes: 2 ** 30,
    };
    const address = { host: '127.0.0.1', port: ports[protocols.indexOf(protocol)]! };
    return ClientConnection.open(address, { ...options, tls: protocol.endsWith('SSL') ? tls : undefined });
  };
  return { node, open, port: ports[0]! };
}

/** Moves all connections to one shard, and waits until it has `count` and the others have none. */
async function moveConnectionsTo(node: EmbeddedNode, to: number, count: number): Promise<void> {
  const deadline = performance.now() + waitTimeoutMs;
  for (;;) {
    const counts = (await node.stats()).map(({ connections }) => connections);
    if (counts.every((each, shard) => each === (shard === to ? count : 0))) return;
    assert.ok(performance.now() < deadline, `the shards have ${counts} connections, and ${to} should have ${count}`);
    for (const shard of counts.keys()) node.command(shard, { kind: 'moveConnections', to, ids: 'all' });
    await sleep(2);
  }
}

test('connections move between threads', { skip }, async (t) => {
  const { node, open, port } = await startNode(t);

  for (const [seed, protocol] of protocols.entries()) {
    await t.test(`under a pipelining producer and a consumer, over ${protocol}`, async () => {
      const random = new SeededRandom(seed + 1);
      await createTopic(port, protocol, partitions.length);
      await using producer = await open(protocol);
      await using consumer = await open(protocol, 'TLSv1.2');
      // The move is deferred until the connections have authenticated.
      for (let shard = 0; shard < shards; shard++) node.command(shard, { kind: 'moveConnections', to: 0, ids: 'all' });
      if (protocol.startsWith('SASL'))
        for (const each of [producer, consumer]) await each.authenticate(ownAuthentication('PLAIN'));
      const move = async (isStopping: () => boolean): Promise<void> => {
        for (let round = 0, to = 0; round < rounds && !isStopping(); round++) {
          to = (to + 1 + random.below(shards - 1)) % shards;
          await moveConnectionsTo(node, to, 2);
          await sleep(random.below(4));
        }
      };
      const load = { topic: protocol, partitions, producing: producer, consuming: consumer };
      await underOrderedLoad({ ...load, random: new SeededRandom(seed + 100) }, move);
      assert.deepEqual([producer.isClosed, consumer.isClosed], [false, false]);
    });
  }

  await t.test('a client re-authenticates on the new shard with its original mechanism and principal', async () => {
    await using client = await open('SASL_SSL');
    await client.authenticate(ownAuthentication('PLAIN'));
    await moveConnectionsTo(node, 0, 1);
    await moveConnectionsTo(node, 1, 1);
    await assert.rejects(
      client.authenticate(ownAuthentication('PLAIN', { username: 'alice', password: 'a' })),
      /from User.admin: User.alice/,
    );
    await using other = await open('SASL_SSL');
    await client.close();
    await other.authenticate(ownAuthentication('PLAIN'));
    await moveConnectionsTo(node, 0, 1);
    await moveConnectionsTo(node, 2, 1);
    await other.authenticate(ownAuthentication('PLAIN'));
    await moveConnectionsTo(node, 1, 1);
  });

  await t.test('moves leak no resources', async () => {
    await moveConnectionsTo(node, 0, 0);
    const before = resourcesInUse(await node.quietStats());
    const clients = await Promise.all(Array.from({ length: 20 }, () => open('SSL')));
    await Promise.all(clients.map((client) => client.call(apiKey.ApiVersions, 0, {})));
    for (const to of [0, 1, 2]) await moveConnectionsTo(node, to, clients.length);
    await Promise.all(clients.map((client) => client.call(apiKey.ApiVersions, 0, {})));
    await Promise.all(clients.map((client) => client.close()));
    await moveConnectionsTo(node, 0, 0);
    assert.deepEqual(resourcesInUse(await node.quietStats()), before);
    assert.deepEqual([node.deaths(), node.fatal], [0, []]);
  });
});

test('connections that send heartbeats of one group gather on one shard', { skip }, async (t) => {
  const { node, open } = await startNode(t);
  const clients = await Promise.all(Array.from({ length: 2 * shards }, () => open('SSL')));
  t.after(() => Promise.all(clients.map((client) => client.close())));
  const isFound = async (): Promise<boolean> =>
    (await clients[0].call(apiKey.FindCoordinator, 2, { key: 'g' })).errorCode === 0;
  await until(isFound, 'the group has a coordinator');
  const counts = async (): Promise<number[]> => (await node.stats()).map(({ connections }) => connections);
  assert.ok(!(await counts()).includes(clients.length));
  const heartbeat = { groupId: 'g', generationId: 1, memberId: 'unknown' };
  const isLoaded = async (): Promise<boolean> =>
    (await clients[0].call(apiKey.Heartbeat, 3, heartbeat)).errorCode === errorCode.UNKNOWN_MEMBER_ID;
  await until(isLoaded, 'the coordinator is loaded');
  for (let count = 0; count <= coordinatorAffinityLimits.firstThreshold; count++) {
    const responses = await Promise.all(clients.map((client) => client.call(apiKey.Heartbeat, 3, heartbeat)));
    assert.deepEqual(new Set(responses.map((each) => each.errorCode)), new Set([errorCode.UNKNOWN_MEMBER_ID]));
  }
  await until(async () => (await counts()).includes(clients.length), 'all connections are on one shard');
});
