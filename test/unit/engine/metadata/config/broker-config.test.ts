import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  brokerConfigWarnings,
  builtInProperties,
  parseBrokerConfig,
  shardCount,
  withMachineName,
} from '#engine/metadata/config/broker-config.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { goldenFiles, readGolden } from '../../../../golden/config/apache-config.ts';

const plain: Readonly<Record<string, string>> = {
  'node.id': '1',
  'process.roles': 'broker,controller',
  'controller.listener.names': 'CONTROLLER',
  listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  'controller.quorum.voters': '1@h:9093',
};

function withPairs(pairs: string): Map<string, string> {
  const properties = new Map(Object.entries(plain));
  for (const pair of pairs === '' ? [] : pairs.split(' ; ')) {
    const at = pair.indexOf('=');
    const key = pair.slice(0, at).trim();
    if (pair.endsWith('<unset>')) properties.delete(key);
    else properties.set(key, pair.slice(at + 1));
  }
  return properties;
}

function outcome(pairs: string): string {
  try {
    parseBrokerConfig(withPairs(pairs));
    return 'OK';
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
}

const golden = readGolden(goldenFiles.offline).filter((line) => Array.isArray(line)) as [string, string][];

test('configurations are accepted and rejected as in Apache Kafka, with the same error messages', async (t) => {
  assert.ok(golden.length > 140);
  for (const [command, theirs] of golden) {
    const pairs = command.slice('server|'.length);
    await t.test(pairs, () => assert.equal(outcome(pairs), theirs));
  }
});

test('configs that Apache Kafka rejects only by accident get a clear error', () => {
  assert.match(outcome('listeners=PLAINTEXT://:99999,CONTROLLER://:9093'), /port is out of range/);
  assert.match(outcome('listener.security.protocol.map=PLAINTEXT'), /not a NAME:PROTOCOL pair/);
  assert.match(outcome('max.connections.per.ip.overrides=h'), /not a host:count pair/);
  assert.match(outcome('max.connections.per.ip.overrides=h:x'), /not a host:count pair/);
  assert.equal(outcome('log.cleaner.threads=0'), 'OK');
});

test('a start without a configuration file has no warnings', () => {
  assert.deepEqual(brokerConfigWarnings(parseBrokerConfig(builtInProperties())), []);
});

test('the config files in this repository cause no warnings about their keys', () => {
  const directory = join(import.meta.dirname, '../../../../../config');
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /(broker|controller|server)\.properties$/.test(name),
  );
  assert.ok(files.includes('server.properties') && files.includes('kraft/server.properties'));
  for (const file of files) {
    const properties = parseProperties(readFileSync(join(directory, file), 'utf8'));
    assert.deepEqual(brokerConfigWarnings(parseBrokerConfig(properties)), [], file);
  }
});

test('a ZooKeeper-mode config is recognized, and the error explains how to migrate', () => {
  const file = new Map([
    ['broker.id', '0'],
    ['log.dirs', '/data'],
    ['zookeeper.connect', 'localhost:2181'],
  ]);
  assert.throws(() => parseBrokerConfig(file), /ZooKeeper mode .* migrate the cluster to KRaft/);
});

test('a misspelled key is reported with the closest valid key', () => {
  const warningsOf = (pairs: string) => brokerConfigWarnings(parseBrokerConfig(withPairs(pairs))).join('\n');
  assert.match(warningsOf('advertised.Listeners=x'), /advertised\.Listeners \(did you mean advertised\.listeners\?\)/);
  assert.match(warningsOf('log.dris=/x'), /log\.dris \(did you mean log\.dirs\?\)/);
  assert.match(warningsOf('log.retention.huors=1'), /did you mean log\.retention\.hours\?/);
  assert.doesNotMatch(warningsOf('my.own.key=1'), /did you mean/);
});

test('a SASL_SSL listener that ignores the unprefixed ssl.client.auth is reported', () => {
  const listeners =
    'listeners=NODES://a:1,CLIENTS://a:2,CHOSEN://a:3,CONTROLLER://a:4 ; advertised.listeners=NODES://a:1 ; ' +
    'listener.security.protocol.map=NODES:SSL,CLIENTS:SASL_SSL,CHOSEN:SASL_SSL,UNUSED:SASL_SSL,CONTROLLER:SSL ; ' +
    'inter.broker.listener.name=NODES ; listener.name.chosen.ssl.client.auth=none';
  const advised = (asked: string) =>
    brokerConfigWarnings(parseBrokerConfig(withPairs(`${listeners} ; ssl.client.auth=${asked}`))).flatMap(
      (warning) => /need no certificate: set (.*)/.exec(warning)?.[1] ?? [],
    );
  assert.deepEqual(advised('required'), ['listener.name.clients.ssl.client.auth']);
  assert.deepEqual(advised('none'), []);
});

test('an unresolved variable is rejected, but kept literally if its provider is not configured', () => {
  const providers = 'config.providers=env,file ; config.providers.env.class=org.example.Env';
  assert.match(outcome(`${providers} ; log.dirs=/a,\${env:DATA}`), /^log\.dirs needs env /);
  assert.match(outcome(`${providers} ; node.id=\${file:/etc/node:id}`), /^node\.id needs file /);
  assert.equal(outcome(`${providers} ; log.dirs=/a`), 'OK');
  assert.equal(outcome(`${providers} ; log.dirs=\${vault:a}`), 'OK');
  assert.equal(outcome(`log.dirs=\${env:DATA}`), 'OK');
});

test('the built-in node is a combined broker and controller that listens only locally', () => {
  const config = parseBrokerConfig(builtInProperties());
  assert.equal(config.nodeId, 1);
  assert.ok(config.isBroker && config.isController);
  assert.deepEqual(config.brokerListeners, [
    { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '127.0.0.1', port: 9092 },
  ]);
  assert.deepEqual(config.controllerListeners, [
    { listener: 'CONTROLLER', securityProtocol: 'PLAINTEXT', host: '127.0.0.1', port: 9093 },
  ]);
  assert.deepEqual(config.logDirs, ['./data']);
  assert.equal(config.metadataLogDir, './data');
  assert.deepEqual(config.bootstrapServers, [{ host: '127.0.0.1', port: 9093 }]);
  assert.deepEqual(config.unknownKeys, []);
});

test('the shard limit is millrace.shards.max, else num.io.threads up to the core count, else cores minus one', () => {
  const unset = parseBrokerConfig(withPairs(''));
  assert.deepEqual(
    [1, 2, 4, 5, 16].map((cores) => shardCount(unset, cores)),
    [1, 1, 3, 4, 15],
  );
  const counts = (pairs: string) => [1, 2, 16].map((cores) => shardCount(parseBrokerConfig(withPairs(pairs)), cores));
  assert.deepEqual(counts('num.io.threads=3'), [1, 2, 3]);
  assert.deepEqual(counts('num.io.threads=8 ; millrace.shards.max=4'), [4, 4, 4]);
  assert.deepEqual(counts('millrace.shards.max=4'), [1, 1, 4]);
});

test("millrace.cores overrides the host's core count, and low memory reduces the shard count", () => {
  const count = (pairs: string, memoryMb: number) =>
    shardCount(parseBrokerConfig(withPairs(pairs)), 2, memoryMb * 2 ** 20);
  assert.deepEqual(
    [64, 639, 640, 1023, 1024, 2048, 65_536].map((memoryMb) => count('millrace.cores=64', memoryMb)),
    [1, 1, 2, 3, 4, 9, 63],
  );
  assert.deepEqual(
    [1024, 65_536].map((memoryMb) => count('millrace.cores=64 ; num.io.threads=8', memoryMb)),
    [4, 8],
  );
  assert.equal(count('num.io.threads=8 ; millrace.shards.max=8', 512), 8);
  assert.deepEqual(
    [256, 512, 1024, 65_536].map((memoryMb) => count('millrace.cores=8 ; millrace.shards.min=6', memoryMb)),
    [2, 4, 6, 7],
  );
});

test('log.dirs overrides log.dir, and the metadata log defaults to the first directory', () => {
  const config = parseBrokerConfig(withPairs('log.dir=/x ; log.dirs=/a, /b'));
  assert.deepEqual(config.logDirs, ['/a', '/b']);
  assert.equal(config.metadataLogDir, '/a');
  assert.deepEqual(parseBrokerConfig(withPairs('log.dir=/x')).logDirs, ['/x']);
  assert.equal(parseBrokerConfig(withPairs('metadata.log.dir=/m')).metadataLogDir, '/m');
});

test('advertised.listeners overrides listeners, and controller listeners need not be advertised', () => {
  const config = parseBrokerConfig(
    withPairs(
      'listeners=PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093 ; advertised.listeners=PLAINTEXT://h:19092',
    ),
  );
  assert.deepEqual(
    config.advertisedBrokerListeners.map((one) => `${one.host}:${one.port}`),
    ['h:19092'],
  );
  assert.deepEqual(
    config.advertisedControllerListeners.map((one) => one.port),
    [9093],
  );
});

test("an advertised listener without a host uses this machine's name", () => {
  const hosts = (listeners: string, advertised: string) => {
    const properties = withPairs(
      `listeners=${listeners}${advertised === '' ? '' : ` ; advertised.listeners=${advertised}`}`,
    );
    const config = withMachineName(parseBrokerConfig(properties), 'host1');
    return [...config.advertisedBrokerListeners, ...config.advertisedControllerListeners].map(({ host }) => host);
  };
  assert.deepEqual(hosts('PLAINTEXT://:9092,CONTROLLER://:9093', ''), ['host1', 'host1']);
  assert.deepEqual(hosts('PLAINTEXT://h:9092,CONTROLLER://c:9093', ''), ['h', 'c']);
  assert.deepEqual(hosts('PLAINTEXT://:9092,CONTROLLER://0.0.0.0:9093', 'PLAINTEXT://h:9092'), ['h', 'host1']);
  assert.deepEqual(hosts('PLAINTEXT://:9092,CONTROLLER://:9093', 'PLAINTEXT://h:1,CONTROLLER://c:2'), ['h', 'c']);
});

test('IPv6 hosts are written in brackets', () => {
  const config = parseBrokerConfig(
    withPairs('listeners=PLAINTEXT://[::1]:9092,CONTROLLER://:9093 ; controller.quorum.voters=1@[::1]:9093'),
  );
  assert.equal(config.brokerListeners[0].host, '::1');
  assert.deepEqual(config.voters, [{ nodeId: 1, host: '::1', port: 9093 }]);
});

test('unknown keys and keys without effect get separate warnings, and plugin keys get none', () => {
  const config = parseBrokerConfig(
    withPairs(
      'no.such.key=1 ; num.network.threads=3 ; listener.name.plaintext.nothing=1 ; rsm.config.x=1 ; listener.name.plaintext.max.connections=5',
    ),
  );
  assert.deepEqual(config.unknownKeys, ['listener.name.plaintext.nothing', 'no.such.key']);
  assert.deepEqual(config.inertKeys, ['listener.name.plaintext.max.connections', 'num.network.threads']);
  const warnings = brokerConfigWarnings(config);
  assert.equal(warnings.length, 2);
  assert.match(warnings[0], /no\.such\.key/);
  assert.match(warnings[1], /num\.network\.threads/);
});

test('overrides of max.connections.per.ip are parsed', () => {
  const config = parseBrokerConfig(withPairs('max.connections.per.ip.overrides=127.0.0.1:5, h:7'));
  assert.deepEqual(
    [...config.maxConnectionsPerIpOverrides],
    [
      ['127.0.0.1', 5],
      ['h', 7],
    ],
  );
});
