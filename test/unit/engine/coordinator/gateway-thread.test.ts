import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listenersForCallers } from '#engine/coordinator/gateway-thread.ts';
import { listenerMaterial } from '#engine/io/tls/listener-material.ts';
import { serveMaterials } from '#engine/io/tls/material-link.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { connectCaller } from '#features/gateway/caller-connections.ts';
import { gatewayConnections } from '#workers/gateway-connections.ts';
import { TestCertificates } from '../../../support/nodes/test-certificates.ts';

/** The listeners are FIRST and SECOND, with these protocols. */
function propertiesOf(protocols: readonly [string, string], more: Readonly<Record<string, string>> = {}) {
  return new Map(
    Object.entries({
      'process.roles': 'broker,controller',
      'node.id': '1',
      'controller.quorum.voters': '1@127.0.0.1:3',
      'controller.listener.names': 'CONTROLLER',
      listeners: 'FIRST://127.0.0.1:1,SECOND://127.0.0.1:2,CONTROLLER://127.0.0.1:3',
      'listener.security.protocol.map': `FIRST:${protocols[0]},SECOND:${protocols[1]},CONTROLLER:PLAINTEXT`,
      'inter.broker.listener.name': 'FIRST',
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
      ...more,
    }),
  );
}

function chosen(...settings: Parameters<typeof propertiesOf>): string[] {
  const listeners = listenersForCallers(parseBrokerConfig(propertiesOf(...settings)));
  return listeners.map(({ listener, mechanisms }) => [listener, ...mechanisms].join(' '));
}

test('the gateway uses all SASL listeners, but PLAIN on the inter-broker listener only if it is listed first', () => {
  const both = ['SASL_PLAINTEXT', 'SASL_SSL'] as const;
  assert.deepEqual(chosen(both), ['FIRST PLAIN OAUTHBEARER', 'SECOND PLAIN OAUTHBEARER']);
  assert.deepEqual(chosen(both, { 'inter.broker.listener.name': 'SECOND' }), [
    'FIRST PLAIN OAUTHBEARER',
    'SECOND OAUTHBEARER',
  ]);
});

test('the gateway never uses an mTLS listener, nor an unauthenticated listener if a SASL listener exists', () => {
  assert.deepEqual(chosen(['SSL', 'SSL'], { 'listener.name.first.ssl.client.auth': 'required' }), ['SECOND']);
  assert.deepEqual(chosen(['SSL', 'SSL'], { 'ssl.client.auth': 'required' }), []);
  assert.deepEqual(chosen(['PLAINTEXT', 'SASL_SSL'], { 'listener.name.second.ssl.client.auth': 'required' }), []);
});

test("gateway callers never use the node's certificate, and get a 403 if all listeners require mTLS", async () => {
  const certificates = new TestCertificates();
  const peer = { listener: 'FIRST', address: '127.0.0.1:1' };
  const task = {
    properties: propertiesOf(['SSL', 'SSL'], { 'ssl.keystore.location': certificates.keyStore('node', ['127.0.0.1']) }),
    ofBrokers: peer,
    incarnationId: '',
    listeners: [],
    hosts: { allowed: [], isOpen: true },
    version: '',
    threads: [],
    schemaIds: new SharedArrayBuffer(0),
  };
  const material = await listenerMaterial(resolveBroker(parseBrokerConfig(task.properties), noDynamicConfigs), 'FIRST');
  const materials = new Map([['FIRST', { ...material, asClient: material }]]);
  using _served = serveMaterials(task.properties, materials);
  const { cluster, callers } = gatewayConnections({ ...task, ofCallers: [{ ...peer, mechanisms: [] }] });
  assert.notEqual((await cluster.tls!()).key, null);
  assert.equal((await callers.tls!()).key, null);
  assert.equal((await callers.tls!()).asClient, undefined);
  materials.set('FIRST', { ...material, asClient: { ...material, trusted: ['renewed'] } });
  for (const { tls } of [cluster, callers]) assert.deepEqual((await tls!()).trusted, ['renewed']);
  const refusing = gatewayConnections({ ...task, ofCallers: [] }).callers;
  const error = { status: 403, message: /require client certificates/ };
  await assert.rejects(connectCaller(refusing, { authorization: null, address: '127.0.0.1' }), error);
});
