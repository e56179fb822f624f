import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canMoveConnections } from '#engine/coordinator/can-move-connections.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { canDuplicateDescriptors } from '#native/descriptors.ts';

function canMove(protocol: string, more: Readonly<Record<string, string>> = {}): boolean {
  const map = { 'listener.security.protocol.map': `PLAINTEXT:${protocol},CONTROLLER:PLAINTEXT` };
  const own = Object.entries({ ...map, 'inter.broker.listener.name': 'PLAINTEXT', ...more });
  return canMoveConnections(parseBrokerConfig(new Map([...builtInProperties(), ...own])));
}

test('connections can move where there is native code, with and without TLS', () => {
  assert.equal(canMove('PLAINTEXT'), canDuplicateDescriptors);
  assert.equal(canMove('SSL'), canDuplicateDescriptors);
  assert.equal(
    canMove('SSL', { 'ssl.client.auth': 'required', 'ssl.truststore.location': 'a.pem' }),
    canDuplicateDescriptors,
  );
});

test('they cannot if a listener checks certificates of clients against the public authorities', () => {
  assert.equal(canMove('SSL', { 'ssl.client.auth': 'required' }), false);
  assert.equal(canMove('SSL', { 'listener.name.plaintext.ssl.client.auth': 'requested' }), false);
});
