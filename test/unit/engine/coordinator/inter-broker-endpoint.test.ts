import assert from 'node:assert/strict';
import { test } from 'node:test';
import { interBrokerEndpoint } from '#engine/coordinator/inter-broker-endpoint.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';

const endpoint = (name: string, host: string) => ({ name, host, port: 9092, securityProtocol: 0 });
const internal = endpoint('INTERNAL', 'broker1');
const external = endpoint('PLAINTEXT', 'localhost');
const protocols = 'INTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT';

function configOf(changes: Readonly<Record<string, string>>): ReturnType<typeof parseBrokerConfig> {
  const all = { 'listener.security.protocol.map': protocols, ...changes };
  return parseBrokerConfig(new Map([...builtInProperties(), ...Object.entries(all)]));
}

test('a controller-only node does not guess the inter-broker listener', () => {
  const listeners = 'CONTROLLER://127.0.0.1:9093';
  const properties = { 'process.roles': 'controller', listeners, 'advertised.listeners': listeners };
  const untold = configOf(properties);
  assert.equal(interBrokerEndpoint(untold, [external, internal]), undefined);
  assert.equal(interBrokerEndpoint(untold, [internal]), internal, 'there is no other');
  const told = configOf({ ...properties, 'inter.broker.listener.name': 'INTERNAL' });
  assert.equal(interBrokerEndpoint(told, [external, internal]), internal);
});

test('a broker connects to others through its own inter-broker listener', () => {
  const listeners = 'INTERNAL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093';
  const config = configOf({
    listeners,
    'advertised.listeners': listeners,
    'inter.broker.listener.name': 'INTERNAL',
  });
  assert.equal(interBrokerEndpoint(config, [external, internal]), internal);
});
