/** The key tables state which keys have an effect. This must match the keys that the source reads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import {
  type ConfigKeys,
  dynamicOnlyBrokerKeys,
  groupKeys,
  nodeKeys,
  topicKeys,
} from '#engine/metadata/config/definitions.ts';
import { unnamedKeys } from '#engine/metadata/config/effect.ts';
import { groupSynonym, topicSynonyms } from '#engine/metadata/config/synonyms.ts';
import { listFiles, readSource } from '#tools/source-files.ts';

/** These files only define, validate, describe or reject keys, and never use their values. */
const withoutUse = [
  'engine/metadata/config/definitions/',
  'engine/metadata/config/broker-config-checks.ts',
  'engine/metadata/config/effect.ts',
  'engine/metadata/config/group-ranges.ts',
  'engine/metadata/config/guard-classes.ts',
  'engine/metadata/config/providers.ts',
  'engine/metadata/config/synonyms.ts',
  'engine/metadata/config/validate.ts',
  'engine/coordinator/supported.ts',
  'engine/io/unsupported-classes.ts',
];

/** Whether a key appears in the source as a string literal, or is built from two, as in `group.consumer.${key}`. */
function namesInSource(): (name: string) => boolean {
  const texts = new Set<string>();
  const made = new Set<string>();
  for (const path of listFiles()) {
    if (!/^(engine|workers|features\/gateway)\/.*\.ts$/.test(path) || path.includes('/generated/')) continue;
    if (withoutUse.some((one) => path.startsWith(one))) continue;
    for (const line of readSource(path).split('\n')) {
      if (/^\s*(\/\/|\/?\*)/.test(line)) continue;
      for (const [, text] of line.matchAll(/'([a-z][\w.-]+)'/g)) texts.add(text!);
      for (const [, text] of line.matchAll(/`((?:[a-z]+\.)+\$\{\w+\}|\$\{\w+\}(?:\.[a-z]+)+)`/g)) made.add(text!);
    }
  }
  const patterns = Array.from(made, (text) => {
    return new RegExp(`^${text.replaceAll('.', '\\.').replace(/\$\{\w+\}/, '(.+)')}$`);
  });
  return (name) => texts.has(name) || patterns.some((pattern) => texts.has(pattern.exec(name)?.[1] ?? ''));
}

const isInSource = namesInSource();

/** A broker's key also counts if a topic or group takes its default from it. */
const behindOthers = new Set([
  ...[...topicSynonyms]
    .filter(([name]) => topicKeys.get(name)!.hasEffect)
    .flatMap(([, keys]) => keys.map((key) => key.name)),
  ...[...groupKeys.values()].filter(({ hasEffect }) => hasEffect).map(({ name }) => groupSynonym(name)!),
]);

const tables: Readonly<Record<string, ConfigKeys>> = {
  node: nodeKeys,
  'dynamic node': dynamicOnlyBrokerKeys,
  topic: topicKeys,
  group: groupKeys,
};
for (const [kind, keys] of Object.entries(tables)) {
  test(`a ${kind} key is marked as having an effect if and only if the source code reads it`, () => {
    const isRead = (name: string): boolean => isInSource(name) || behindOthers.has(name);
    const wrong = [...keys.values()].filter(({ name, hasEffect }) => isRead(name) !== hasEffect);
    assert.deepEqual(
      wrong.map(({ name, hasEffect }) =>
        hasEffect
          ? `${name} is not read: read it, or add "no effect" to its line in definitions/`
          : `${name} is read: remove "no effect" from its line in definitions/`,
      ),
      [],
    );
  });
}

test('keys omitted from the startup log are marked as having no effect', () => {
  for (const name of unnamedKeys) assert.equal(nodeKeys.get(name)?.hasEffect, false, name);
});

test('startup logs exactly the settings without effect, including per-listener ones', () => {
  const plain = {
    'process.roles': 'broker',
    'node.id': '1',
    'controller.quorum.bootstrap.servers': 'c:1',
    'controller.listener.names': 'CONTROLLER',
  };
  const inertOf = (names: readonly string[]): readonly string[] =>
    parseBrokerConfig(new Map([...Object.entries(plain), ...names.map((name) => [name, '50000'] as const)])).inertKeys;
  const useful = [
    'group.consumer.session.timeout.ms',
    'listener.name.clients.connections.max.reauth.ms',
    'listener.name.clients.scram-sha-512.connections.max.reauth.ms',
    'listener.name.clients.connection.failed.authentication.delay.ms',
    'listener.name.clients.sasl.server.max.receive.size',
  ];
  assert.deepEqual(inertOf(useful), []);
  const useless = ['group.coordinator.threads', 'listener.name.clients.num.partitions', 'num.network.threads'];
  assert.deepEqual(inertOf(useless), useless);
});
