/** The variables and files of apache/kafka, cp-kafka and bitnami/kafka. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { kafkaOptions } from '#cli/millrace/container/bitnami-files.ts';
import { initialUsers } from '#cli/millrace/container/bitnami-sasl.ts';
import type { Environment } from '#cli/millrace/container/container.ts';
import { containerProperties } from '#cli/millrace/container/container-properties.ts';
import { withIndirectVariables } from '#cli/millrace/container/variables.ts';
import { configOf } from '#engine/coordinator/settings.ts';
import { listenerMaterial } from '#engine/io/tls/listener-material.ts';
import { keysOfJavaOptions } from '#engine/metadata/config/java-options.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { parseJaas } from '#engine/security/sasl/jaas.ts';
import { containerRoot, serviceEnvironment } from '../../../../support/nodes/container-root.ts';
import { TestCertificates } from '../../../../support/nodes/test-certificates.ts';
import { composeFiles } from '../../../../support/samples/compose-files.ts';

function configure(variables: Environment, files: Readonly<Record<string, string>> = {}) {
  const lines: string[] = [];
  const warn = (line: string) => void lines.push(line);
  const environment = withIndirectVariables({ environment: { ...containerRoot(files), ...variables }, warn });
  const properties = parseProperties(containerProperties({ environment, warn }, ''));
  const get = (key: string) => properties.get(key)?.replace(environment.MILLRACE_CONTAINER_ROOT!, '');
  return { properties, environment, get, warnings: lines.join('\n') };
}

const bitnami = {
  KAFKA_CFG_NODE_ID: '0',
  KAFKA_CFG_PROCESS_ROLES: 'controller,broker',
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: '0@kafka:9093',
  KAFKA_CFG_LISTENERS: 'PLAINTEXT://:9092,CONTROLLER://:9093',
};
const mapped = (protocol: string) => ({
  ...bitnami,
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: `PLAINTEXT:${protocol},CONTROLLER:PLAINTEXT`,
});
const threeVoters = { KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: '0@a:9093,1@b:9093,2@c:9093' };

test('every public compose file is refused with a solution, or has valid properties with which groups work', async () => {
  assert.ok(composeFiles.length >= 30);
  const certificates = new TestCertificates();
  for (const file of composeFiles) {
    const configOfService = (host: string) => {
      const { properties, environment } = configure(serviceEnvironment(file, host, certificates));
      const target = {
        readFile: (path: string) => readFileSync(path, 'utf8'),
        listeners: ['BROKER'],
        mechanisms: ['PLAIN'],
      };
      return configOf(new Map([...keysOfJavaOptions(kafkaOptions(environment), target), ...properties]));
    };
    if (file.refusal !== undefined) {
      assert.throws(() => configOfService('kafka'), file.refusal, file.name);
      continue;
    }
    for (const config of Object.keys(file.services).map(configOfService)) {
      // One broker is enough for groups.
      assert.equal(config.originals.get('offsets.topic.replication.factor') ?? '1', '1', file.name);
      for (const { listener } of config.listeners.filter(({ securityProtocol }) => securityProtocol.endsWith('SSL'))) {
        const { key, trusted } = await listenerMaterial(resolveBroker(config, noDynamicConfigs), listener);
        assert.deepEqual([key !== null, trusted], [true, [certificates.authority.certificate]], file.name);
      }
    }
  }
});

test('a broker for ZooKeeper warns that it is alone, and is refused if it asks for replicas', () => {
  const zooKeeper = { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181', KAFKA_BROKER_ID: '-1' };
  const { warnings, properties } = configure(zooKeeper);
  assert.match(warnings, /a cluster of its own.*KAFKA_CONTROLLER_QUORUM_VOTERS=/);
  assert.equal(configOf(properties).nodeId, 1);
  for (const name of ['DEFAULT_REPLICATION_FACTOR', 'CFG_OFFSETS_TOPIC_REPLICATION_FACTOR', 'MIN_INSYNC_REPLICAS']) {
    assert.throws(() => configure({ ...zooKeeper, [`KAFKA_${name}`]: '2' }), /several replicas in .*remove ZooKeeper/);
  }
  assert.equal(configure({}).warnings, '');
});

test('no image sets a number of replicas that nobody gave, or warns of it', () => {
  const apache = Object.fromEntries(Object.entries(bitnami).map(([name, value]) => [name.replace('_CFG', ''), value]));
  for (const variables of [{}, apache, bitnami, { ...bitnami, ...threeVoters }]) {
    const { properties, warnings } = configure(variables);
    assert.doesNotMatch([...properties.keys()].join(), /replication\.factor|min\.isr/);
    assert.doesNotMatch(warnings, /replica|three brokers/);
  }
});

test('the defaults of older and newer releases of bitnami/kafka complete the quorum', () => {
  const { KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: _, ...withoutVoters } = bitnami;
  assert.deepEqual(configOf(configure(withoutVoters).properties).bootstrapServers, [{ host: 'localhost', port: 9093 }]);
  const old = configOf(
    configure({ KAFKA_ENABLE_KRAFT: 'yes', KAFKA_CFG_LISTENERS: bitnami.KAFKA_CFG_LISTENERS }).properties,
  );
  assert.deepEqual([old.isBroker, old.voters.map(({ port }) => port)], [true, [9093]]);
});

test('existing data keeps its directory, and new data goes into a mounted volume', () => {
  const [own, other] = ['/var/lib/kafka/data', '/bitnami/kafka/data'];
  const data = (...paths: string[]) => Object.fromEntries(paths.map((path) => [`${path}/meta.properties`, '']));
  const mounted = (path: string) => ({
    '/proc/self/mountinfo': `1 2 8:1 /v ${path} rw - ext4 /dev/a rw\n`,
    [`${path}/.keep`]: '',
  });
  const directoryWith = (files: Record<string, string>) => configure(bitnami, files).get('log.dirs');
  assert.equal(directoryWith({ '/bitnami/kafka/.keep': '' }), own);
  for (const path of [own, other, '/tmp/kraft-combined-logs', '/tmp/kafka-logs'])
    assert.equal(directoryWith(data(path)), path);
  for (const path of ['/bitnami', '/bitnami/kafka', other]) assert.equal(directoryWith(mounted(path)), other);
  assert.equal(directoryWith({ ...mounted('/bitnami'), ...data(own) }), own);
  assert.match(
    configure(bitnami, data(own, other)).warnings,
    /bitnami.* has data too, but .*\/var\/lib\/kafka\/data is used/,
  );
  assert.equal(configure({ ...bitnami, KAFKA_CFG_LOG_DIRS: '/given' }, data(other)).get('log.dirs'), '/given');
});

test('a missing secret stops only a node that needs it, and an explicit store stays', () => {
  const variables = { KAFKA_SSL_KEYSTORE_FILENAME: 'broker.jks', KAFKA_SSL_KEYSTORE_CREDENTIALS: 'creds' };
  assert.throws(
    () => configure({ ...mapped('SSL'), ...variables }),
    /KAFKA_SSL_KEYSTORE_FILENAME names the file .*broker.jks/,
  );
  assert.match(configure({ ...bitnami, ...variables }).warnings, /broker.jks, which does not exist/);
  const files = { '/etc/kafka/secrets/broker.jks': '', '/etc/kafka/secrets/creds': ' a\\b=c\n' };
  assert.equal(configure({ ...mapped('SSL'), ...variables }, files).get('ssl.keystore.password'), ' a\\b=c');
  const explicit = configure(
    { ...mapped('SSL'), ...variables, KAFKA_SSL_KEYSTORE_LOCATION: import.meta.filename },
    files,
  );
  assert.deepEqual(
    [explicit.get('ssl.keystore.location'), explicit.get('ssl.keystore.password')],
    [import.meta.filename, undefined],
  );
  assert.match(explicit.warnings, /KAFKA_SSL_KEYSTORE_FILENAME and its credentials are ignored/);
});

test("Bitnami's stores require client certificates by default, and are found under the path of their copies", () => {
  const folder = '/bitnami/kafka/config/certs';
  const files = {
    [`${folder}/kafka.keystore.jks`]: '',
    [`${folder}/kafka.truststore.jks`]: '',
    [`${folder}/own.jks`]: '',
  };
  assert.equal(configure(mapped('SSL'), files).get('ssl.client.auth'), 'required');
  const variables = {
    KAFKA_TLS_CLIENT_AUTH: 'none',
    KAFKA_TLS_PLAINTEXT_CLIENT_AUTH: 'requested',
    KAFKA_CFG_SSL_KEYSTORE_LOCATION: `/opt${folder}/own.jks`,
  };
  const keys = ['ssl.client.auth', 'listener.name.plaintext.ssl.client.auth', 'ssl.keystore.location'];
  assert.deepEqual(keys.map(configure({ ...mapped('SSL'), ...variables }, files).get), [
    'none',
    'requested',
    `${folder}/own.jks`,
  ]);
  assert.throws(() => configure({ ...mapped('SSL'), KAFKA_TLS_TYPE: 'PEM' }), /mount kafka.keystore.key and/);
});

test('no default password is adopted', () => {
  const sasl = mapped('SASL_PLAINTEXT');
  const users = { KAFKA_CLIENT_USERS: 'ann;bob', KAFKA_CLIENT_PASSWORDS: 'a"\\1,b' };
  const optionsOf = (variables: Environment) =>
    parseJaas(configure(variables).get('listener.name.plaintext.plain.sasl.jaas.config')!)[0].options;
  const [first, second] = [optionsOf({ ...sasl, ...users }), optionsOf({ ...sasl, ...users })];
  assert.deepEqual(
    [first.get('user_ann'), first.get('user_bob'), first.get('user_user')],
    ['a"\\1', 'b', first.get('password')],
  );
  assert.notEqual(first.get('password'), second.get('password'));
  assert.throws(
    () => configure({ ...sasl, ...users, ...threeVoters }),
    /set KAFKA_INTER_BROKER_PASSWORD on every node/,
  );
  assert.throws(
    () => configure({ ...sasl, ...users, KAFKA_CLIENT_PASSWORDS: 'a' }),
    /USERS has 2 entries, but .* has 1/,
  );
  const without = configure(sasl);
  assert.match(without.warnings, /no default password/);
  assert.deepEqual(initialUsers(without.properties, without.environment), []);
  const { properties, environment } = configure({
    ...sasl,
    ...users,
    KAFKA_CFG_SASL_ENABLED_MECHANISMS: 'PLAIN,SCRAM-SHA-512',
  });
  assert.deepEqual(
    initialUsers(properties, environment).map(({ name, mechanism }) => `${name} ${mechanism.name}`),
    ['ann SCRAM-SHA-512', 'bob SCRAM-SHA-512'],
  );
  assert.match(configure({ ...bitnami, ...users }).warnings, /no listener uses SASL, despite KAFKA_CLIENT_PASSWORDS/);
});

test("Bitnami's JAAS file replaces the generated login modules", () => {
  const variables = { ...mapped('SASL_PLAINTEXT'), KAFKA_CLIENT_PASSWORDS: 'a' };
  const { get, environment } = configure(variables, { '/bitnami/kafka/config/kafka_jaas.conf': '' });
  assert.match(kafkaOptions(environment), /-Djava.security.auth.login.config=".*kafka_jaas.conf"/);
  assert.equal(get('listener.name.plaintext.plain.sasl.jaas.config'), undefined);
  assert.equal(
    configure(mapped('SASL_PLAINTEXT'), { '/bitnami/kafka/config/kafka_jaas.conf': '' }).get('sasl.enabled.mechanisms'),
    'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
  );
});

test('variables may come from files and commands', () => {
  const { KAFKA_CFG_NODE_ID: _, ...withoutId } = bitnami;
  const file = join(containerRoot({ '/secret': 'a\r\n' }).MILLRACE_CONTAINER_ROOT, 'secret');
  const variables = { KAFKA_NODE_ID_COMMAND: 'echo kafka-0 | cut -d- -f2', KAFKA_CLIENT_PASSWORDS_FILE: file };
  const { environment, properties, warnings } = configure({ ...withoutId, ...variables, BROKER_ID_COMMAND: 'false' });
  assert.deepEqual(
    [configOf(properties).nodeId, configOf(properties).unknownKeys, environment.KAFKA_CLIENT_PASSWORDS],
    [0, [], 'a'],
  );
  assert.match(warnings, /BROKER_ID_COMMAND is not run/);
  assert.throws(
    () => configure({ KAFKA_NODE_ID_COMMAND: 'echo broken >&2; false' }),
    /KAFKA_NODE_ID_COMMAND failed: broken/,
  );
  assert.throws(
    () => configure({ KAFKA_CLIENT_USERS_FILE: '/absent' }),
    /KAFKA_CLIENT_USERS_FILE: \/absent cannot be read/,
  );
});

test('client certificates are never verified against the public CAs because a truststore is missing', () => {
  const named = { ...mapped('SSL'), KAFKA_SSL_TRUSTSTORE_FILENAME: 'trust.jks' };
  const ofListener = { ...named, KAFKA_LISTENER_NAME_PLAINTEXT_SSL_CLIENT_AUTH: 'required' };
  assert.throws(() => configure(ofListener), /KAFKA_SSL_TRUSTSTORE_FILENAME names the file/);
  const withOwn = { ...ofListener, KAFKA_LISTENER_NAME_PLAINTEXT_SSL_TRUSTSTORE_LOCATION: '/own.jks' };
  assert.match(configure(withOwn).warnings, /trust.jks, which does not exist/);
  const files = { '/bitnami/kafka/config/certs/kafka.keystore.jks': '' };
  for (const variable of ['KAFKA_TLS_CLIENT_AUTH', 'KAFKA_TLS_PLAINTEXT_CLIENT_AUTH']) {
    assert.throws(() => configure({ ...mapped('SSL'), [variable]: 'required' }, files), /mount kafka.truststore.jks/);
  }
});

test('a variable for client certificates that applies to no listener causes a warning', () => {
  const warningsOf = (protocol: string, variable: string) =>
    configure({ ...mapped(protocol), [variable]: 'required' }).warnings;
  assert.match(warningsOf('SASL_SSL', 'KAFKA_TLS_CLIENT_AUTH'), /KAFKA_TLS_CLIENT_AUTH has no effect/);
  assert.match(warningsOf('SSL', 'KAFKA_TLS_OUTER_CLIENT_AUTH'), /no TLS listener called OUTER/);
});

test('a node without roles warns about the controllers or the ZooKeeper that it does not join', () => {
  assert.match(configure(threeVoters).warnings, /controllers are ignored.*KAFKA_PROCESS_ROLES/);
  const zooKeeper = { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181', KAFKA_LISTENERS: bitnami.KAFKA_CFG_LISTENERS };
  assert.match(configure(zooKeeper).warnings, /a cluster of its own/);
  assert.throws(() => configure({ ...zooKeeper, KAFKA_DEFAULT_REPLICATION_FACTOR: '3' }), /several replicas/);
});

test('a mounted file without roles and listeners keeps its advertised address', () => {
  const line = 'advertised.listeners=PLAINTEXT://kafka:9092';
  const properties = parseProperties(containerProperties({ environment: containerRoot(), warn: () => {} }, line));
  assert.equal(properties.get('advertised.listeners'), 'PLAINTEXT://kafka:9092');
});

test('a directory or a volume that existing data keeps unused causes a warning', () => {
  const data = { '/var/lib/kafka/data/meta.properties': '' };
  assert.match(configure({ ...bitnami, KAFKA_LOGS_DIRS: '/named' }, data).warnings, /\/named is not used/);
  const volume = { '/proc/self/mountinfo': '1 2 8:1 /v /bitnami rw - ext4 /dev/a rw\n', '/bitnami/.keep': '' };
  assert.match(configure(bitnami, { ...data, ...volume }).warnings, /bitnami\/kafka\/data is not used/);
  assert.doesNotMatch(configure(bitnami, data).warnings, /not used/);
});

test('variables for a dynamic quorum are not ignored silently beside static voters', () => {
  const { warnings } = configure({ ...bitnami, KAFKA_INITIAL_CONTROLLERS: '0@kafka:9093:x', KAFKA_KRAFT_VERSION: '1' });
  assert.match(warnings, /KAFKA_INITIAL_CONTROLLERS is ignored.*KAFKA_KRAFT_VERSION is ignored/s);
  assert.doesNotMatch(configure({ ...bitnami, KAFKA_KRAFT_VERSION: '0' }).warnings, /KAFKA_KRAFT_VERSION/);
});

test('a JAAS file takes precedence over password variables, whichever variable names it', () => {
  const users = { ...mapped('SASL_PLAINTEXT'), KAFKA_CLIENT_USERS: 'alice', KAFKA_CLIENT_PASSWORDS: 'secret' };
  const { warnings } = configure({ ...users, JAVA_TOOL_OPTIONS: '-Djava.security.auth.login.config=/etc/jaas.conf' });
  assert.match(warnings, /the JAAS configuration takes precedence/);
});
