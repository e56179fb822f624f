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

test('connections can move if native code is available, with and without TLS', () => {
  assert.equal(canMove('PLAINTEXT'), canDuplicateDescriptors);
  assert.equal(canMove('SSL'), canDuplicateDescriptors);
  assert.equal(
    canMove('SSL', { 'ssl.client.auth': 'required', 'ssl.truststore.location': 'a.pem' }),
    canDuplicateDescriptors,
  );
});

test('connections cannot move if a listener verifies client certificates against public CAs', () => {
  assert.equal(canMove('SSL', { 'ssl.client.auth': 'required' }), false);
  assert.equal(canMove('SSL', { 'listener.name.plaintext.ssl.client.auth': 'requested' }), false);
});
