import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { FindCoordinatorResponse } from '#engine/protocol/generated/find-coordinator-response.js';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { brokerView, FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

async function find(broker: FakeBroker, version: number, message: object): Promise<FindCoordinatorResponse> {
  return (await broker.call(apiKey.FindCoordinator, version, message)) as FindCoordinatorResponse;
}

const threeBrokers = [brokerView(1), brokerView(2), brokerView(3, { fenced: true })];
const nobody = { nodeId: -1, host: '', port: -1 };

test('the first coordinator lookup creates the offsets topic as configured, and waits for it', async () => {
  const properties = {
    'offsets.topic.num.partitions': '7',
    'offsets.topic.replication.factor': '2',
    'offsets.topic.segment.bytes': '5000000',
  };
  const broker = new FakeBroker({ properties });
  broker.onCreateInternal = ({ name, numPartitions }) => {
    broker.addTopic(name, { partitions: numPartitions, isInternal: true });
    return 0;
  };
  const { coordinators } = await find(broker, 4, { coordinatorKeys: ['g', 'h'] });
  assert.deepEqual(
    coordinators.map(({ key, nodeId, host, port, errorCode: code }) => [key, nodeId, host, port, code]),
    [
      ['g', 1, 'host1', 9001, 0],
      ['h', 1, 'host1', 9001, 0],
    ],
  );
  await find(broker, 4, { coordinatorKeys: ['g'] });
  assert.deepEqual(broker.internalTopics, [
    {
      keys: 'offsets.topic',
      subject: 'groups',
      name: '__consumer_offsets',
      numPartitions: 7,
      replicationFactor: 2,
      configs: [
        { name: 'cleanup.policy', value: 'compact' },
        { name: 'segment.bytes', value: '5000000' },
        { name: 'compression.type', value: 'producer' },
      ],
    },
  ]);
});

test('a failure to create the offsets topic is logged and returns COORDINATOR_NOT_AVAILABLE', async () => {
  const broker = new FakeBroker();
  broker.onCreateInternal = () => errorCode.INVALID_REPLICATION_FACTOR;
  for (let version = 0; version <= 3; version++) {
    const { errorCode: code, nodeId, host, port } = await find(broker, version, { key: 'g' });
    assert.deepEqual([code, { nodeId, host, port }], [errorCode.COORDINATOR_NOT_AVAILABLE, nobody]);
  }
  const { coordinators } = await find(broker, 6, { coordinatorKeys: ['g'] });
  assert.equal(coordinators[0]!.errorCode, errorCode.COORDINATOR_NOT_AVAILABLE);
  assert.ok(
    broker.logger.lines.some(({ level, message }) => level === 'warn' && /groups have no coordinator/.test(message)),
  );
});

test('a coordinator topic stores no default minimum ISR while there are fewer than three brokers', async () => {
  for (const [properties, stored] of [
    [{}, undefined],
    [{ 'transaction.state.log.min.isr': '2' }, '2'],
  ] as const) {
    const broker = new FakeBroker({ properties, brokers: [brokerView(1), brokerView(2)] });
    await find(broker, 6, { keyType: 1, coordinatorKeys: ['x'] });
    const { replicationFactor, configs } = broker.internalTopics[0]!;
    assert.deepEqual(
      [replicationFactor, configs.find(({ name }) => name === 'min.insync.replicas')?.value],
      [3, stored],
    );
  }
});

test('no coordinator is available if the leader of the offsets partition is unreachable', async () => {
  const fenced = brokerView(2, { fenced: true });
  const elsewhere = { listener: 'OTHER', host: 'h', port: 1, securityProtocol: 0 };
  const brokers = [brokerView(1), fenced, brokerView(3, { endpoints: [elsewhere] })];
  for (const leader of [-1, 2, 3, 4]) {
    const broker = new FakeBroker({ brokers });
    broker.addTopic('__consumer_offsets', { partitions: 5, state: { leader } });
    const { coordinators } = await find(broker, 4, { coordinatorKeys: ['g'] });
    const { nodeId, host, port, errorCode: code } = coordinators[0]!;
    assert.deepEqual([code, { nodeId, host, port }], [errorCode.COORDINATOR_NOT_AVAILABLE, nobody], `leader ${leader}`);
  }
});

test("the share state topic's default replication factor is capped by that of the offsets topic", async () => {
  const key = 'a:b:AAAAAAAAAAAAAAAAAAAAAg:3';
  for (const [properties, replicas, inSync] of [
    [{ 'offsets.topic.replication.factor': '1' }, 1, undefined],
    [{ 'offsets.topic.replication.factor': '5' }, 3, '2'],
    [{ 'offsets.topic.replication.factor': '1', 'share.coordinator.state.topic.replication.factor': '3' }, 3, '2'],
  ] as const) {
    const broker = new FakeBroker({ properties, brokers: threeBrokers });
    broker.onCreateInternal = ({ name, numPartitions }) => {
      broker.addTopic(name, { partitions: numPartitions, isInternal: true });
      return 0;
    };
    const old = await find(broker, 5, { keyType: 2, coordinatorKeys: [key] });
    assert.equal(old.coordinators[0]!.errorCode, errorCode.INVALID_REQUEST);
    const { coordinators } = await find(broker, 6, { keyType: 2, coordinatorKeys: [key, ':AAAAAAAAAAAAAAAAAAAAAg:3'] });
    assert.deepEqual(
      coordinators.map(({ nodeId }) => nodeId),
      [1, -1],
    );
    const { name, replicationFactor, configs } = broker.internalTopics[0]!;
    assert.deepEqual([name, replicationFactor], ['__share_group_state', replicas]);
    assert.equal(configs.find((config) => config.name === 'min.insync.replicas')?.value, inSync);
  }
});

test('a malformed share partition key or an unknown key type creates no topic', async () => {
  const broker = new FakeBroker();
  for (const keyType of [2, 9]) {
    const { coordinators } = await find(broker, 6, { keyType, coordinatorKeys: ['x'] });
    assert.equal(coordinators[0]!.errorCode, errorCode.INVALID_REQUEST);
    assert.equal((await find(broker, 3, { keyType, key: 'x' })).errorCode, errorCode.INVALID_REQUEST);
  }
  assert.deepEqual(broker.internalTopics, []);
});

test('the transaction coordinator is the leader of the state partition, whose topic is created on demand', async () => {
  const broker = new FakeBroker({ brokers: threeBrokers });
  broker.onCreateInternal = ({ name, numPartitions }) => {
    broker.addTopic(name, { partitions: numPartitions, isInternal: true, state: { leader: 2 } });
    return 0;
  };
  const { coordinators } = await find(broker, 6, { keyType: 1, coordinatorKeys: ['x'] });
  assert.deepEqual([coordinators[0]!.errorCode, coordinators[0]!.nodeId], [0, 2]);
  assert.equal(broker.internalTopics[0]!.name, '__transaction_state');
  const settings = Object.fromEntries(broker.internalTopics[0]!.configs.map(({ name, value }) => [name, value]));
  assert.equal(settings['cleanup.policy'], 'compact');
  assert.equal(settings['min.insync.replicas'], '2');
});

test("a group request goes to the shard that owns the group's partition", async () => {
  const owners = new Map<number, number>();
  const broker = new FakeBroker({
    shards: 3,
    groups: (owner, { row }) => {
      owners.set(row, owner);
      return { errorCode: 0, reply: { errorCode: 0 } };
    },
  });
  broker.addTopic('__consumer_offsets', { partitions: 10 });
  for (const groupId of ['a', 'b', 'c', 'd']) {
    owners.clear();
    await broker.call(apiKey.Heartbeat, 4, { groupId, generationId: 1, memberId: 'm' });
    const partition = partitionOfGroup(groupId, 10);
    const row = broker.rowOf('__consumer_offsets', partition);
    const nameHash = broker.metadata.topics.nameHashOf(broker.metadata.topics.findByNameString('__consumer_offsets'));
    assert.deepEqual([...owners], [[row, ((nameHash >>> 0) + partition) % 3]]);
  }
});
