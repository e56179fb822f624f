import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { builtInNode } from '#engine/metadata/config/built-in-node.ts';
import { withChosenPorts } from '#engine/metadata/config/chosen-ports.ts';

const chosen = new Map([
  ['PLAINTEXT', 4001],
  ['CONTROLLER', 4002],
]);

function configWith(pairs: Readonly<Record<string, string>>): ReturnType<typeof parseBrokerConfig> {
  return withChosenPorts(parseBrokerConfig(builtInNode(new Map(Object.entries(pairs)))), chosen);
}

const portsOf = (endpoints: readonly { readonly port: number }[]): number[] => endpoints.map(({ port }) => port);

test('chosen ports appear in all addresses that had port 0, and nowhere else', () => {
  const config = configWith({ listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0' });
  assert.deepEqual(portsOf(config.listeners), [4001, 4002]);
  assert.deepEqual(portsOf([...config.brokerListeners, ...config.advertisedBrokerListeners]), [4001, 4001]);
  assert.deepEqual(portsOf([...config.controllerListeners, ...config.advertisedControllerListeners]), [4002, 4002]);
  assert.deepEqual(config.bootstrapServers, [{ host: '127.0.0.1', port: 4002 }]);

  const forwarded = configWith({
    listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:9193',
    'advertised.listeners': 'PLAINTEXT://kafka.example:19092',
  });
  assert.deepEqual(portsOf(forwarded.advertisedBrokerListeners), [19092], 'a port forward stays');
  assert.deepEqual(portsOf(forwarded.listeners), [4001, 9193]);
});

test("an advertised port of 0 is replaced by the listener's port, even if the listener has a fixed port", () => {
  const config = configWith({
    listeners: 'PLAINTEXT://127.0.0.1:9192,CONTROLLER://127.0.0.1:0',
    'advertised.listeners': 'PLAINTEXT://kafka.example:0',
  });
  assert.deepEqual(portsOf(config.advertisedBrokerListeners), [9192]);
});

test("this node's voter entry gets its controller port, and other voters keep their ports", () => {
  const config = configWith({
    listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
    'controller.quorum.voters': '1@127.0.0.1:0,2@b.example:9093',
  });
  assert.deepEqual(portsOf(config.voters), [4002, 9093]);
});

test('a node without a config file advertises its command-line listeners on the local host', () => {
  const config = configWith({ listeners: 'PLAINTEXT://:9192,CONTROLLER://0.0.0.0:9193' });
  assert.deepEqual(
    config.advertisedBrokerListeners.map(({ host, port }) => `${host}:${port}`),
    ['127.0.0.1:9192'],
  );
  assert.deepEqual(config.bootstrapServers, [{ host: '127.0.0.1', port: 9193 }]);
});
