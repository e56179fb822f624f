/** Moves a data directory with open, committed and aborted transactions from Apache Kafka to Millrace and back. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { committedValues } from '../../support/apache/transactional-copier.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

const properties = {
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.state.log.num.partitions': '3',
  'offsets.topic.replication.factor': '1',
  'offsets.topic.num.partitions': '3',
};
const topic = 'paid';
const ids = ['open', 'kept', 'lost'] as const;
const encoder = new TextEncoder();

interface Identity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** Begins a transaction with one record, and one offset for the group named after the transactional ID. */
async function begin(client: Client, transactionalId: string, value: string, offset: number): Promise<Identity> {
  const coordinatorOf = { transaction: transactionalId };
  const init = { transactionalId, transactionTimeoutMs: 600_000 };
  const response = await client.call(apiKey.InitProducerId, init, { coordinatorOf });
  assert.equal(response.errorCode, 0, transactionalId);
  const { producerId, producerEpoch } = response;
  const records = new BatchBuilder({ producerId, producerEpoch, baseSequence: 0, isTransactional: true })
    .append(Date.now(), null, encoder.encode(value))
    .build(checksum);
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
  const produce = { transactionalId, acks: -1, timeoutMs: 30_000, topicData };
  const options = { leaderOf: { topic, partition: 0 }, newestVersion: 12 };
  const { responses } = await client.call(apiKey.Produce, produce, options);
  assert.equal(responses[0]!.partitionResponses[0]!.errorCode, 0, transactionalId);
  const partitions = [{ partitionIndex: 0, committedOffset: BigInt(offset), committedMetadata: '' }];
  const groupId = transactionalId;
  const commit = { transactionalId, groupId, producerId, producerEpoch, topics: [{ name: topic, partitions }] };
  const ofGroup = { coordinatorOf: { group: groupId }, newestVersion: 5 };
  const { topics } = await client.call(apiKey.TxnOffsetCommit, commit, ofGroup);
  assert.equal(topics[0]!.partitions[0]!.errorCode, 0, transactionalId);
  return { producerId, producerEpoch };
}

async function end(client: Client, transactionalId: string, identity: Identity, committed: boolean): Promise<void> {
  const coordinatorOf = { transaction: transactionalId };
  const response = await client.call(apiKey.EndTxn, { transactionalId, ...identity, committed }, { coordinatorOf });
  assert.equal(response.errorCode, 0, transactionalId);
}

/** Runs one transaction with each outcome. The one that stays open is the oldest. */
async function transact(client: Client, by: string, offset: number): Promise<Identity> {
  const open = await begin(client, 'open', `${by}: open`, offset + 2);
  await end(client, 'kept', await begin(client, 'kept', `${by}: committed`, offset), true);
  await end(client, 'lost', await begin(client, 'lost', `${by}: aborted`, offset + 1), false);
  return open;
}

/** The groups' offsets. Those that are in an open transaction are unstable. */
async function offsets(client: Client): Promise<(number | 'unstable')[]> {
  return Promise.all(
    ids.map(async (groupId) => {
      const request = { groups: [{ groupId, topics: [{ name: topic, partitionIndexes: [0] }] }], requireStable: true };
      const options = { coordinatorOf: { group: groupId }, newestVersion: 9 };
      const { groups } = await client.call(apiKey.OffsetFetch, request, options);
      const { errorCode: code, committedOffset } = groups[0]!.topics[0]!.partitions[0]!;
      if (code === errorCode.UNSTABLE_OFFSET_COMMIT) return 'unstable';
      assert.equal(code, 0, groupId);
      return Number(committedOffset);
    }),
  );
}

/** The transaction states, once the coordinator has loaded them. */
async function states(client: Client): Promise<Record<string, string>> {
  let found: Record<string, string> = {};
  await until(async () => {
    const { errorCode: code, transactionStates } = await client.call(apiKey.ListTransactions, {}, { node: 1 });
    found = Object.fromEntries(transactionStates.map((each) => [each.transactionalId, each.transactionState]));
    return code === 0 && transactionStates.length > 0;
  }, 'the transactions are listed');
  return found;
}

test('transactions survive moving the data directory from Apache Kafka to Millrace and back', async (t) => {
  if (!requireApacheKafka(t)) return;
  const logDirectory = join(tempDirFor(t), 'data');
  const left = { open: 'Ongoing', kept: 'CompleteCommit', lost: 'CompleteAbort' };
  let open: Identity;
  {
    const apache = await startApacheKafka({ logDirectory, properties });
    t.after(() => apache.kill());
    await using client = await connect({ bootstrap: apache.bootstrap });
    await client.admin.createTopic({ name: topic, partitions: 1 });
    open = await transact(client, 'Apache Kafka', 10);
    await apache.stop();
  }
  {
    const node = await startMillrace({ directory: logDirectory, properties }, t);
    await using client = await connect({ bootstrap: node.bootstrap });
    assert.deepEqual(await states(client), left);
    assert.deepEqual(await offsets(client), ['unstable', 10, -1]);
    await end(client, 'open', open, true);
    assert.deepEqual(await committedValues(client, topic), ['Apache Kafka: open', 'Apache Kafka: committed']);
    assert.deepEqual(await offsets(client), [12, 10, -1]);
    open = await transact(client, 'Millrace', 20);
    await node.stop();
  }
  const apache = await startApacheKafka({ logDirectory, properties, format: false });
  t.after(() => apache.kill());
  await using client = await connect({ bootstrap: apache.bootstrap });
  assert.deepEqual(await states(client), left);
  assert.deepEqual(await offsets(client), ['unstable', 20, -1]);
  await end(client, 'open', open, true);
  assert.deepEqual(await committedValues(client, topic), [
    'Apache Kafka: open',
    'Apache Kafka: committed',
    'Millrace: open',
    'Millrace: committed',
  ]);
  assert.deepEqual(await offsets(client), [22, 20, -1]);
});
