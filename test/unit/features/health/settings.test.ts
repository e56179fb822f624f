import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { nodeKeys } from '#engine/metadata/config/definitions.ts';
import { describeBroker } from '#engine/metadata/config/describe.ts';
import { keysWithoutLiveEffect } from '#engine/metadata/config/effect.ts';
import { resolveBroker, valueError } from '#engine/metadata/config/resolve.ts';
import { outdatedVoters } from '#features/health/settings/check.ts';
import { fixedAtCreation } from '#features/health/settings/internal-topics.ts';
import { overriddenOnBroker } from '#features/health/settings/overridden.ts';
import { type BrokerSettings, warningsOf } from '#features/health/settings/unapplied.ts';
import { serverProperties } from '../../../support/worlds/controller-fixture.ts';

type Texts = Record<string, string>;
const plain = parseBrokerConfig(serverProperties);
const mapOf = (texts: Texts) => new Map(Object.entries(texts));

/** What a broker with this file and these dynamic configs describes. */
function broker(
  file: Texts,
  clusterWide: Texts = {},
  ofBroker: Texts = {},
  keys: string[] | null = null,
): BrokerSettings {
  const fixed = { ...plain, originals: new Map([...plain.originals, ...mapOf(file)]) };
  const state = resolveBroker(fixed, { clusterWide: mapOf(clusterWide), ofBroker: mapOf(ofBroker) });
  const described = describeBroker(state, { keys, includeSynonyms: true, includeDocumentation: false });
  return { node: 1, isMillrace: true, settings: described.map((each) => ({ ...each, configSource: each.source })) };
}

const changesFor = (settings: BrokerSettings): string[] =>
  overriddenOnBroker(settings, 'b:1').flatMap(({ commands }) => commands.map((each) => each.split('brokers ')[1]));

test('every property that a dynamic config can override is reported if the two differ, and only then', () => {
  const candidates = ['true', 'false', '1', '2', '2000000', '3000000', '0.25', '0.5', 'a:1', 'b:2', 'none', 'required'];
  candidates.push('compact', 'delete', 'gzip', 'lz4', 'CreateTime', 'LogAppendTime', 'A://a:1', 'B://b:1');
  candidates.push('read_committed', 'read_uncommitted');
  const dynamic = [...nodeKeys.values()].filter(({ mode, hasEffect }) => mode !== 'read-only' && hasEffect);
  assert.ok(dynamic.length > 50);
  for (const key of dynamic) {
    const { name } = key;
    const valid = candidates.filter((text) => valueError(key, text) === null);
    const [own, stored] = [valid[0], valid.at(-1)!];
    assert.notEqual(own, stored, name);
    const reported = (file: string) =>
      overriddenOnBroker(broker({ [name]: file }, {}, { [name]: stored }, [name]), 'b:1');
    const [found, ...others] = reported(own);
    const applied = keysWithoutLiveEffect.has(name) ? /has no effect/ : /does not apply/;
    assert.match(found?.what ?? '', applied, name);
    assert.deepEqual([found.commands.length, others], [1, []], name);
    assert.equal(reported(stored).length, Number(key.type === 'PASSWORD'), name);
  }
});

test('the commands remove every layer that hides the file, but replace the min.insync.replicas of the cluster', () => {
  const size = (value: string) => ({ 'message.max.bytes': value });
  assert.deepEqual(changesFor(broker(size('1'), size('2'), size('3'))), [
    '--entity-name 1 --delete-config message.max.bytes',
    '--entity-default --delete-config message.max.bytes',
  ]);
  assert.deepEqual(changesFor(broker({ 'min.insync.replicas': '1' }, { 'min.insync.replicas': '2' })), [
    '--entity-default --add-config min.insync.replicas=1',
  ]);
});

test('values are compared by their effect, across units, spellings and listeners', () => {
  const retention = (hours: string, ms: string) =>
    changesFor(broker({ 'log.retention.hours': hours }, { 'log.retention.ms': ms }));
  assert.deepEqual([retention('1', '3600000'), retention('-1', '-1')], [[], []]);
  assert.deepEqual(retention('2', '3600000'), ['--entity-default --delete-config log.retention.ms']);
  assert.deepEqual(
    changesFor(broker({ 'unclean.leader.election.enable': 'TRUE' }, { 'unclean.leader.election.enable': 'true' })),
    [],
  );
  assert.deepEqual(changesFor(broker({}, { 'log.retention.ms': '1' })), []);
  const ofListener = 'listener.name.ssl.ssl.keystore.location';
  assert.deepEqual(changesFor(broker({ 'ssl.keystore.location': 'a' }, {}, { [ofListener]: 'b' })), [
    `--entity-name 1 --delete-config ${ofListener}`,
  ]);
  assert.deepEqual(changesFor(broker({ [ofListener]: 'a' }, {}, { 'ssl.keystore.location': 'b' })), []);
});

test('a dynamic config that Millrace rejects or ignores is reported, unless the broker is Apache Kafka', () => {
  const settings = broker(
    {},
    { 'message.max.bytes': 'many', 'num.network.threads': '4' },
    { 'ssl.truststore.type': 'PEM' },
  );
  assert.deepEqual(
    overriddenOnBroker(settings, 'b:1').map(({ what }) => what),
    [
      'message.max.bytes=many in the metadata does not apply, because the broker rejects it',
      'the metadata has num.network.threads, which has no effect in Millrace',
    ],
  );
  assert.deepEqual(overriddenOnBroker({ ...settings, isMillrace: false }, 'b:1'), []);
});

test('nodes with the same problem share a warning, which has the command for each', () => {
  const settings = broker({ 'message.max.bytes': '1' }, {}, { 'message.max.bytes': '2' });
  const [warning, ...others] = warningsOf([2, 1].flatMap((node) => overriddenOnBroker({ ...settings, node }, 'b:1')));
  assert.match(warning.what, /^On node 1, 2, message.max.bytes=1 in the properties file does not apply/);
  assert.deepEqual([warning.advice.match(/--entity-name \d/g)?.length, warning.isAdvanceNotice, others], [2, true, []]);
});

test("an internal topic's settings are reported if they were changed after its creation", () => {
  const found = (file: Texts, replicationFactor: number) => {
    const configs = mapOf({ 'min.insync.replicas': '1', 'segment.bytes': '2000000' });
    const topic = { name: '__transaction_state', partitionCount: 3, replicationFactor, configs };
    return fixedAtCreation(broker(file), topic, 'b:1').map(({ what }) => what.split(' does not')[0]);
  };
  const texts = { 'num.partitions': '4', 'replication.factor': '3', 'min.isr': '2', 'segment.bytes': '3000000' };
  const changed = Object.entries(texts).map(([key, value]) => [`transaction.state.log.${key}`, value]);
  assert.deepEqual(
    found(Object.fromEntries(changed), 1),
    changed.map((each) => each.join('=')),
  );
  assert.deepEqual(found({}, 1), []);
  assert.deepEqual(found({}, 3), ['the default transaction.state.log.min.isr=2']);
  const lowered = { 'transaction.state.log.min.isr': '1', 'transaction.state.log.replication.factor': '1' };
  assert.deepEqual(found(lowered, 3), []);
});

test('controller.quorum.voters is reported if a dynamic quorum has other voters', () => {
  const found = (ids: number[], directoryId: string | null) => {
    const members = ids.map((id) => ({ id, directoryId, role: 'standby', lag: 0, lastFetchMs: 0 }) as const);
    return outdatedVoters(broker({}), members, 'b:1').length;
  };
  assert.deepEqual([found([1], 'd'), found([1, 2], 'd'), found([1, 2], null)], [0, 1, 0]);
});
