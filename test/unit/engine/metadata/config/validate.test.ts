import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { configOperation, configResourceType } from '#engine/metadata/config/codes.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import {
  applyConfigOperation,
  type ConfigProblem,
  validateBrokerConfigChange,
  validateClientMetricsConfigs,
  validateGroupConfigs,
  validateTopicConfigs,
} from '#engine/metadata/config/validate.ts';
import { goldenFiles, liveProperties, readGolden } from '../../../../golden/config/apache-config.ts';
import { assertProportional } from '../../../../support/nodes/growth.ts';
import { minProperties } from '../../../../support/samples/minimal-properties.ts';

const fixed = parseBrokerConfig(
  new Map(
    Object.entries({
      ...minProperties,
      'advertised.listeners': 'PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2',
      'num.io.threads': '2',
      'log.cleaner.dedupe.buffer.size': '2097152',
      ...liveProperties,
    }),
  ),
);
const state = resolveBroker(fixed, noDynamicConfigs);

const resourceTypes: Readonly<Record<string, number>> = {
  TOPIC: configResourceType.topic,
  BROKER: configResourceType.broker,
  GROUP: configResourceType.group,
  CLIENT_METRICS: configResourceType.clientMetrics,
};

function problemOf(type: string, name: string, configs: Map<string, string>): ConfigProblem | null {
  const wrap = (code: ConfigProblem['code'], message: string | null) => (message === null ? null : { code, message });
  switch (type) {
    case 'TOPIC':
      return wrap('INVALID_CONFIG', validateTopicConfigs(configs, state.values));
    case 'GROUP':
      return wrap('INVALID_CONFIG', validateGroupConfigs(configs, state.values));
    case 'BROKER':
      return wrap('INVALID_REQUEST', validateBrokerConfigChange(state, configs, name !== ''));
    default:
      return validateClientMetricsConfigs(configs);
  }
}

/** Millrace's result for a line of test/golden/config/commands-live.txt, in the golden file's format. */
function outcome(command: string): string {
  const fields = command.split('|');
  const configs = new Map<string, string>();
  let problem: ConfigProblem | null = null;
  if (fields[0] === 'create') {
    for (let i = 2; i + 1 < fields.length; i += 2) configs.set(fields[i], fields[i + 1]);
    problem = problemOf('TOPIC', fields[1], configs);
  } else {
    const [type, name] = fields[1].split(/:(.*)/);
    for (let i = 2; i + 2 < fields.length && problem === null; i += 3) {
      const operation = configOperation[fields[i].toLowerCase() as keyof typeof configOperation];
      const operand = fields[i + 2] === '<null>' ? null : fields[i + 2];
      const applied = applyConfigOperation(resourceTypes[type], fields[i + 1], undefined, operation, operand);
      if ('problem' in applied) problem = applied.problem;
      else if (applied.value !== null) configs.set(fields[i + 1], applied.value);
    }
    problem ??= problemOf(type, name, configs);
  }
  if (problem === null) return 'OK';
  const thrown = { INVALID_CONFIG: 'InvalidConfigurationException', INVALID_REQUEST: 'InvalidRequestException' };
  return `${thrown[problem.code]}: ${problem.message}`;
}

test('configs are accepted and refused as by Apache Kafka, with the same messages', async (t) => {
  const golden = readGolden(goldenFiles.live).filter((line) => Array.isArray(line)) as [string, string][];
  assert.ok(golden.length > 120);
  for (const [command, theirs] of golden) {
    await t.test(command, () => assert.equal(outcome(command), theirs.replace('requirement failed: ', '')));
  }
});

test('a thread count can at most be halved or doubled', () => {
  const key = 'num.recovery.threads.per.data.dir';
  const say = (count: string) => validateBrokerConfigChange(state, new Map([[key, count]]), true);
  assert.equal(say('1'), null);
  assert.equal(say('4'), null);
  assert.match(say('5') ?? '', /not be greater than double the current value 2/);
  const eight = resolveBroker(fixed, { clusterWide: new Map(), ofBroker: new Map([[key, '8']]) });
  assert.match(
    validateBrokerConfigChange(eight, new Map([[key, '3']]), true) ?? '',
    /at least half the current value 8/,
  );
});

test('connection limits of one listener can be set for all brokers, as in Apache Kafka', () => {
  const say = (key: string) =>
    validateBrokerConfigChange(state, new Map([[`listener.name.external.${key}`, '5']]), false);
  for (const key of ['max.connections', 'max.connection.creation.rate', 'num.network.threads'])
    assert.equal(say(key), null);
  for (const key of ['ssl.keystore.location', 'max.connections.per.ip']) {
    assert.match(say(key) ?? '', /^Cannot update these configs at default cluster level, broker id must be specified/);
  }
});

test('the protocol of a listener cannot be changed dynamically, and stored listeners do not block other changes', () => {
  const left = new Map([
    ['listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,MORE:PLAINTEXT'],
    ['log.cleaner.threads', '1'],
  ]);
  const current = resolveBroker(fixed, { clusterWide: new Map(), ofBroker: left });
  const say = (key: string, value: string) =>
    validateBrokerConfigChange(current, new Map([...left, [key, value]]), true);
  assert.equal(
    say('listener.security.protocol.map', 'PLAINTEXT:SSL,CONTROLLER:PLAINTEXT'),
    'Security protocol cannot be updated for existing listener PLAINTEXT',
  );
  assert.equal(say('listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,ELSE:PLAINTEXT'), null);
  assert.equal(say('log.cleaner.backoff.ms', '7'), null);
  assert.equal(validateBrokerConfigChange(current, new Map(), true), null);
});

test("a change is checked together with the broker's other settings", () => {
  const own = resolveBroker(fixed, { clusterWide: new Map(), ofBroker: new Map([['log.cleaner.threads', '1']]) });
  const change = new Map([['log.cleaner.threads', '3']]);
  assert.equal(validateBrokerConfigChange(own, change, false), null, 'the per-broker value overrides it');
  assert.match(validateBrokerConfigChange(own, change, true) ?? '', /dedupe\.buffer\.size/);
});

test('a value that the broker would ignore is refused', () => {
  const change = new Map([['max.connections.per.ip.overrides', 'h:x']]);
  for (const ofBroker of [true, false]) {
    assert.match(validateBrokerConfigChange(state, change, ofBroker) ?? '', /^Error parsing configuration property/);
  }
});

test("a Java access control class is rejected with Apache Kafka's message, and ignored if already stored", () => {
  const foreign = new Map([['listener.name.plaintext.principal.builder.class', 'com.example.Own']]);
  const why =
    'Invalid value com.example.Own for configuration principal.builder.class: Class com.example.Own could not be found.';
  assert.equal(validateBrokerConfigChange(state, foreign, true), why);
  const { rejected } = resolveBroker(fixed, { clusterWide: new Map(), ofBroker: foreign });
  assert.deepEqual(rejected, [{ key: 'listener.name.plaintext.principal.builder.class', message: why }]);
  const known = 'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder';
  assert.equal(validateBrokerConfigChange(state, new Map([['principal.builder.class', known]]), true), null);
});

test('append adds missing values and subtract removes values, starting from the default if nothing is set', () => {
  const apply = (current: string | undefined, operation: number, operand: string) => {
    const applied = applyConfigOperation(configResourceType.topic, 'cleanup.policy', current, operation, operand);
    assert.ok('value' in applied);
    return applied.value;
  };
  assert.equal(apply(undefined, configOperation.append, 'compact'), 'delete,compact');
  assert.equal(apply('compact', configOperation.append, 'compact,delete,delete'), 'compact,delete');
  assert.equal(apply('compact,delete', configOperation.subtract, 'delete,x'), 'compact');
  assert.equal(apply(undefined, configOperation.subtract, 'delete'), '');
  assert.equal(apply('x', configOperation.delete, ''), null);
});

test('an unknown operation returns INVALID_REQUEST', () => {
  const applied = applyConfigOperation(configResourceType.topic, 'cleanup.policy', undefined, 9, 'x');
  assert.ok('problem' in applied && applied.problem.code === 'INVALID_REQUEST');
});

test('append and subtract take time proportional to the length of the list', async () => {
  const list = (count: number, first: string) => Array.from({ length: count }, (_, i) => `${first}${i}`).join(',');
  await assertProportional(2000, (count) => {
    const [current, operand] = [list(count, 'a'), list(count, 'b')];
    const apply = (text: string, operation: number) =>
      applyConfigOperation(configResourceType.topic, 'cleanup.policy', text, operation, operand);
    const both = apply(current, configOperation.append);
    assert.deepEqual(both, { value: `${current},${operand}` });
    assert.deepEqual(apply(`${current},${operand}`, configOperation.subtract), { value: current });
  });
});

test('a variable of a config provider is rejected in every dynamic config, and never used as a password', () => {
  const variable = `\${file:/etc/secrets:key}`;
  const provider = ['config.providers', 'file'] as const;
  const withProvider = parseBrokerConfig(new Map([...fixed.originals, provider]));
  const jaas = `org.apache.kafka.common.security.plain.PlainLoginModule required user_app="${variable}";`;
  for (const entry of [
    ['listener.name.plaintext.plain.sasl.jaas.config', jaas],
    ['listener.name.plaintext.ssl.keystore.password', variable],
    ['listener.name.plaintext.ssl.keystore.location', variable],
  ] as const) {
    const message = `${entry[0]} needs file of config.providers, which applies only to a node's own configuration file.`;
    const change = new Map([entry]);
    assert.equal(validateBrokerConfigChange(resolveBroker(withProvider, noDynamicConfigs), change, true), message);
    assert.equal(validateBrokerConfigChange(state, new Map([entry, provider]), true), message);
    assert.equal(validateBrokerConfigChange(state, change, true), null, 'without its provider, it is text');
    const stored = resolveBroker(withProvider, { ...noDynamicConfigs, ofBroker: change });
    const other = new Map([entry, ['log.cleaner.backoff.ms', '1']]);
    assert.equal(validateBrokerConfigChange(stored, other, true), null, 'a stored one does not block other changes');
  }
});
