import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  clientPrefix,
  definitionPrefix,
  type MirrorDefinition,
  mirrorNameKey,
  sourceEpochKey,
  sourceTopicIdKey,
} from '#engine/base/mirror.ts';
import { createTopics } from '#engine/controller/apis/19-create-topics.ts';
import { createPartitions } from '#engine/controller/apis/37-create-partitions.ts';
import { incrementalAlterConfigs } from '#engine/controller/apis/44-incremental-alter-configs.ts';
import { configOperation, configResourceType } from '#engine/metadata/config/codes.ts';
import * as createTopicsCodec from '#engine/protocol/generated/create-topics-request.js';
import { overTheWire } from '../../../golden/generated-codec.ts';
import { assignedTopic, DecisionFixture } from '../../../support/worlds/controller-fixture.ts';

const definition: MirrorDefinition = {
  version: 1,
  state: 'MIRRORING',
  bootstrapServers: 'east:9092',
  sourceClusterId: 'east',
  topicsInclude: ['.*'],
  topicsExclude: [],
  groupsInclude: [],
  groupsExclude: [],
  topicPropertiesExclude: [],
  copiesAcls: false,
  schemaRegistryUrl: null,
  throttledRate: null,
  replicationFactor: null,
  refreshIntervalMs: 1000,
  isReverse: false,
  level: 2,
};

class Controller extends DecisionFixture {
  /** Returns the error message, or `ok`. */
  alter(resourceType: number, resourceName: string, values: Record<string, string | null>): string {
    const configs = Object.entries(values).map(([name, value]) => {
      return { name, value, configOperation: value === null ? configOperation.delete : configOperation.set };
    });
    const request = { resources: [{ resourceType, resourceName, configs }], validateOnly: false };
    const [response] = this.run(incrementalAlterConfigs, 1, request).response.responses!;
    return response.errorCode === 0 ? 'ok' : response.errorMessage!;
  }

  store(changes: Partial<MirrorDefinition> | null, name = 'east', client = '{}'): string {
    const text = changes && JSON.stringify({ ...definition, ...changes });
    return this.alter(configResourceType.broker, '', {
      [definitionPrefix + name]: text,
      [clientPrefix + name]: text && client,
    });
  }

  alterTopic(values: Record<string, string | null>): string {
    return this.alter(configResourceType.topic, 'orders', values);
  }

  createOrders(configs: Record<string, string>, leaderEpoch?: number): string {
    const restoredTopic =
      leaderEpoch === undefined ? undefined : { topicId: 'OLW_-dMFRtW3H0fKVauU7w', leaderEpoch, nextProducerId: 0n };
    const topics = [{ ...assignedTopic('orders', [[1], [1]], configs), restoredTopic }];
    const [result] = this.run(createTopics, 7, overTheWire(createTopicsCodec, { topics }, 7)).response.topics!;
    return result.errorCode === 0 ? 'ok' : result.errorMessage!;
  }

  get epochs(): number[] {
    const { committed } = this.image;
    return committed
      .partitions(committed.topicByName('orders')!.id)!
      .states()
      .map(({ leaderEpoch }) => leaderEpoch);
  }
}

test('a mirror update must have the next version, and a stopped mirror cannot be restarted', () => {
  const controller = new Controller();
  assert.match(controller.store({ version: 2 }), /must be 1/);
  assert.equal(controller.store({}), 'ok');
  assert.equal(controller.store({}), 'ok', 'a repeated request changes nothing');
  assert.match(controller.store({}, 'east', '{"a":"b"}'), /must be 2/);
  assert.match(controller.store(null), /cannot be removed before it is stopped/);
  assert.equal(controller.store({ version: 2, state: 'STOPPED' }), 'ok');
  assert.match(controller.store({ version: 2, state: 'PAUSED' }), /is stopped/);
  assert.match(controller.store({ version: 3 }), /is stopped/);
  assert.equal(controller.store(null), 'ok');
  assert.equal(controller.store({}), 'ok');
});

test('an invalid mirror is refused with its cause, which never quotes the client properties', () => {
  const controller = new Controller();
  assert.match(controller.store({}, 'a b'), /The name of a mirror/);
  assert.match(controller.store({ refreshIntervalMs: 0 }), /\/refreshIntervalMs must be a whole number/);
  assert.equal(
    controller.store({}, 'east', 'password=hush'),
    'The client properties of the mirror east are invalid: the value must be JSON.',
  );
  const text = JSON.stringify(definition);
  assert.match(
    controller.alter(configResourceType.broker, '', { [`${definitionPrefix}east`]: text }),
    /they are missing/,
  );
  assert.match(
    controller.alter(configResourceType.broker, '', { [`${clientPrefix}east`]: '{}' }),
    /belongs to no mirror/,
  );
  assert.match(
    controller.alter(configResourceType.broker, '1', { [`${definitionPrefix}east`]: text }),
    /only be set for all brokers/,
  );
});

test('stored credentials are not sent to another address', () => {
  const controller = new Controller();
  const secret = '{"sasl.jaas.config":"hush"}';
  controller.store({}, 'east', secret);
  controller.store({}, 'open');
  const alter = (name: string, changes: Partial<MirrorDefinition>) =>
    controller.alter(configResourceType.broker, '', {
      [definitionPrefix + name]: JSON.stringify({ ...definition, version: 2, ...changes }),
    });
  for (const changes of [{ bootstrapServers: 'other:9092' }, { schemaRegistryUrl: 'http://other' }]) {
    assert.match(alter('east', changes), /only together with its client properties/);
  }
  assert.equal(alter('open', { bootstrapServers: 'other:9092' }), 'ok');
  assert.equal(controller.store({ version: 2, bootstrapServers: 'other:9092' }, 'east', secret), 'ok');
});

test('only a running mirror can create a mirrored topic, which stays read-only until the mirror is stopped', () => {
  const controller = new Controller();
  const configs = { [mirrorNameKey]: 'east', [sourceTopicIdKey]: 'a' };
  assert.match(controller.createOrders(configs, 200_005), /no running mirror east/);
  controller.store({});
  controller.store({}, 'west');
  assert.match(controller.createOrders(configs), /Only a mirror may set/);
  assert.equal(controller.createOrders(configs, 200_005), 'ok');
  for (const change of [{ [mirrorNameKey]: 'west' }, { [sourceTopicIdKey]: 'b' }, { [sourceTopicIdKey]: null }]) {
    assert.match(controller.alterTopic(change), /cannot change/);
  }
  for (const value of [null, '']) assert.match(controller.alterTopic({ [mirrorNameKey]: value }), /stays read-only/);
  assert.match(controller.alterTopic({ 'millrace.restore.source': 'x' }), /restored and mirrored at once/);
  assert.equal(controller.alterTopic({ 'min.insync.replicas': '2' }), 'ok');

  const grown = { topics: [{ name: 'orders', count: 3, assignments: null }], timeoutMs: 0, validateOnly: false };
  controller.run(createPartitions, 3, grown);
  assert.deepEqual(controller.epochs, [200_005, 200_005]);
  controller.run(createPartitions, 3, { ...grown, isFromMirror: true });
  assert.deepEqual(controller.epochs, [200_005, 200_005, 200_005]);

  controller.store({ version: 2, state: 'STOPPED' });
  assert.match(controller.store(null), /while some of its topics are read-only/);
  assert.equal(controller.alterTopic({ [mirrorNameKey]: null }), 'ok');
  assert.equal(controller.store(null), 'ok');
});

test('only a reverse mirror can adopt an existing topic, and adoption bumps the leader epochs once', () => {
  const controller = new Controller();
  controller.createOrders({});
  controller.store({});
  controller.store({ isReverse: true }, 'back');
  assert.match(controller.alterTopic({ [mirrorNameKey]: 'east' }), /Only a reverse mirror/);
  for (let attempt = 0; attempt < 2; attempt++) {
    assert.equal(controller.alterTopic({ [mirrorNameKey]: 'back' }), 'ok');
    assert.deepEqual(controller.epochs, [400_000, 400_000]);
  }
});

test('mirroring of a stopped topic can resume only after the topic has been made writable', () => {
  const controller = new Controller();
  controller.store({});
  controller.createOrders({ [mirrorNameKey]: 'east' }, 200_000);
  assert.match(controller.alterTopic({ 'retention.ms': '5' }), /copies retention.ms from its source/);
  assert.equal(controller.alterTopic({ 'retention.ms': '5', [sourceTopicIdKey]: null }), 'ok');
  assert.equal(controller.alterTopic({ 'min.insync.replicas': '2' }), 'ok');
  assert.equal(controller.store({ version: 2, stoppedTopics: ['orders'] }), 'ok');
  assert.match(controller.store({ version: 3 }), /must be finished first/);
  const resumed = { version: 3, stoppedTopics: [], resumedTopics: ['orders'] };
  assert.match(controller.store(resumed), /must be finished first/);
  assert.equal(controller.alterTopic({ [mirrorNameKey]: null }), 'ok');
  assert.notEqual(controller.alterTopic({ [mirrorNameKey]: 'east' }), 'ok');
  assert.equal(controller.store(resumed), 'ok');
  assert.equal(controller.alterTopic({ [mirrorNameKey]: 'east' }), 'ok');
});

test('leader epochs are raised above those of the source topic, and never decrease', () => {
  const controller = new Controller();
  controller.createOrders({});
  controller.store({ isReverse: true });
  for (const [source, expected] of [
    [600_000, 800_000],
    [5, 800_000],
    [1_000_000, 1_200_000],
  ]) {
    assert.equal(controller.alterTopic({ [mirrorNameKey]: 'east', [sourceEpochKey]: String(source) }), 'ok');
    assert.deepEqual(controller.epochs, [expected, expected]);
  }
});
