/** Uses `broker.clock.advance` to skip hours without waiting. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { connect } from '#client/client.ts';
import { describeGroup } from '#client/groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { describeTransaction } from '#features/common/transactions/coordinated.ts';
import { startBroker } from '#features/embed/index.ts';
import { type Job, openQueue } from '#features/embed/queue.ts';
import { eventually } from '../../../support/nodes/until.ts';

const hourMs = 3_600_000;
const properties = {
  'group.share.record.lock.duration.ms': hourMs,
  'group.share.max.record.lock.duration.ms': hourMs,
  'log.retention.check.interval.ms': 1000 * hourMs,
  'log.initial.task.delay.ms': 1000 * hourMs,
};
const broker = await startBroker({ properties, logLevel: 'error' });
const client = await connect({ bootstrap: broker.address });
const kafka = new Kafka({ brokers: [broker.address], logLevel: logLevel.NOTHING });
after(() => client.close().then(() => broker.stop()));

const valuesIn = async (topic: string, count = 0) => (await broker.read(topic, { count })).map(({ value }) => value);

test('delayed records become due in order, even after a restart', async () => {
  await broker.createTopics({ delayed: { configs: { 'millrace.delayed.delivery': true } } });
  const after = (hours: number) => ({ value: `${hours}`, headers: { 'millrace.deliver-after': `${hours * hourMs}` } });
  await broker.produce('delayed', [after(3), after(1)]);
  await broker.clock.advance(2 * hourMs);
  assert.deepEqual(await valuesIn('delayed'), ['1']);
  await broker.node.stop();
  await broker.clock.advance(2 * hourMs);
  await broker.node.start();
  assert.deepEqual(await valuesIn('delayed', 2), ['1', '3']);
  assert.equal(Math.round((broker.clock.now() - Date.now()) / hourMs), 4);
});

test('retention deletes only expired records', async () => {
  await broker.createTopics({
    kept: { configs: { 'retention.ms': 48 * hourMs } },
    gone: { configs: { 'retention.ms': hourMs } },
  });
  for (const topic of ['kept', 'gone']) await broker.produce(topic, [{ value: 'a', timestampMs: broker.clock.now() }]);
  await broker.clock.advance(2 * hourMs);
  assert.deepEqual(await valuesIn('gone'), []);
  assert.deepEqual(await valuesIn('kept'), ['a']);
});

test('a transaction times out', async () => {
  await broker.createTopics(['paid']);
  const createPartitioner = Partitioners.DefaultPartitioner;
  const producer = kafka.producer({ transactionalId: 'slow', transactionTimeout: hourMs / 4, createPartitioner });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'paid', messages: [{ value: 'a' }] });
  await broker.clock.advance(hourMs / 8);
  assert.equal((await describeTransaction(client, 'slow')).transactionState, 'Ongoing');
  await broker.clock.advance(hourMs / 4);
  assert.equal((await describeTransaction(client, 'slow')).transactionState, 'CompleteAbort');
  await assert.rejects(transaction.commit());
  await producer.disconnect();
});

test('a share lock expires, but member sessions do not', async () => {
  await broker.createTopics(['jobs']);
  const configs = [{ name: 'share.auto.offset.reset', value: 'earliest', configOperation: 0 }];
  await client.call(apiKey.IncrementalAlterConfigs, {
    resources: [{ resourceType: 32, resourceName: 'workers', configs }],
  });
  await broker.produce('jobs', ['a']);
  const consumer = kafka.consumer({ groupId: 'readers', maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topic: 'jobs' });
  await consumer.run({ eachMessage: async () => {} });
  const memberIds = async () => (await describeGroup(client, 'readers')).members.map(({ memberId }) => memberId);
  const before = await memberIds();
  await using first = client.shareConsumer({ group: 'workers', topics: ['jobs'] });
  await eventually(async () => (await first.read({ maxWaitMs: 100 }))[0]);
  await using second = client.shareConsumer({ group: 'workers', topics: ['jobs'] });
  assert.deepEqual(await second.read({ maxWaitMs: 200 }), []);
  await broker.clock.advance(2 * hourMs);
  assert.equal((await eventually(async () => (await second.read({ maxWaitMs: 100 }))[0])).deliveryCount, 2);
  assert.deepEqual([before.length, await memberIds()], [1, before]);
  await consumer.disconnect();
});

test('the clock only goes forward', async () => {
  for (const ms of [-1, 0.5, Number.NaN, 1e15])
    await assert.rejects(broker.clock.advance(ms), /^RangeError: ms: an integer/);
});

test("the test helpers and the job queue use the broker's clock, even under fake timers", async (t) => {
  t.mock.timers.enable();
  await broker.createTopics(['followed']);
  await using queue = await openQueue({ brokers: broker.address, topic: 'followed', group: 'followed' });
  await broker.clock.advance(200 * hourMs);
  assert.deepEqual(await valuesIn('followed'), []);
  await queue.add(1);
  await broker.clock.advance(1000);
  await broker.produce('followed', ['2']);
  const records = await broker.read('followed');
  assert.deepEqual(
    records.map(({ timestampMs }) => broker.clock.now() - timestampMs < hourMs),
    [true, true],
  );
  const started = Promise.withResolvers<Job>();
  queue.work((job) => new Promise(() => started.resolve(job)), { closeTimeoutMs: 0, onLost: () => {} });
  await broker.groupIsStable('followed');
  const { signal } = await started.promise;
  await broker.clock.advance(hourMs);
  assert.ok(signal.aborted);
});
