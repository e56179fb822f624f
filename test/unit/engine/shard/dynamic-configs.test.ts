/** Every dynamic key of Apache Kafka takes effect here, is refused, or is logged as having no effect. */

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import type { Request } from '#engine/broker/request.ts';
import type { BrokerServices } from '#engine/broker/services.ts';
import { verifyTransaction } from '#engine/broker/verify-transaction.ts';
import { DynamicConfigWarnings } from '#engine/coordinator/dynamic-config-warnings.ts';
import { assignmentIntervalMs } from '#engine/groups/share/settings.ts';
import { settingsOf } from '#engine/groups/streams/settings.ts';
import { digests } from '#engine/io/digests.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { brokerKeys, dynamicOnlyBrokerKeys } from '#engine/metadata/config/definitions.ts';
import { listenerKeys } from '#engine/metadata/config/dynamic-listeners.ts';
import { keysWithoutLiveEffect, unnamedKeys } from '#engine/metadata/config/effect.ts';
import { noDynamicConfigs, resolveBroker, valueError } from '#engine/metadata/config/resolve.ts';
import { topicSynonyms } from '#engine/metadata/config/synonyms.ts';
import { type ConfigKey, valueToString } from '#engine/metadata/config/types.ts';
import { validateBrokerConfigChange } from '#engine/metadata/config/validate.ts';
import { ConfigValues } from '#engine/metadata/config/values.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { type NodeAuthenticationOptions, nodeAuthentication } from '#engine/rpc/rpc-authentication.ts';
import type { Kerberos } from '#engine/security/sasl/kerberos.ts';
import { type NodeClientsOptions, nodeClients } from '#engine/security/sasl/node-clients.ts';
import { SaslListeners, type SaslListenersOptions } from '#engine/security/sasl/sasl-listeners.ts';
import { textsOf, tlsSettings } from '#engine/security/tls-settings.ts';
import { consumerGroupConfig } from '#engine/shard/groups/consumer-group-config.ts';
import type { Shard } from '#engine/shard/shard.ts';
import type { ShardConfig } from '#engine/shard/shard-config.ts';
import { DeadLetterWriter } from '#engine/shard/share/dead-letters/writer.ts';
import { checksum } from '#native/checksum.ts';
import { BackgroundPool } from '#workers/background.ts';
import { configureShard } from '../../../support/nodes/configure-shard.ts';
import { admin, jaas } from '../../../support/nodes/sasl-properties.ts';
import { appendSink } from '../../../support/worlds/append-sink.ts';
import { jobsOver } from '../../../support/worlds/cleaning-jobs.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { clusterTopic, ReplicaCluster } from '../../../support/worlds/replica-cluster.ts';
import { ShardGroup } from '../../../support/worlds/shard-group.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';
import { TierWorld } from '../../../support/worlds/tier-world.ts';
import { TierFixture } from '../remote/read/tier-fixture.ts';

const dynamicKeys = [...brokerKeys.values(), ...dynamicOnlyBrokerKeys.values()].filter(
  ({ mode }) => mode !== 'read-only',
);
/** The broker keys that provide topic defaults. */
const ofTopics = new Set([...topicSynonyms.values()].flat().map(({ name }) => name)).add('producer.id.expiration.ms');
const candidates = [
  '127.0.0.1:5',
  'true',
  'false',
  '5',
  '2097152',
  '0.25',
  'compact',
  'zstd',
  'LogAppendTime',
  'required',
];

/** An acceptable value that is not the default. */
function otherValue(key: ConfigKey): string {
  const usual = key.defaultValue === undefined ? null : valueToString(key.defaultValue, key.type);
  const found = candidates.find((text) => text !== usual && valueError(key, text) === null);
  assert.ok(found !== undefined, `no other value for ${key.name}`);
  return found;
}

/** Records which keys are read. */
class RecordingValues extends ConfigValues {
  readonly asked: Set<string>;

  constructor(values: ConfigValues, asked: Set<string>) {
    super(new Map(values.entries()));
    this.asked = asked;
  }

  override get(name: string): ReturnType<ConfigValues['get']> {
    this.asked.add(name);
    return super.get(name);
  }
}

/** Records which keys a running shard reads from now on: changes of these take effect. */
function recordReads(shard: Shard, asked: Set<string>): void {
  const { effective } = shard.config;
  shard.config.effective = { ...effective, values: new RecordingValues(effective.values, asked) };
}

/** Records the keys that a running tier reads for uploads, deletions and fetches. */
async function readByTier(asked: Set<string>): Promise<void> {
  const [world, stage] = [new TierWorld(), new TierFixture()];
  await world.run(1);
  await stage.addSegment([testBatch()]);
  const partition = await stage.partition();
  const get = mock.method(ConfigValues.prototype, 'get');
  world.rules.retentionBytes = 0;
  world.seal(10);
  await world.run(2);
  stage.reads.lookUp(partition, 0, 0, () => {});
  await stage.take(partition, 0);
  assert.equal(stage.reads.skipsTieredRecords, false);
  for (const call of get.mock.calls) asked.add(call.arguments[0]);
  get.mock.restore();
}

/** Records the keys that a running broker reads for connections, replication and log moves. */
async function readByReplicas(asked: Set<string>): Promise<void> {
  const topicConfigs = new Map([
    ['leader.replication.throttled.replicas', '*'],
    ['follower.replication.throttled.replicas', '*'],
  ]);
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 1, directories: 2, topicConfigs });
  for (const { shards } of cluster.nodes.values()) recordReads(shards[0]!, asked);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  const [directory] = [0, 1].filter(
    (index) => index !== cluster.nodes.get(1)!.partition(clusterTopic, 0)?.logDirectory,
  );
  assert.equal(await cluster.moveLog(1, clusterTopic, 0, directory!), 0);
  await cluster.run(2000, 10);
  for (const { shards } of cluster.nodes.values()) {
    const { replication } = shards[0]!;
    shards[0]!.recover();
    for (const partition of shards[0]!.replicas.table.live()) replication.fetchers!.configChanged(partition);
    // Otherwise the quotas are read only for followers that are out of sync.
    replication.host.leaderQuota.isExceeded();
    replication.host.followerQuota.isExceeded();
  }
}

async function readByCleaner(asked: Set<string>): Promise<void> {
  const configs = new Map([
    ['cleanup.policy', 'compact'],
    ['internal.segment.bytes', '100'],
    ['min.cleanable.dirty.ratio', '0'],
  ]);
  const disk = new SimulatedDisk();
  const jobs = Object.assign(new BackgroundPool(new MemoryLogger(), new Map(), 'warn'), jobsOver(disk));
  const topic = { name: 't', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 1, configs };
  const group = new ShardGroup(1, [topic], disk, jobs);
  const [shard] = group.shards as [Shard];
  recordReads(shard, asked);
  const { topics } = group.metadata;
  const topicRow = topics.findByNameString('t');
  const sink = appendSink((_tag, code) => assert.equal(code, 0));
  for (let n = 0; n < 3; n++) {
    const batch = new BatchBuilder().append(group.clock.wallMs(), Uint8Array.of(1), Uint8Array.of(n)).build(checksum);
    const row = topics.partitionRow(topicRow, 0);
    shard.replicas.append(row, topics.generationOf(topicRow), new Append(batch, 0, batch.length, -1, sink, 0));
    await group.settle();
  }
  for (let n = 0; n < 10; n++) {
    group.clock.advance(15_000);
    shard.tick();
    await group.settle();
  }
}

/** Sends a transaction's first batch. With verification disabled, no further setup is needed. */
function readByTransactions(asked: Set<string>): void {
  const properties = { 'transaction.partition.verification.enable': 'false' };
  const { values } = resolveBroker(
    parseBrokerConfig(new Map([...plainNode, ...Object.entries(properties)])),
    noDynamicConfigs,
  );
  const services = { sharedMs: () => 1, config: () => ({ values: new RecordingValues(values, asked) }) };
  const participant = { transactionalId: 't', producerId: 1n, epoch: 0, adds: false };
  const codes: number[] = [];
  const topics = [{ topic: 't', partitions: [0] }];
  verifyTransaction(services as unknown as BrokerServices, {} as Request, participant, topics, (some) =>
    codes.push(...some),
  );
  assert.deepEqual(codes, [0]);
}

/** Runs client and inter-broker authentication before and after each change. */
async function readByLogins(asked: Set<string>): Promise<void> {
  const properties = {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'sasl.jaas.config': jaas('PLAIN', { ...admin, user_alice: 'secret' }),
  };
  const fixed = parseBrokerConfig(new Map([...plainNode, ...Object.entries(properties)]));
  let config = resolveBroker(fixed, noDynamicConfigs);
  const listeners = new SaslListeners({ digests, config: () => config } as unknown as SaslListenersOptions);
  const ofClients = () => listeners.of('PLAINTEXT').mechanisms.join();
  const ofNode = async () => {
    const options = { config, listenerName: 'PLAINTEXT', digests } as unknown as NodeClientsOptions;
    return (await nodeClients(options)!('localhost')).mechanism;
  };
  const changes = [
    ['sasl.enabled.mechanisms', 'SCRAM-SHA-256', ofClients, 'SCRAM-SHA-256'],
    ['sasl.mechanism.inter.broker.protocol', 'SCRAM-SHA-256', ofNode, 'SCRAM-SHA-256'],
    ['sasl.jaas.config', 'no users', ofClients, ''],
  ] as const;
  for (const [name, value, read, changed] of changes) {
    config = resolveBroker(fixed, noDynamicConfigs);
    assert.equal(await read(), 'PLAIN');
    config = resolveBroker(fixed, { ...noDynamicConfigs, ofBroker: new Map([[name, value]]) });
    assert.equal(await read(), changed, name);
    asked.add(name);
  }
}

/** Exercises ticket principals and the requested service, with a stub Kerberos library that only reports them. */
async function readByKerberos(asked: Set<string>): Promise<void> {
  const properties = {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.kerberos.service.name': 'kafka',
    'sasl.jaas.config': 'Krb5LoginModule required useKeyTab=true principal="kafka/a";',
  };
  const fixed = parseBrokerConfig(new Map([...plainNode, ...Object.entries(properties)]));
  const step = { context: new Uint8Array(0), message: Uint8Array.of(1, 0, 0, 0) };
  const kerberos: Kerberos = {
    problem: () => null,
    accept: async () => ({ ...step, message: new Uint8Array(0), client: 'alice@R', defaultRealm: 'R' }),
    initiate: async (_credentials, service) => ({ ...step, message: Buffer.from(service) }),
    wrap: async () => step,
    unwrap: async () => step,
  };
  const changed = (name: string, value: string) => {
    asked.add(name);
    const ofBroker = new Map([[`listener.name.plaintext.${name}`, value]]);
    return resolveBroker(fixed, { ...noDynamicConfigs, ofBroker });
  };
  for (const [rules, user] of [
    ['RULE:[1:$1]/U', 'ALICE'],
    ['invalid rules are ignored', 'alice'],
  ] as const) {
    const config = changed('sasl.kerberos.principal.to.local.rules', rules);
    const listeners = new SaslListeners({ kerberos, config: () => config } as unknown as SaslListenersOptions);
    const server = listeners.of('PLAINTEXT').start('GSSAPI')!;
    await server.next(step.message);
    const last = await server.next(step.message);
    assert.equal(last.kind === 'authenticated' && last.session.principal.name, user);
  }
  const config = changed('sasl.kerberos.service.name', 'other');
  const clients = nodeClients({ config, listenerName: 'PLAINTEXT', kerberos } as unknown as NodeClientsOptions);
  assert.equal(String((await clients!('b')).first()), 'other@b');
  const logger = new MemoryLogger();
  const invalid = {
    config: () => changed('sasl.kerberos.service.name', ''),
    listenerName: 'PLAINTEXT',
    kerberos,
    logger,
  };
  assert.equal(
    await nodeAuthentication(invalid as unknown as NodeAuthenticationOptions).begin(assert.fail as never, 'b'),
    null,
  );
  assert.match(JSON.stringify(logger.lines), /No serviceName/);
}

const plainNode: readonly (readonly [string, string])[] = [
  ['process.roles', 'broker'],
  ['node.id', '1'],
  ['controller.quorum.bootstrap.servers', 'c:1'],
  ['controller.listener.names', 'CONTROLLER'],
];

test('overrides for invalid addresses are ignored', () => {
  const group = new ShardGroup(1, []);
  const [shard] = group.shards as [Shard];
  configureShard(shard, [['max.connections.per.ip.overrides', '10.0.0.1:5']]);
  assert.equal(shard.config.perIpOverrides.get('10.0.0.1'), 5);
  configureShard(shard, [['max.connections.per.ip.overrides', 'nonsense']]);
  assert.equal(shard.config.perIpOverrides.size, 0);
});

test('every dynamic config either takes effect immediately, is rejected, or causes a warning', async () => {
  const fixed = parseBrokerConfig(new Map(plainNode));
  const state = resolveBroker(fixed, noDynamicConfigs);
  const group = new ShardGroup(1, [{ name: 't', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 1 }]);
  const [shard] = group.shards as [Shard];
  const topicRow = group.metadata.topics.findByNameString('t');
  const asked = new Set<string>();
  await readByReplicas(asked);
  await readByCleaner(asked);
  await readByTier(asked);
  readByTransactions(asked);
  await readByLogins(asked);
  await readByKerberos(asked);
  const values = new RecordingValues(state.values, asked);
  tlsSettings(textsOf(values));
  consumerGroupConfig({ effective: { values } } as unknown as ShardConfig, undefined);
  assignmentIntervalMs({ own: undefined, broker: values });
  settingsOf({ settings: () => ({ own: undefined, broker: values }) } as never, 'g');
  const writer = new DeadLetterWriter({ config: { effective: { values } }, metadata: group.metadata } as never);
  writer.write('dlq.absent', 0, [], (problem) => assert.match(problem ?? '', /does not exist/));
  const logger = new MemoryLogger();
  const warnings = new DynamicConfigWarnings(fixed, logger);
  for (const key of dynamicKeys) {
    const { name, hasEffect } = key;
    const configs = new Map([[name, otherValue(key)]]);
    warnings.imageChanged({ configs: (_type, resource) => (resource === '1' ? configs : new Map()) });
    const isNamed = logger.lines.splice(0).some(({ fields }) => (fields as { keys: string[] }).keys.includes(name));
    if (listenerKeys.includes(name)) {
      const added = { listeners: 'PLAINTEXT://:9092,B://:9094', 'listener.security.protocol.map': 'B:SSL' };
      shard.config.setDynamic({ cluster: [], broker: Object.entries(added) });
      assert.equal(shard.config.listeners.of('B').protocol, 'SSL');
      configureShard(shard, []);
    } else if (keysWithoutLiveEffect.has(name)) {
      assert.equal(validateBrokerConfigChange(state, configs, true), null);
      assert.ok(isNamed, name);
    } else if (unnamedKeys.has(name)) {
      assert.ok(!hasEffect && !isNamed, name);
    } else if (hasEffect) {
      assert.ok(!isNamed, name);
      const before = shard.config.topicSettings(topicRow);
      configureShard(shard, [...configs]);
      if (ofTopics.has(name)) assert.notDeepEqual(shard.config.topicSettings(topicRow), before, name);
      else if (name === 'max.connections.per.ip.overrides') assert.equal(shard.config.perIpOverrides.size, 1);
      else assert.ok(asked.has(name), `${name} is not asked for by a broker that runs`);
      configureShard(shard, []);
    } else assert.ok(isNamed, `${name} has no effect, and there is no warning`);
  }
});
