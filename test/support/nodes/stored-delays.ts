/** Delayed records and retries in the stored data directories, from format version 3 on. */
import assert from 'node:assert/strict';
import { alterConfigs } from '#client/alter-configs.ts';
import { type Client, connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { readStored } from '#client/read-stored.ts';
import { until } from './until.ts';

const thirtyYearsMs = String(30 * 365 * 86_400_000);
const after = (ms: string) => [{ key: 'millrace.deliver-after', value: ms }];
/** Each topic has one record that is not due yet. */
const topics = ['delayed', 'retries'];

/** Stores plain, delivered and pending records, a delivered and a pending retry, and a dead letter with its receipt. */
export async function storeDelays(bootstrap: string): Promise<void> {
  await using client = await connect({ bootstrap });
  const configs = {
    'dlq.stored': { 'errors.deadletterqueue.group.enable': 'true' },
    delayed: { 'millrace.delayed.delivery': 'true', 'millrace.delayed.max.ms': thirtyYearsMs },
    retries: { 'millrace.retry.pauses.ms': `1,${thirtyYearsMs}`, 'errors.deadletterqueue.topic.name': 'dlq.stored' },
  };
  for (const [name, own] of Object.entries(configs)) await client.admin.createTopic({ name, configs: own });
  await using producer = client.producer();
  await Promise.all([
    producer.send({ topic: 'delayed', value: 'waiting', headers: after(thirtyYearsMs) }),
    producer.send({ topic: 'delayed', value: 'plain' }),
    producer.send({ topic: 'delayed', value: 'delivered', headers: after('1') }),
    ...['came back', 'waiting', 'dead'].map((value, count) => {
      return producer.send({
        topic: 'retries',
        value,
        headers: [{ key: '__dlq.errors.delivery.count', value: `${count}` }],
      });
    }),
  ]);
  await until(async () => {
    const ends = await client.admin.offsets(topics.map((topic) => ({ topic, partition: 0, at: 'latest' })));
    return ends.map(({ offset }) => offset).join() === '4,5';
  }, 'copies and receipt are written');
  // With this limit, producers get an error that reveals how many records are pending.
  const set = new Map([['millrace.delayed.max.records', '0']]);
  for (const name of topics) await alterConfigs(client, { type: resourceType.topic, name }, { set });
}

export async function checkStoredDelays(bootstrap: string): Promise<void> {
  await using client = await connect({ bootstrap });
  await using producer = client.producer();
  for (const topic of topics) {
    await until(async () => {
      const response = await producer.send({ topic, value: 'more', headers: after('1000') }).catch(String);
      assert.match(String(response), /POLICY_VIOLATION/);
      return /has 1 waiting records/.test(String(response));
    }, `one record waits in ${topic}`);
  }
  const found = await Promise.all([...topics, 'dlq.stored'].map((topic) => valuesIn(client, topic)));
  assert.deepEqual(found, [['plain', 'delivered'], ['came back'], ['dead']]);
}

async function valuesIn(client: Client, topic: string): Promise<string[]> {
  const records = await Array.fromAsync(readStored(client, { topic, partition: 0 }));
  return records.map(({ value }) => Buffer.from(value!).toString());
}
