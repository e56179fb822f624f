/** The schemas topic under lost responses, reader failures and topic recreation. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import type { RecordReader } from '#client/reader.ts';
import { SchemaIds } from '#engine/base/schema-ids.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { KafkaSchemaLog } from '#features/common/schemas/schema-log.ts';
import { RegistryState } from '#features/common/schemas/state.ts';
import type { StoredRecord } from '#features/common/schemas/stored-records.ts';
import { type Broker, startBroker } from '#features/embed/index.ts';
import { Registry } from '#features/gateway/registry/registry.ts';
import { registryWarnings } from '#features/health/schemas.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { eventually } from '../../support/nodes/until.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';

const compacted = { 'cleanup.policy': 'compact' };

let broker: Broker;
let client: Client;

before(async () => {
  broker = await startBroker();
  client = await connect({ bootstrap: broker.address });
});

after(async () => {
  await client?.close();
  await broker?.stop();
});

class CountingState extends RegistryState {
  applied = 0;

  override apply(record: StoredRecord): void {
    this.applied++;
    super.apply(record);
  }
}

/** Opens a registry whose client methods are overridden by `changed`. */
function open(name: string, changed: Partial<Pick<Client, 'call' | 'reader'>> = {}, writer = client) {
  const problems: (string | undefined)[] = [];
  const own: Client = new Proxy(client, {
    get: (_, key) => {
      const value = changed[key as 'call'] ?? client[key as 'call'];
      return typeof value === 'function' ? value.bind(client) : value;
    },
  });
  const state = new CountingState();
  const log = new KafkaSchemaLog({
    client: async () => own,
    writer: async () => writer,
    state,
    topic: { name, replicationFactor: 1 },
    passedOver: (_, reason) => assert.fail(reason),
    checked: (problem) => problems.push(problem?.what),
  });
  const registry = new Registry(state, log, () => assert.fail('no schema is long'));
  const register = (subject: string) =>
    registry.register(subject, {
      content: { schemaType: 'AVRO', schema: `{"type":"enum","name":"${subject}","symbols":["A"]}`, references: [] },
      normalize: false,
    });
  return { problems, state, log, registry, register, [Symbol.asyncDispose]: () => log[Symbol.asyncDispose]() };
}

test('a schema written after a lost response is stored', async () => {
  let losesResponses = false;
  const call: Client['call'] = async (key, request, options) => {
    const response = await client.call(key, request, options);
    if (key === apiKey.Produce && losesResponses) throw new NoResponse('timeout', 'lost');
    return response;
  };
  await using one = open('lost', { call });
  await one.register('first');
  losesResponses = true;
  await assert.rejects(one.register('second'), /lost/);
  losesResponses = false;
  assert.equal((await one.register('third')).id, 3);
  await using other = open('lost');
  await other.log.ready();
  assert.deepEqual(other.state.subjects, ['first', 'second', 'third']);
});

test('requests wait until all schemas have loaded', async () => {
  await using writer = open('waited');
  await writer.register('one');
  const reads = Promise.withResolvers<void>();
  const reader: Client['reader'] = (settings) => {
    reads.resolve();
    return client.reader(settings);
  };
  await using log = open('waited', { reader });
  const first = log.log.ready();
  await reads.promise;
  await log.log.ready();
  assert.deepEqual(log.state.subjects, ['one']);
  await first;
});

test('after a failure the next reader resumes at the same offset', async () => {
  const readers: RecordReader[] = [];
  const reader: Client['reader'] = (settings) => {
    readers.push(client.reader(settings));
    return readers.at(-1)!;
  };
  await using one = open('failing', { reader });
  await one.register('first');
  const { applied } = one.state;
  await readers[0]!.close();
  // A closed reader fails like one whose broker has been down for a long time.
  await eventually(async () => {
    await one.log.ready();
    return readers.length === 2;
  }, 'another reader');
  assert.equal((await one.register('second')).id, 2);
  assert.equal(one.state.applied, applied + 1);
});

test('a topic that is recreated begins without schemas', async () => {
  await using one = open('anew');
  await one.register('first');
  await client.admin.deleteTopic('anew');
  await client.admin.createTopic({ name: 'anew', partitions: 1, replicationFactor: 1, configs: compacted });
  await eventually(async () => {
    await one.log.ready();
    return one.state.subjects.length === 0;
  }, 'the schema is forgotten');
  assert.equal((await one.register('second')).id, 1);
});

test('a caller that is not authorized to create the topic gets an error that says so', async () => {
  const createTopic = async () => {
    throw new KafkaError(errorCode.TOPIC_AUTHORIZATION_FAILED, 'CreateTopics');
  };
  const admin = new Proxy(client.admin, {
    get: (own, key) => (key === 'createTopic' ? createTopic : own[key as 'nodes'].bind(own)),
  });
  const denied = new Proxy(client, { get: (own, key) => (key === 'admin' ? admin : own[key as 'call']) });
  await using one = open('denied', {}, denied);
  await assert.rejects(one.register('first'), { code: 40301, message: /denied operation Create on the topic denied/ });
});

const setConfig = (name: string, key: string, value: string) =>
  client.call(apiKey.IncrementalAlterConfigs, {
    resources: [{ resourceType: 2, resourceName: name, configs: [{ name: key, configOperation: 0, value }] }],
  });
const warningsOf = async (name: string) => (await registryWarnings(client, name)).map(({ what }) => what).join('\n');

test('an intact topic that can expire is served, with a warning', async () => {
  await client.admin.createTopic({ name: 'expiring', partitions: 1 });
  await using one = open('expiring');
  assert.equal((await one.register('first')).id, 1);
  assert.match(await warningsOf('expiring'), /can expire \(cleanup.policy=delete, retention.ms=\d+\)/);
  await setConfig('expiring', 'retention.ms', '-1');
  assert.equal(await warningsOf('expiring'), '');
  await setConfig('expiring', 'retention.bytes', '1000000');
  assert.match(await warningsOf('expiring'), /retention.bytes=1000000/);
  await using restarted = open('expiring');
  assert.equal((await restarted.register('second')).id, 2);
});

test("an idle gateway detects when the schema topic's cleanup.policy becomes unsafe, and is fixed", async () => {
  await client.admin.createTopic({ name: 'monitored', partitions: 1, configs: compacted });
  const [logger, schemaIds] = [new MemoryLogger(), SchemaIds.allocate()];
  const options = { schemas: { name: 'monitored', replicationFactor: 1 }, schemaIds, schemaCheckIntervalMs: 10 };
  await using _gateway = await startGatewayBeside(broker.address, logger, options);
  await setConfig('monitored', 'cleanup.policy', 'delete');
  await eventually(() => new SchemaIds(schemaIds).isTopicRefused, 'the rejection');
  await setConfig('monitored', 'cleanup.policy', 'compact');
  await eventually(() => !new SchemaIds(schemaIds).isTopicRefused, 'the end of the rejection');
  assert.equal(logger.lines.filter(({ message }) => /monitored can expire.*refuses/.test(message)).length, 1);
});

test('a schema topic is rejected if it has lost records or has records outside partition 0', async () => {
  await client.admin.createTopic({ name: 'cut', partitions: 2, configs: { 'retention.ms': '-1' } });
  await using before = open('cut');
  await before.register('first');
  await broker.produce('cut', [{ key: '{}', value: '{}', partition: 1 }]);
  await assert.rejects(before.register('second'), { code: 50001, message: /records in partition 1/ });
  await client.admin.deleteRecords([{ topic: 'cut', partition: 0, offset: 2 }]);
  await setConfig('cut', 'cleanup.policy', 'compact');
  await using restarted = open('cut');
  await assert.rejects(restarted.register('second'), { code: 50001, message: /lost its records before offset 2/ });
  assert.match(await warningsOf('cut'), /lost its records before offset 2/);
});

test('a topic that is truncated below the offset already read is rejected', async () => {
  await using writer = open('shorter');
  await writer.register('first');
  // To a reader beyond the end, the log looks as it does after a truncation.
  const reader: Client['reader'] = (settings) =>
    client.reader({ ...settings, partitions: [{ topic: 'shorter', partition: 0, from: 100 }] });
  await using one = open('shorter', { reader });
  await assert.rejects(one.log.ready(), { code: errorCode.OFFSET_OUT_OF_RANGE });
  await assert.rejects(one.register('second'), { code: 50001, message: /was truncated/ });
  await one.log.check();
  assert.match(one.problems.at(-1)!, /was truncated/);
  await setConfig('shorter', 'cleanup.policy', 'delete');
  await eventually(async () => /can expire/.test(await warningsOf('shorter')), 'the new cleanup policy');
  await assert.rejects(one.register('second'), { code: 50001, message: /was truncated/ });
  await client.admin.deleteTopic('shorter');
  await client.admin.createTopic({ name: 'shorter', partitions: 1, configs: compacted });
  await one.log.check();
  assert.equal(one.problems.at(-1), undefined);
});

test('a schema stored under a legacy key also gets a tombstone for that key', async () => {
  await client.admin.createTopic({ name: 'legacy', partitions: 1, configs: compacted });
  const key = '{"subject":"old","version":1,"magic":0,"keytype":"SCHEMA"}';
  await broker.produce('legacy', [{ key, value: '{"subject":"old","version":1,"id":1,"schema":"\\"int\\""}' }]);
  await using one = open('legacy');
  await one.registry.deleteSubject('old', false);
  await one.registry.deleteSubject('old', true);
  const compactedLog = new Map((await broker.read('legacy')).map((record) => [record.key, record.value]));
  assert.equal(compactedLog.get(key), null);
  assert.equal((await one.register('new')).id, 2);
});
