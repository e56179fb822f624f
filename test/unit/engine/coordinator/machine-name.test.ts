import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { test } from 'node:test';
import { isThisMachine, withAdvertisedHosts, withResolvedOverrides } from '#engine/coordinator/machine-name.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';

function withListeners(listeners: string): ReturnType<typeof parseBrokerConfig> {
  const properties = new Map([...builtInProperties(), ['listeners', listeners]]);
  properties.delete('advertised.listeners');
  return parseBrokerConfig(properties);
}

test('a machine always has a name to advertise, whatever the resolver returns', async () => {
  const given = withListeners('PLAINTEXT://:9092,CONTROLLER://:9093');
  const { advertisedBrokerListeners, advertisedControllerListeners } = await withAdvertisedHosts(given);
  for (const { host } of [...advertisedBrokerListeners, ...advertisedControllerListeners]) assert.notEqual(host, '');
  const complete = withListeners('PLAINTEXT://a:9092,CONTROLLER://b:9093');
  assert.equal(await withAdvertisedHosts(complete), complete);
});

test('a node recognizes itself by address or name, not by port', () => {
  const config = withListeners('PLAINTEXT://:9092,CONTROLLER://host2:9093');
  for (const host of ['localhost', '127.0.0.1', 'host2', hostname()]) assert.ok(isThisMachine(host, config), host);
  for (const host of ['host1', '127.0.0.2', 'controllers.example']) assert.ok(!isThisMachine(host, config), host);
});

test('hosts with connection limit overrides are resolved to addresses or rejected', async () => {
  const given = (overrides: string) =>
    parseBrokerConfig(new Map([...builtInProperties(), ['max.connections.per.ip.overrides', overrides]]));
  const { maxConnectionsPerIpOverrides } = await withResolvedOverrides(given('10.0.0.1:7,localhost:5'));
  assert.deepEqual([...maxConnectionsPerIpOverrides].sort(), [
    ['10.0.0.1', 7],
    ['127.0.0.1', 5],
    ['localhost', 5],
  ]);
  await assert.rejects(
    withResolvedOverrides(given('nowhere.invalid:5')),
    /a host that cannot be resolved: nowhere\.invalid/,
  );
});
