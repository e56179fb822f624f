import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTopics } from '#engine/controller/apis/19-create-topics.ts';
import type { DecisionContext } from '#engine/controller/decision.ts';
import { waitsForVoters } from '#engine/controller/default-replicas.ts';
import { controllerLimits } from '#engine/controller/limits.ts';
import { PartitionChanger } from '#engine/controller/partition-changer.ts';
import { growTopics, hasTopicsToGrow } from '#engine/controller/topic-growth.ts';
import { brokerFeatures, controllerFeatures, controllerSettings } from '#engine/coordinator/node-settings.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { CreateTopicsRequest } from '#engine/protocol/generated/create-topics-request.js';
import { recordKey } from '#engine/protocol/record-keys.ts';
import { assignedTopic, brokerRecord, DecisionFixture } from '../../../support/worlds/controller-fixture.ts';

type Properties = Readonly<Record<string, string>>;

const offsets = '__consumer_offsets';
const configOf = (properties: Properties) =>
  parseBrokerConfig(new Map([...builtInProperties(), ...Object.entries(properties)]));

class Cluster extends DecisionFixture {
  readonly properties: Properties;
  voters = [1];
  nowMs = 0;

  constructor(properties: Properties = {}) {
    super();
    this.properties = properties;
    this.register(1);
  }

  override context(version: number): DecisionContext {
    const settings = controllerSettings(configOf(this.properties), 'cluster');
    return { ...super.context(version), settings, voters: () => this.voters, nowMs: this.nowMs };
  }

  register(id: number, fields: object = {}): void {
    const record = brokerRecord(id, false, this.records.length);
    const features = brokerFeatures(configOf(this.properties));
    this.apply([{ ...record, message: { ...record.message, features, ...fields } }]);
  }

  registerController(controllerId: number, isBroker: boolean): void {
    const features = controllerFeatures({ ...configOf({}), isBroker });
    const incarnationId = `${controllerId}LW_-dMFRtW3H0fKVauU7w`;
    const message = { controllerId, incarnationId, zkMigrationReady: false, endPoints: [], features };
    this.apply([{ apiKey: recordKey.registerController, version: 0, message }]);
    this.sessions.returns.update(this.image.committed, this.nowMs);
  }

  request(name: string, replicationFactor = -1, configs: Properties = {}) {
    const topics = [{ ...assignedTopic(name, [], configs), numPartitions: 2, replicationFactor }];
    return { topics, validateOnly: false } as unknown as CreateTopicsRequest;
  }

  /** Returns the replication factor, or the error message. */
  create(...topic: Parameters<Cluster['request']>): number | string | undefined {
    const [result] = this.run(createTopics, 7, this.request(...topic)).response.topics!;
    return result.errorMessage ?? result.replicationFactor;
  }

  /** Returns the replicas that are being added to the first partition, and its minimum ISR size. */
  grow(name: string): [readonly number[], number] {
    const changer = new PartitionChanger(this.context(0));
    assert.equal(growTopics(changer), false);
    this.apply(changer.records);
    assert.equal(hasTopicsToGrow(this.image.written), false);
    const { id } = this.image.written.topicByName(name)!;
    const partition = this.image.written.partition(id, 0)!;
    return [partition.addingReplicas, changer.minIsr(id, partition)];
  }
}

test('a topic gets a replica on each broker up to three, also on those that are down or stopping', () => {
  const cluster = new Cluster();
  const counts = [{}, { fenced: true }, { inControlledShutdown: true }, {}].map((state, at) => {
    cluster.register(at + 1, state);
    return cluster.create(`t${at}`);
  });
  assert.deepEqual(counts, [1, 2, 3, 3]);
});

test('a replication factor that was set keeps its meaning', () => {
  const cluster = new Cluster({ 'default.replication.factor': '1', 'offsets.topic.replication.factor': '3' });
  cluster.register(2);
  assert.equal(cluster.create('t'), 1);
  for (const name of ['u', offsets]) assert.match(String(cluster.create(name, 3)), /only 2 broker/);
  assert.equal(cluster.create('__transaction_state', 3), 2);
});

test('a topic waits for voters that are brokers, and only an internal one is created without them', () => {
  const cluster = new Cluster();
  cluster.voters = [1, 2, 3];
  const waits = (factor: number) => waitsForVoters(cluster.context(7), cluster.request('t', factor));
  assert.deepEqual([waits(-1), waits(1)], [true, false]);
  cluster.registerController(2, true);
  assert.match(String(cluster.create('t')), /node 2, 3 of the quorum has not registered/);
  cluster.nowMs = controllerLimits.voterWaitMs;
  assert.equal(waits(-1), false);
  assert.equal(cluster.create(offsets, 3), 1);
  cluster.registerController(3, false);
  assert.match(String(cluster.create('t')), /node 2 of the quorum/);
  cluster.nowMs = controllerLimits.brokerStartMs;
  assert.equal(cluster.create('t'), 1, 'a broker that was unregistered is not awaited for ever');
});

test('internal topics grow onto running brokers and go on committing, and no other topic moves', () => {
  const cluster = new Cluster();
  for (const name of [offsets, '_schemas', 'orders']) cluster.create(name);
  cluster.register(2, { fenced: true });
  assert.deepEqual(cluster.grow(offsets), [[], 1]);
  for (const id of [3, 4, 5]) cluster.register(id, { rack: id === 5 ? 'b' : 'a' });
  assert.equal(hasTopicsToGrow(cluster.image.written), true);
  for (const name of [offsets, '_schemas']) assert.deepEqual(cluster.grow(name), [[3, 5], 1]);
  assert.deepEqual(cluster.grow('orders'), [[], 1]);
});

test('an internal topic keeps a number of replicas that was set or accepted, or that an older broker may have set', () => {
  const grown = (properties: Properties, configs: Properties, secondBroker: object) => {
    const cluster = new Cluster(properties);
    cluster.create(offsets, 1, configs);
    cluster.register(2, secondBroker);
    return cluster.grow(offsets)[0];
  };
  assert.deepEqual(grown({}, {}, {}), [2]);
  assert.deepEqual(grown({ 'offsets.topic.replication.factor': '1' }, {}, {}), []);
  assert.deepEqual(grown({}, { 'millrace.accepted.replication.factor': '1' }, {}), []);
  assert.deepEqual(grown({}, {}, { features: [] }), []);
});
