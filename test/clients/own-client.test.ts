/** Millrace's own client against Millrace and Apache Kafka. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import type { RecordReader } from '#client/reader.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { startApacheKafka } from '../support/apache/apache-broker.ts';
import { apacheKafkaClasspath } from '../support/apache/apache-kafka.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { until } from '../support/nodes/until.ts';

const small = {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'group.initial.rebalance.delay.ms': '0',
};
async function readCount(reader: RecordReader, count: number): Promise<ConsumerRecord[]> {
  const records: ConsumerRecord[] = [];
  await until(async () => {
    records.push(...(await reader.read()));
    return records.length >= count;
  }, `${count} records come`);
  return records;
}

const text = (bytes: Uint8Array | null): string | null => (bytes === null ? null : Buffer.from(bytes).toString());
const isError = (code: number) => (error: unknown) => error instanceof KafkaError && error.code === code;
const keepsOldRecords = { 'retention.ms': '-1' };

const cases: Readonly<Record<string, (client: Client) => Promise<void>>> = {
  'produces and consumes records with every codec': async (client) => {
    await client.admin.createTopic({ name: 'codecs', partitions: 1, configs: keepsOldRecords });
    const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;
    for (const [index, compression] of codecs.entries()) {
      await using producer = client.producer({ compression });
      const headers = [{ key: 'codec', value: compression }];
      const sent = [0, 1, 2].map((n) => {
        return producer.send({
          topic: 'codecs',
          key: `${n}`,
          value: `${compression} `.repeat(50),
          headers,
          timestampMs: 5,
        });
      });
      assert.deepEqual(
        (await Promise.all(sent)).map(({ offset }) => offset),
        [0, 1, 2].map((n) => 3 * index + n),
      );
    }
    await using reader = client.reader({ topics: ['codecs'], from: 'earliest' });
    const records = await readCount(reader, 15);
    assert.deepEqual(
      records.map(({ offset, timestampMs, key, value, headers }) => {
        return [offset, timestampMs, text(key), text(value), headers.map((each) => text(each.value))];
      }),
      codecs.flatMap((codec, index) =>
        [0, 1, 2].map((n) => [3 * index + n, 5, `${n}`, `${codec} `.repeat(50), [codec]]),
      ),
    );
  },

  'splits an oversized batch, and rejects an oversized record': async (client) => {
    await client.admin.createTopic({ name: 'narrow', partitions: 1, configs: { 'max.message.bytes': '5000' } });
    await using producer = client.producer();
    const values = Array.from({ length: 8 }, (_, n) => Buffer.alloc(2000, n));
    const deliveries = await Promise.all(values.map((value) => producer.send({ topic: 'narrow', value })));
    assert.deepEqual(
      deliveries.map(({ offset }) => offset),
      [0, 1, 2, 3, 4, 5, 6, 7],
    );
    const tooLarge = producer.send({ topic: 'narrow', value: Buffer.alloc(6000) });
    await assert.rejects(tooLarge, isError(errorCode.MESSAGE_TOO_LARGE));
    assert.equal((await producer.send({ topic: 'narrow', value: 'next' })).offset, 8);
  },

  'looks up offsets, deletes records, and resumes at the log start offset': async (client) => {
    await client.admin.createTopic({ name: 'places', partitions: 1, configs: keepsOldRecords });
    await using producer = client.producer();
    for (const timestampMs of [1000, 2000, 3000]) await producer.send({ topic: 'places', value: 'v', timestampMs });
    const at = { topic: 'places', partition: 0 };
    const places = ['earliest', 'latest', { timestampMs: 1500 }] as const;
    const found = await Promise.all(places.map((place) => client.admin.offsets([{ ...at, at: place }])));
    assert.deepEqual(
      found.flat().map(({ offset }) => offset),
      [0, 3, 1],
    );
    await client.admin.deleteRecords([{ ...at, offset: 2 }]);
    await using reader = client.reader({ partitions: [{ ...at, from: 0 }], outOfRange: 'earliest' });
    assert.deepEqual(
      (await readCount(reader, 1)).map(({ offset }) => offset),
      [2],
    );
  },

  'rebalances partitions when a group member joins or leaves': async (client) => {
    await client.admin.createTopic({ name: 'shared', partitions: 4 });
    const settings = { topics: ['shared'], group: 'readers', from: 'earliest', heartbeatMs: 100 } as const;
    await using first = client.reader(settings);
    await until(async () => (await first.read({ maxWaitMs: 50 })).length === 0 && first.assigned.length === 4, 'all');
    const second = client.reader(settings);
    await until(async () => {
      await Promise.all([first.read({ maxWaitMs: 50 }), second.read({ maxWaitMs: 50 })]);
      return first.assigned.length === 2 && second.assigned.length === 2;
    }, 'two members have two partitions each');
    await using producer = client.producer();
    const send = (value: string) =>
      Promise.all([0, 1, 2, 3].map((partition) => producer.send({ topic: 'shared', partition, value })));
    await send('a');
    const read = (await Promise.all([readCount(first, 2), readCount(second, 2)])).flat();
    assert.deepEqual(read.map(({ partition }) => partition).sort(), [0, 1, 2, 3]);
    assert.equal((await client.admin.group('readers')).members.length, 2);
    await second.close();
    await send('b');
    const later = await readCount(first, 4);
    assert.deepEqual(later.map(({ partition, value }) => `${partition}${text(value)}`).sort(), [
      '0b',
      '1b',
      '2b',
      '3b',
    ]);
  },

  'reports errors by name': async (client) => {
    await assert.rejects(client.admin.createTopic({ name: 'no/name' }), isError(errorCode.INVALID_TOPIC_EXCEPTION));
    await assert.rejects(client.admin.topic('absent'), /topic absent: UNKNOWN_TOPIC_OR_PARTITION/);
    const response = await client.call(apiKey.DescribeGroups, { groups: ['x'] }, { coordinatorOf: { group: 'x' } });
    assert.equal(response.groups[0]!.groupId, 'x');
  },
};

async function runCases(t: TestContext, bootstrap: string): Promise<void> {
  await using client = await connect({ bootstrap, clientId: 'own-client' });
  for (const [title, run] of Object.entries(cases)) await t.test(title, () => run(client));
}

describe("Millrace's own client", () => {
  it('works with Millrace', async (t) => {
    const broker = await startMillrace({ properties: small }, t);
    await runCases(t, broker.bootstrap);
  });

  it('works with Apache Kafka', async (t) => {
    if (apacheKafkaClasspath() === null && !skipForWant(t, 'Apache Kafka')) return;
    const broker = await startApacheKafka({ properties: small });
    t.after(() => broker.stop());
    await runCases(t, broker.bootstrap);
  });
});
