/** Injects faults into the leaders, coordinators, group members and network of an embedded cluster. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Consumer } from '@platformatic/kafka';
import { Kafka, logLevel } from 'kafkajs';
import { describeAnyGroup } from '#client/any-group.ts';
import { connect } from '#client/client.ts';
import { findCoordinator } from '#client/groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { startCluster } from '#features/embed/index.ts';
import { until } from '../../../support/nodes/until.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';

const properties = {
  'group.consumer.heartbeat.interval.ms': 50,
  'group.consumer.min.heartbeat.interval.ms': 50,
  'group.consumer.assignment.interval.ms': 0,
};
const cluster = await startCluster({ properties, topics: { orders: { partitions: 4 }, cut: {} }, logLevel: 'error' });
const { faults } = cluster;
const client = await connect({ bootstrap: cluster.address });
after(() => client.close().then(() => cluster.stop()));

const memberIds = async (group: string) =>
  (await describeAnyGroup(client, group)).members.map(({ memberId }) => memberId);

test('a classic group member rejoins after a rebalance, a coordinator move and its removal', async () => {
  const kafka = new Kafka({ brokers: cluster.address.split(','), clientId: 'ada', logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: 'classic', maxWaitTimeInMs: 50, heartbeatInterval: 50 });
  const joins: string[] = [];
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => void joins.push(payload.memberId));
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run({ eachMessage: async () => {} });
  await faults.rebalance('classic');
  await until(() => joins.length > 1);
  await cluster.groupIsStable('classic');
  assert.deepEqual(await memberIds('classic'), [joins[0]]);

  const before = await findCoordinator(client, 'classic');
  const moved = await faults.moveCoordinator('classic');
  assert.notEqual(moved, before.nodeId);
  assert.equal((await findCoordinator(client, 'classic')).nodeId, moved);

  await assert.rejects(faults.expel('classic', { clientId: 'bob' }), /^RangeError: clientId: /);
  const expelled = await faults.expel('classic', { clientId: 'ada' });
  await until(() => joins.at(-1) !== expelled);
  await consumer.disconnect();
});

test('a member of a consumer group has to revoke partitions in a rebalance, and gets them back', async () => {
  const bootstrapBrokers = cluster.address.split(',');
  const consumer = new Consumer({ clientId: 'new', groupId: 'new', bootstrapBrokers, groupProtocol: 'consumer' });
  const stream = (await consumer.consume({ topics: ['orders'], maxWaitTime: 50 })).resume();
  const described = () => describeAnyGroup(client, 'new');
  const hasAll = async () => (await described()).members[0]?.assignment.length === 4;
  await cluster.groupIsStable('new');
  await until(hasAll);
  const { epoch } = await described();
  await faults.rebalance('new');
  await until(hasAll);
  assert.equal((await described()).epoch, epoch! + 2);
  const [member] = await memberIds('new');
  assert.equal(await faults.expel('new'), member);
  assert.ok((await described()).epoch! > epoch! + 2);
  await stream.close();
  await consumer.close(true);
});

test('a member of a share group can be expelled', async () => {
  await using consumer = client.shareConsumer({ group: 'shared', topics: ['orders'] });
  await consumer.read({ maxWaitMs: 10 });
  await cluster.produce('orders', ['a']);
  await until(async () => (await memberIds('shared').catch(() => [])).length === 1);
  await assert.rejects(faults.rebalance('shared'), /^RangeError: group: shared is a share group/);
  const { epoch } = await describeAnyGroup(client, 'shared');
  await faults.expel('shared');
  assert.ok((await describeAnyGroup(client, 'shared')).epoch! > epoch!);
});

test('an isolated leader acknowledges no acks=all write, and truncates its log when it reconnects', async () => {
  const expected: string[] = [];
  for (const { id, address } of cluster.nodes) {
    await until(async () => {
      const { topics } = await client.call(apiKey.Metadata, { topics: [{ name: 'cut' }] }, { node: id });
      return topics[0]!.partitions[0]!.isrNodes.length === 3;
    });
    assert.equal(await faults.moveLeader('cut', 0, { to: id }), id);
    await using stale = await connect({ bootstrap: address });
    await faults.isolate(id);
    const topicData = [{ name: 'cut', partitionData: [{ index: 0, records: testBatch({ timestampMs: Date.now() }) }] }];
    const { responses } = await stale.call(
      apiKey.Produce,
      { acks: -1, timeoutMs: 100, topicData },
      { node: id, newestVersion: 12 },
    );
    assert.equal(responses[0]!.partitionResponses[0]!.errorCode, errorCode.REQUEST_TIMED_OUT);
    expected.push(`without ${id}`);
    await cluster.produce('cut', [`without ${id}`]);
    await faults.heal();
    assert.ok((await client.admin.topic('cut')).partitions[0]!.inSyncReplicas.includes(id));
  }
  assert.deepEqual(
    (await cluster.read('cut')).map(({ value }) => value),
    expected,
  );
});

test('a fault with a nonexistent target names the offending field', async () => {
  const cases: [Promise<unknown>, string][] = [
    [faults.moveLeader('none', 0), 'topic'],
    [faults.moveLeader('orders', 4), 'partition'],
    [faults.moveLeader('orders', 0, { to: 9 }), 'to'],
    [faults.rebalance('none'), 'group'],
    [faults.expel('none'), 'group'],
    [faults.fenceProducer('none'), 'transactionalId'],
    [faults.isolate(4), 'nodeId'],
  ];
  await Promise.all(cases.map(([call, field]) => assert.rejects(call, new RegExp(`^RangeError: ${field}: `))));
});
