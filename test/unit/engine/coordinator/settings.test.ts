import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readSettings } from '#engine/coordinator/settings.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { listenerValues } from '#engine/security/protocols.ts';
import { parseJaas } from '#engine/security/sasl/jaas.ts';
import { plainUsers } from '#engine/security/sasl/plain.ts';
import { readSource } from '#tools/source-files.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const read = (line: string): ReturnType<typeof readSettings> => readSettings(line.split(' ').filter(Boolean));
const addresses = (endpoints: readonly { readonly host: string; readonly port: number }[]): string[] =>
  endpoints.map(({ host, port }) => `${host}:${port}`);

test('arguments may come in any order, with or without "start"', (t) => {
  const file = join(tempDirFor(t), 'server.properties');
  writeFileSync(
    file,
    `process.roles=broker,controller
node.id=7
listeners=CONTROLLER://:9093,CLIENTS://:9092
advertised.listeners=CLIENTS://localhost:9092
controller.listener.names=CONTROLLER
inter.broker.listener.name=CLIENTS
listener.security.protocol.map=CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT
controller.quorum.bootstrap.servers=localhost:9093
`,
  );
  for (const line of [`${file} --port 0 --override node.id=8`, `start --override node.id=8 --port 0 ${file}`]) {
    const { config, file: named, isJson } = read(line);
    assert.equal(named, file);
    assert.equal(isJson, false);
    assert.equal(config.nodeId, 8);
    assert.deepEqual(addresses(config.listeners), [':9093', ':0']);
    assert.deepEqual(addresses(config.advertisedBrokerListeners), ['localhost:0']);
  }
  assert.deepEqual(addresses(read(`start ${file}`).config.advertisedBrokerListeners), ['localhost:9092']);
});

test('JAAS precedence is the listener-prefixed key, then the JAAS file, then sasl.jaas.config', (t) => {
  const directory = tempDirFor(t);
  const file = join(directory, 'server.properties');
  const users = (name: string): string =>
    `org.apache.kafka.common.security.plain.PlainLoginModule required username="${name}" password="p" user_${name}="p";`;
  writeFileSync(
    join(directory, 'jaas.conf'),
    `KafkaServer { ${users('shared')} }; own.KafkaServer { ${users('own')} };`,
  );
  writeFileSync(
    file,
    `process.roles=broker,controller
node.id=7
listeners=KEY://:9091,OWN://:9092,SHARED://:9094,CONTROLLER://:9093
controller.listener.names=CONTROLLER
inter.broker.listener.name=KEY
listener.security.protocol.map=KEY:SASL_SSL,OWN:SASL_SSL,SHARED:SASL_SSL,CONTROLLER:PLAINTEXT
controller.quorum.bootstrap.servers=localhost:9093
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
sasl.jaas.config=${users('plain')}
listener.name.key.plain.sasl.jaas.config=${users('key')}
`,
  );
  const usersOf = (listener: string): string[] => {
    const config = resolveBroker(read(file).config, noDynamicConfigs);
    return [...plainUsers(parseJaas(listenerValues(config, listener, 'PLAIN').text('sasl.jaas.config'))).keys()];
  };
  const before = process.env.KAFKA_OPTS;
  t.after(() => {
    if (before === undefined) delete process.env.KAFKA_OPTS;
    else process.env.KAFKA_OPTS = before;
  });
  delete process.env.KAFKA_OPTS;
  assert.deepEqual(['KEY', 'OWN', 'SHARED'].map(usersOf), [['key'], ['plain'], ['plain']]);
  process.env.KAFKA_OPTS = `-Djava.security.auth.login.config=${join(directory, 'jaas.conf')}`;
  assert.deepEqual(['KEY', 'OWN', 'SHARED'].map(usersOf), [['key'], ['own'], ['shared']]);
});

test('without a config file, --port sets the client port, and the other listeners use ephemeral ports', () => {
  const { config, file, isJson } = read('start --json --port 9192');
  assert.equal(file, undefined);
  assert.ok(isJson);
  assert.deepEqual(addresses(config.listeners), ['127.0.0.1:9192', '127.0.0.1:0']);
  assert.deepEqual(addresses(config.advertisedBrokerListeners), ['127.0.0.1:9192']);
  assert.equal(config.metricsListener?.port, 0);
  assert.deepEqual(addresses(read('start').config.listeners), ['127.0.0.1:9092', '127.0.0.1:9093']);
  const own = read('--port 1 --override listeners=PLAINTEXT://127.0.0.1:5,CONTROLLER://127.0.0.1:6').config;
  assert.deepEqual(addresses([...own.listeners, ...own.advertisedBrokerListeners]), [
    '127.0.0.1:1',
    '127.0.0.1:6',
    '127.0.0.1:1',
  ]);
});

test('invalid arguments are rejected in one sentence', () => {
  const two = 'PLAINTEXT://:1,OTHER://:2,CONTROLLER://:3';
  const errors: readonly (readonly [string, RegExp])[] = [
    ['--port', /^--port takes a port$/],
    ['--port x', /^--port takes a number from 0 to 65535, not x$/],
    ['--port 65536', /not 65536$/],
    ['--override', /^--override takes key=value$/],
    ['--jsno', /^unknown option --jsno \(did you mean --json\?\); usage: millrace \[start\]/],
    ['start /a /b', /^only one properties file is allowed, but \/b is a second one$/],
    ['start start', /^cannot read start: /],
    [`--port 0 --override listeners=${two}`, /listeners has 2: use --override listeners=/],
  ];
  for (const [line, message] of errors) assert.throws(() => read(line), { message });
});

test("the package's unit turns the safe shutdown on within its own timeout, unless the properties set it", (t) => {
  const unit = readSource('tools/release/debian/millrace.service');
  const [, name, value] = /^Environment=(\w+)=(.*)$/m.exec(unit)!;
  const key = 'millrace.safe.shutdown.timeout.ms';
  const timeoutMs = (more = '') => read(`tools/release/debian/server.properties ${more}`).config.values.number(key);
  assert.equal(timeoutMs(), 0);
  process.env[name] = value;
  t.after(() => delete process.env[name]);
  assert.equal(timeoutMs(), Number(/^TimeoutStopSec=(\d+)$/m.exec(unit)![1]) * 1000 - 60_000);
  assert.equal(timeoutMs(`--override ${key}=0`), 0);
});
