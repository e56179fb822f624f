/** The REST proxy's v2 consumers behave as the Java consumer behind Confluent's proxy does. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '#client/client.ts';
import { missingTopicCheckMs } from '#client/reader.ts';
import { type Broker, startBroker } from '#features/embed/index.ts';
import type { Gateway } from '#features/gateway/gateway.ts';
import { startGatewayBeside } from '../../../support/nodes/gateway-beside.ts';
import { until } from '../../../support/nodes/until.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { callProxy } from './proxy-calls.ts';
import { ConsumerSequence } from './sequence.ts';

let broker: Broker;
let gateway: Gateway;
let client: Client;
let root: string;
const logger = new MemoryLogger();

before(async () => {
  broker = await startBroker();
  gateway = await startGatewayBeside(broker.address, logger);
  client = await connect({ bootstrap: broker.address });
  root = `http://127.0.0.1:${gateway.ports[0]}`;
});

after(async () => {
  await client?.close();
  await gateway?.[Symbol.asyncDispose]();
  await broker?.stop();
  assert.deepEqual(logger.lines, []);
});

/** Creates a consumer in a group of its own. */
async function consumerIn(group: string, settings: object = {}) {
  const body = { name: 'c', 'auto.offset.reset': 'earliest', ...settings };
  assert.equal((await callProxy('POST', `${root}/consumers/${group}`, body)).status, 200);
  const call = (method: string, path: string, body?: object) =>
    callProxy(method, `${root}/consumers/${group}/instances/c${path}`, body);
  const read = async (timeoutMs: number): Promise<string[]> => {
    const { records, message } = await call('GET', `/records?timeout=${timeoutMs}`);
    assert.ok(records !== undefined, message);
    return records.map(({ topic, offset }) => `${topic}@${offset}`);
  };
  const next = async (timeoutMs = 200): Promise<string[]> => {
    const found: string[] = [];
    await until(async () => found.push(...(await read(timeoutMs))) > 0, `${group} reads a record`);
    return found;
  };
  const assign = (...topics: string[]) => call('POST', '/assignments', { partitions: topics.map(firstOf) });
  return { call, read, next, assign };
}

const firstOf = (topic: string) => ({ topic, partition: 0 });
const produce = (topic: string, value = 'v') => broker.produce(topic, [{ value }]);

async function createWithRecord(name: string): Promise<void> {
  await client.admin.createTopic({ name, partitions: 1 });
  await produce(name);
}

describe('seeded sequences of requests agree with the model', { concurrency: 8 }, () => {
  for (const seed of freshSeeds(8)) {
    test(`seed ${seed}`, async () => {
      await using producer = client.producer({ lingerMs: 0 });
      const sequence = new ConsumerSequence(seed, root, producer);
      await sequence.run(client, 80).catch((cause: unknown) => {
        throw new Error(`seed ${seed} failed after:\n${sequence.trace.join('\n')}`, { cause });
      });
      assert.ok(sequence.recordCount > 0);
    });
  }
});

describe('reads', { concurrency: true }, () => {
  test('with a large fetch.min.bytes, a read returns the waiting records when it times out', async () => {
    await createWithRecord('few');
    const consumer = await consumerIn('few', { 'fetch.min.bytes': 100_000, 'consumer.request.timeout.ms': 60_000 });
    await consumer.assign('few');
    assert.deepEqual(await consumer.next(), ['few@0']);
    // With the largest timeout, only the second record can end this read.
    await produce('few');
    const reading = consumer.read(60_000);
    await produce('few', 'v'.repeat(100_000));
    assert.deepEqual(await reading, ['few@1', 'few@2']);
  });

  test('a rebalance ends a read that waits for fetch.min.bytes, which neither repeats nor commits its records', async () => {
    await createWithRecord('shared');
    const consumer = await consumerIn('shared', { 'fetch.min.bytes': 100_000, 'consumer.request.timeout.ms': 60_000 });
    await consumer.call('POST', '/subscription', { topics: ['shared'] });
    assert.deepEqual(await consumer.next(), ['shared@0']);
    await produce('shared');
    const reading = consumer.read(60_000);
    const committed = async () => (await consumer.call('GET', '/offsets', { partitions: [firstOf('shared')] })).offsets;
    await using other = client.reader({ topics: ['other'], group: 'shared' });
    await other.read({ maxWaitMs: 0 });
    assert.deepEqual(await reading, ['shared@1']);
    assert.notEqual((await committed())![0]?.offset, 2);
    await produce('shared');
    assert.deepEqual(await consumer.next(), ['shared@2']);
  });
});

describe('missing topics', { concurrency: true }, () => {
  test('a subscription finds a topic that is created later', async () => {
    await createWithRecord('early');
    const consumer = await consumerIn('later');
    await consumer.call('POST', '/subscription', { topics: ['early', 'later'] });
    assert.deepEqual(await consumer.next(), ['early@0']);
    await createWithRecord('later');
    assert.deepEqual(await consumer.next(), ['later@0']);
  });

  test('reads that do not wait return records while a subscribed topic is missing', async () => {
    await createWithRecord('sparse');
    const consumer = await consumerIn('sparse');
    await consumer.call('POST', '/subscription', { topics: ['sparse', 'never'] });
    assert.deepEqual(await consumer.next(), ['sparse@0']);
    await produce('sparse');
    const found: string[] = [];
    await until(async () => {
      // After this pause, each read is due to look for the missing topic.
      await sleep(missingTopicCheckMs + 50);
      return found.push(...(await consumer.read(0))) > 0;
    }, 'the second record is read');
    assert.deepEqual(found, ['sparse@1']);
  });

  test('an assigned partition that does not exist yet does not hold up the others', async () => {
    await createWithRecord('present');
    const consumer = await consumerIn('absent');
    await consumer.assign('absent', 'present');
    assert.deepEqual(await consumer.next(), ['present@0']);
    await createWithRecord('absent');
    assert.deepEqual(await consumer.next(), ['absent@0']);
  });

  test('the auto-commit of a deleted topic does not keep a consumer from changing its subscription', async () => {
    await Promise.all(['deleted', 'kept'].map(createWithRecord));
    const consumer = await consumerIn('deleted');
    await consumer.call('POST', '/subscription', { topics: ['deleted'] });
    await consumer.next();
    await client.admin.deleteTopic('deleted');
    await consumer.call('POST', '/subscription', { topics: ['kept'] });
    assert.deepEqual(await consumer.next(), ['kept@0']);
  });
});

describe('settings and empty values', { concurrency: true }, () => {
  test('with auto.offset.reset=none, reads fail until a seek gives a valid position', async () => {
    await createWithRecord('none');
    const consumer = await consumerIn('none', { 'auto.offset.reset': 'none' });
    const seek = (offset: number) => consumer.call('POST', '/positions', { offsets: [{ ...firstOf('none'), offset }] });
    await consumer.call('POST', '/subscription', { topics: ['none'] });
    assert.match((await consumer.call('GET', '/records?timeout=60000')).message!, /no reset policy/);
    await seek(5);
    assert.equal((await consumer.call('GET', '/records?timeout=60000')).error_code, 40002);
    await seek(0);
    assert.deepEqual(await consumer.next(), ['none@0']);
  });

  test('with auto.offset.reset=by_duration, a consumer skips older records', async () => {
    await client.admin.createTopic({ name: 'aged', partitions: 1 });
    await using producer = client.producer();
    await producer.send({ topic: 'aged', value: 'v', timestampMs: Date.now() - 2 * 86_400_000 });
    await produce('aged');
    const consumer = await consumerIn('aged', { 'auto.offset.reset': 'by_duration:P1D' });
    await consumer.assign('aged');
    assert.deepEqual(await consumer.next(), ['aged@1']);
    const invalid = await callProxy('POST', `${root}/consumers/aged`, { 'auto.offset.reset': 'by_duration:soon' });
    assert.equal(invalid.error_code, 42204);
  });

  test('a read after an empty list returns no records, and one without a subscription is refused', async () => {
    const consumer = await consumerIn('empty');
    for (const choose of [() => consumer.assign(), () => consumer.call('POST', '/subscription', { topics: [] })]) {
      assert.equal((await consumer.call('GET', '/records')).error_code, 40903);
      await choose();
      assert.deepEqual(await consumer.read(1), []);
      await consumer.call('DELETE', '/subscription');
    }
  });

  test('an empty topic_pattern or an empty list of topics does not override the other field', async () => {
    await createWithRecord('both');
    const bodies = [
      { topics: ['both'], topic_pattern: '' },
      { topics: [], topic_pattern: 'bot.' },
    ];
    for (const [index, body] of bodies.entries()) {
      const consumer = await consumerIn(`both${index}`);
      await consumer.call('POST', '/subscription', body);
      assert.deepEqual(await consumer.next(), ['both@0']);
    }
  });
});
