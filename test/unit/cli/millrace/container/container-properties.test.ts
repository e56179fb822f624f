import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Environment } from '#cli/millrace/container/container.ts';
import { containerProperties } from '#cli/millrace/container/container-properties.ts';
import { clusterIdOf } from '#cli/millrace/container/storage.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { containerRoot } from '../../../../support/nodes/container-root.ts';

const root = containerRoot();
const read = (environment: Environment, mounted = ''): Map<string, string> =>
  parseProperties(containerProperties({ environment: { ...root, ...environment }, warn: () => {} }, mounted));
const pick = (properties: ReadonlyMap<string, string>, ...keys: string[]): (string | undefined)[] =>
  keys.map((key) => properties.get(key));

const roles = { KAFKA_PROCESS_ROLES: 'broker', KAFKA_NODE_ID: '2' };

test('a variable name maps to a key by replacing separators', () => {
  const properties = read({
    ...roles,
    KAFKA_LOG_DIRS: '/data',
    KAFKA_LISTENER_NAME_PLAIN___TEXT_SSL_KEY__X: 'y',
    KAFKA_HEAP_OPTS: '-Xmx1G',
    KAFKA_LOG4J_ROOT_LOGLEVEL: 'WARN',
    HOME: '/root',
  });
  assert.deepEqual(Object.fromEntries(properties), {
    'process.roles': 'broker',
    'node.id': '2',
    'log.dirs': '/data',
    'listener.name.plain-text.ssl.key_x': 'y',
    'millrace.http.allow.anonymous': 'true',
  });
});

test('variables override the mounted file, and the plain form overrides its alias', () => {
  const mounted = 'process.roles=broker\nnode.id=1\nnum.partitions=2\nlog.dirs=/mounted\n';
  const environment = { KAFKA_NUM_PARTITIONS: '3', KAFKA_CFG_NUM_PARTITIONS: '4', KAFKA_CFG_NODE_ID: '5' };
  const properties = read(environment, mounted);
  assert.deepEqual(pick(properties, 'num.partitions', 'node.id', 'log.dirs'), ['3', '5', '/mounted']);
});

test('listeners default to the advertised ports on all interfaces', () => {
  const advertised = 'A://kafka.example:9092,B://[::1]:9093,';
  const properties = read({ ...roles, KAFKA_ADVERTISED_LISTENERS: advertised });
  assert.deepEqual(pick(properties, 'listeners', 'advertised.listeners'), [
    'A://0.0.0.0:9092,B://0.0.0.0:9093',
    'A://kafka.example:9092,B://[::1]:9093',
  ]);
  const own = read({ ...roles, KAFKA_ADVERTISED_LISTENERS: advertised, KAFKA_LISTENERS: 'A://:1' });
  assert.equal(own.get('listeners'), 'A://:1');
  const controller = { KAFKA_PROCESS_ROLES: 'controller', KAFKA_ADVERTISED_LISTENERS: '' };
  assert.deepEqual(pick(read(controller), 'listeners', 'advertised.listeners'), [undefined, undefined]);
});

test('without roles the node is a single-node cluster, and ZooKeeper settings are ignored', () => {
  const nothing = parseBrokerConfig(read({}));
  assert.deepEqual(
    nothing.advertisedBrokerListeners.map(({ host, port }) => `${host}:${port}`),
    ['localhost:9092'],
  );
  assert.deepEqual(nothing.logDirs, [`${root.MILLRACE_CONTAINER_ROOT}/var/lib/kafka/data`]);
  const old = parseBrokerConfig(
    read({
      KAFKA_BROKER_ID: '4',
      KAFKA_ZOOKEEPER_CONNECT: 'localhost:2181',
      KAFKA_LISTENERS: 'PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092',
      KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:32768,BROKER://172.17.0.2:9092',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
      KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
    }),
  );
  assert.ok(old.isBroker && old.isController);
  assert.equal(old.nodeId, 4);
  assert.equal(old.interBrokerListenerName, 'BROKER');
});

test('the cluster ID comes from the first variable that is set', () => {
  const warnings: string[] = [];
  const idOf = (environment: Environment, stored?: string) =>
    clusterIdOf({ environment, warn: (text) => warnings.push(text) }, stored);
  assert.equal(idOf({ CLUSTER_ID: 'a', KAFKA_KRAFT_CLUSTER_ID: 'b' }, 'stored'), 'a');
  assert.equal(idOf({ CLUSTER_ID: '', KAFKA_KRAFT_CLUSTER_ID: 'b' }), 'b');
  assert.equal(idOf({ KAFKA_CLUSTER_ID: 'c', KAFKA_CFG_NODE_ID: '0' }), 'c');
  assert.equal(idOf({}), undefined);
  assert.deepEqual(warnings, []);
  assert.equal(idOf({ KAFKA_CLUSTER_ID: 'c' }), undefined);
  assert.equal(idOf({ KAFKA_CLUSTER_ID: 'c', KAFKA_CFG_NODE_ID: '0' }, 'stored'), 'stored');
  assert.match(warnings.join(), /set CLUSTER_ID.*belongs to cluster stored/);
});

test('the HTTP gateway listens on all interfaces, unless the user restricts it', () => {
  const places = (environment: Environment, mounted = '') =>
    parseBrokerConfig(read(environment, mounted)).gatewayListeners.map(({ host, port }) => `${host}:${port}`);
  assert.deepEqual(places({}), ['0.0.0.0:8081']);
  assert.deepEqual(places({ KAFKA_MILLRACE_HTTP_LISTENERS: 'http://127.0.0.1:1' }), ['127.0.0.1:1']);
  assert.deepEqual(places({ KAFKA_MILLRACE_HTTP_ALLOW_ANONYMOUS: 'false' }), ['127.0.0.1:8081']);
  assert.deepEqual(places({}, 'millrace.http.allow.anonymous=false'), ['127.0.0.1:8081']);
});

test("a container's gateway is no weaker than the listeners on its address", () => {
  const hostsWith = (inner: string, outer: string, mechanisms = 'PLAIN,SCRAM-SHA-512'): string => {
    const [[innerProtocol, innerHost], [outerProtocol, outerHost]] = [inner.split('@'), outer.split('@')];
    const properties = read({
      KAFKA_LISTENERS: `INNER://${innerHost}:9092,OUTER://${outerHost}:9094`,
      KAFKA_ADVERTISED_LISTENERS: 'INNER://127.0.0.1:9092',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `INNER:${innerProtocol},OUTER:${outerProtocol}`,
      KAFKA_INTER_BROKER_LISTENER_NAME: 'INNER',
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN',
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
      KAFKA_LISTENER_NAME_OUTER_SASL_ENABLED_MECHANISMS: mechanisms,
    });
    return parseBrokerConfig(properties)
      .gatewayListeners.map(({ host }) => host)
      .join();
  };
  assert.equal(hostsWith('PLAINTEXT@127.0.0.1', 'SSL@'), '127.0.0.1');
  assert.equal(hostsWith('PLAINTEXT@10.0.0.1', 'SSL@192.0.2.1'), '127.0.0.1,10.0.0.1');
  assert.equal(hostsWith('PLAINTEXT@10.0.0.1', 'PLAINTEXT@[::]'), '0.0.0.0');
  assert.equal(hostsWith('PLAINTEXT@', 'SSL@'), '0.0.0.0');
  assert.equal(hostsWith('PLAINTEXT@', 'SASL_SSL@'), '127.0.0.1');
  assert.equal(hostsWith('SASL_PLAINTEXT@', 'SASL_SSL@'), '127.0.0.1');
  assert.equal(hostsWith('PLAINTEXT@', 'SASL_PLAINTEXT@', 'SCRAM-SHA-512'), '127.0.0.1');
  assert.equal(hostsWith('PLAINTEXT@', 'SASL_PLAINTEXT@10.0.0.1'), '127.0.0.1,10.0.0.1');
  assert.equal(hostsWith('SASL_PLAINTEXT@', 'SASL_PLAINTEXT@'), '0.0.0.0');
});

test('the Compose example configures a broker for both the host and other containers', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../../../docs/getting-started/containers.md'), 'utf8');
  const [, example] = /```yaml compose\n([\s\S]*?)```/.exec(page)!;
  const environment = Object.fromEntries(
    [...example!.matchAll(/^ +(KAFKA_\w+): (.*)$/gm)].map(([, name, value]) => [name, value]),
  );
  const config = parseBrokerConfig(read(environment));
  const addresses = config.advertisedBrokerListeners.map(({ host, port }) => `${host}:${port}`);
  assert.deepEqual(addresses, ['localhost:9092', 'broker:19092']);
  assert.deepEqual(
    config.gatewayListeners.map(({ host }) => host),
    ['0.0.0.0'],
  );
  assert.equal(config.metricsListener?.host, '0.0.0.0');
});
