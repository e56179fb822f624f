/** Compares the transaction coordinator with Apache Kafka's, and tests it with real clients. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import kafkajs from 'kafkajs';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { decodeTransactionRecord } from '#engine/transactions/transaction-records.ts';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { RawProducer } from '../../support/clients/raw-producer.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { freshSeed, scaled } from '../../support/samples/seeds.ts';
import { storeEpochs } from '../../support/samples/stored-epochs.ts';
import {
  errors,
  lastEpochDifferences,
  lateScenarios,
  randomSteps,
  scenarios,
  storedEpochs,
  topic,
} from './transaction-scenarios.ts';

const properties = {
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.state.log.num.partitions': '1',
  'group.initial.rebalance.delay.ms': '0',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '10',
};

const randomScenarioCount = scaled(20);
const stored = storedEpochs(randomScenarioCount);

/**
 * Returns a function that formats values as JSON, with the producer IDs renumbered from the first one in order of
 * appearance. Each shard has its own block of IDs, and timing decides when a connection moves to the coordinator's.
 */
function renumberingProducerIds(): (value: unknown) => string {
  const ids: bigint[] = [];
  const renumber = (_: string, value: unknown) => {
    if (typeof value !== 'bigint') return value;
    if (value < 0n) return Number(value);
    if (!ids.includes(value)) ids.push(value);
    return Number(ids[0]) + ids.indexOf(value);
  };
  return (value) => JSON.stringify(value, renumber);
}

/** Returns the transaction state records without timestamps, grouped by ID because the order across IDs varies. */
async function recordsOf(client: Client, format: (record: object) => string): Promise<Map<string, string[]>> {
  await using reader = client.reader({ topics: ['__transaction_state'], from: 'earliest' });
  const records: string[] = [];
  const isComplete = (): boolean => records.filter((record) => record.includes('"fenced"')).length >= 5;
  await until(async () => {
    for (const { key, value } of await reader.read({ maxWaitMs: 500 })) {
      const { transactionalId, value: transaction } = decodeTransactionRecord(key!, value)!;
      if (Object.hasOwn(stored, transactionalId)) continue;
      const partitions = Array.from(transaction!.partitions, ([name, indexes]) => [name, [...indexes].sort()]);
      const record = { transactionalId, version: value![1], ...transaction, partitions, startMs: 0, updatedMs: 0 };
      records.push(format(record));
    }
    return isComplete();
  }, 'all records are read');
  const byId = Map.groupBy(records, (record): string => JSON.parse(record).transactionalId);
  // Millrace repeats a record before it rejects a commit without partitions.
  const isRepeated = (record: string, at: number, all: string[]) =>
    record === all[at - 1] && record.includes('CompleteCommit');
  return byId.set(
    'plain',
    byId.get('plain')!.filter((...each) => !isRepeated(...each)),
  );
}

test("the coordinator's responses and records match Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  const home = tempDirFor(t);
  const [directory, logDirectory] = [join(home, 'ours'), join(home, 'theirs')];
  const ours = await startMillrace({ directory, properties }, t);
  {
    await using client = await connect({ bootstrap: ours.bootstrap });
    await client.admin.createTopic({ name: topic, partitions: 3, replicationFactor: 1 });
    await storeEpochs(ours.bootstrap, stored);
  }
  await ours.stop();
  cpSync(directory, logDirectory, { recursive: true });
  const starting = startApacheKafka({ properties, logDirectory, format: false });
  await ours.restart();
  const theirs = await starting;
  t.after(() => theirs.kill());
  const seed = freshSeed;
  t.diagnostic(`seed ${seed}`);
  const [actual, expected] = await Promise.all(
    [ours, theirs].map(async ({ bootstrap }) => {
      await using client = await connect({ bootstrap });
      const format = renumberingProducerIds();
      return {
        responses: (await scenarios(client)).map(format),
        records: await recordsOf(client, format),
        errors: (await errors(client)).map(format),
        late: await lateScenarios(client),
        random: await randomSteps(client, seed, randomScenarioCount),
      };
    }),
  );
  assert.deepEqual(actual, expected);
  // The differences that docs/reference/compatibility.md names.
  const differences = [ours, theirs].map(async ({ bootstrap }) => {
    await using client = await connect({ bootstrap });
    return { toldToFenced: await commitOfFenced(client), inLastEpoch: await lastEpochDifferences(client) };
  });
  assert.deepEqual(await Promise.all(differences), [
    { toldToFenced: errorCode.PRODUCER_FENCED, inLastEpoch: [errorCode.PRODUCER_FENCED, 0] },
    { toldToFenced: 0, inLastEpoch: [errorCode.UNKNOWN_SERVER_ERROR, 1] },
  ]);
});

/** Returns the error that a fenced producer gets after its successor has committed with the older protocol. */
async function commitOfFenced(client: Client): Promise<number> {
  const producer = new RawProducer(client, 'replaced by an older one', topic);
  const [first, second] = [await producer.init(), await producer.init()];
  await producer.add(second, [0]);
  await producer.end(second, true, 4);
  await until(async () => (await producer.state()) === 'CompleteCommit');
  return (await producer.end(first, true)).errorCode;
}

async function count(client: Client, name: string, isolation: 'read_committed' | 'read_uncommitted'): Promise<number> {
  const { partitions } = await client.admin.topic(name);
  const at = 'latest' as const;
  const ends = await client.admin.offsets(
    partitions.map(({ partition }) => ({ topic: name, partition, at })),
    isolation,
  );
  await using reader = client.reader({ topics: [name], from: 'earliest', isolation });
  let records = 0;
  await until(async () => {
    records += (await reader.read({ maxWaitMs: 200, maxRecords: 10_000 })).length;
    const positions = new Map(reader.positions.map(({ partition, offset }) => [partition, offset]));
    return ends.every(({ partition, offset }) => (positions.get(partition) ?? -1) >= offset);
  }, `${name} is read to its end`);
  return records;
}

test("the Java producer commits transactions, and kafkajs's transactional offsets and aborts take effect", async (t) => {
  const node = await startMillrace({ properties }, t);
  await using client = await connect({ bootstrap: node.bootstrap });
  for (const name of ['from-java', 'source', 'target']) {
    await client.admin.createTopic({ name, partitions: 2 });
  }
  if (requireApacheKafka(t)) {
    const tools = new ApacheTools();
    t.after(() => tools.close());
    const words = '--topic from-java --num-records 5000 --record-size 50 --throughput -1 --transaction-duration-ms 20';
    const args = [
      ...words.split(' '),
      '--transactional-id',
      'java',
      '--command-property',
      `bootstrap.servers=${node.bootstrap}`,
    ];
    assert.match(await tools.output(tool.producerPerfTest, args), /^5000 records sent/m);
    assert.equal(await count(client, 'from-java', 'read_committed'), 5000);
  }

  // kafkajs speaks the first version of the protocol.
  const kafka = new kafkajs.Kafka({ brokers: [node.bootstrap], logLevel: kafkajs.logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: 'js', idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  t.after(() => producer.disconnect());
  const offsetOf = async (): Promise<string | undefined> => {
    const admin = kafka.admin();
    await admin.connect();
    const [found] = await admin.fetchOffsets({ groupId: 'copiers', topics: ['source'] });
    await admin.disconnect();
    return found!.partitions.find(({ partition }) => partition === 0)?.offset;
  };
  for (const [offset, isCommit] of [
    ['3', true],
    ['7', false],
    ['5', true],
  ] as const) {
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'target', messages: [{ value: `up to ${offset}` }, { value: 'and one more' }] });
    const partitions = [{ partition: 0, offset }];
    await transaction.sendOffsets({ consumerGroupId: 'copiers', topics: [{ topic: 'source', partitions }] });
    if (isCommit) await transaction.commit();
    else await transaction.abort();
    await until(async () => (await offsetOf()) === (isCommit ? offset : '3'), `the group is at ${offset}`);
  }
  assert.equal(await count(client, 'target', 'read_committed'), 4);
  assert.equal(await count(client, 'target', 'read_uncommitted'), 6);
});

test('a transaction that is open when the node is killed is aborted after its time-out', async (t) => {
  const node = await startMillrace({ properties }, t);
  {
    await using client = await connect({ bootstrap: node.bootstrap });
    await client.admin.createTopic({ name: topic, partitions: 3 });
    const producer = new RawProducer(client, 'left', topic);
    const identity = await producer.init({}, 3000);
    assert.deepEqual(await producer.add(identity, [0, 1]), [0, 0]);
  }
  await node.kill();
  await node.restart();
  await using client = await connect({ bootstrap: node.bootstrap });
  const request = { transactionalIds: ['left'] };
  await until(async () => {
    const response = await client.call(apiKey.DescribeTransactions, request, {
      coordinatorOf: { transaction: 'left' },
    });
    return response.transactionStates[0]!.transactionState === 'CompleteAbort';
  }, 'it is aborted');
  const list = async (transactionalIdPattern: string) => {
    const response = await client.call(apiKey.ListTransactions, { transactionalIdPattern }, { node: 1 });
    return [response.errorCode, response.transactionStates.map(({ transactionalId }) => transactionalId)];
  };
  assert.deepEqual(await list('l.*t'), [0, ['left']]);
  assert.deepEqual(await list('lef'), [0, []]);
  assert.equal((await list('(a+'))[0], errorCode.INVALID_REGULAR_EXPRESSION);
});
