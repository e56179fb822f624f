/** Tests back-to-back transactions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { newTransaction } from '#engine/transactions/transitions.ts';
import { checksum } from '#native/checksum.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { runQuickTransactions } from '../../support/apache/quick-transactions.ts';
import { committedValues } from '../../support/apache/transactional-copier.ts';
import { RawProducer } from '../../support/clients/raw-producer.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { connectAsAdmin, lastEpoch, storeEpochs, storeTransaction } from '../../support/samples/stored-epochs.ts';

const properties = {
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.state.log.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'offsets.topic.num.partitions': '1',
};
const name = 'quick';
const transactionalId = 'hasty';
const coordinatorOf = { transaction: transactionalId };
const groupId = 'readers';
const ofGroup = { coordinatorOf: { group: groupId } };
const value = new TextEncoder().encode('a value');
const transactions = 300;

/** Adds the data partition and the group's offsets partition to the transaction. */
async function addPartitions(client: Client, identity: Pick<InitProducerIdResponse, 'producerId' | 'producerEpoch'>) {
  const { producerId, producerEpoch } = identity;
  const request = {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name, partitions: [0] }],
  };
  const options = { coordinatorOf, newestVersion: 3 };
  const added = await client.call(apiKey.AddPartitionsToTxn, request, options);
  assert.equal(added.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode, 0);
  const offsets = { transactionalId, groupId, producerId, producerEpoch };
  assert.equal((await client.call(apiKey.AddOffsetsToTxn, offsets, options)).errorCode, 0);
}

/** The latest API versions for clients that bump their epoch per transaction, and for those that keep it. */
const versions = {
  rising: { produce: 12, offsets: 5, end: 5 },
  kept: { produce: 11, offsets: 4, end: 4 },
} as const;

for (const [epoch, version] of Object.entries(versions)) {
  test(`a transaction's first batch and offsets are accepted immediately after the previous one (epoch: ${epoch})`, async (t) => {
    const node = await startMillrace({ properties }, t);
    await using client = await connect({ bootstrap: node.bootstrap });
    await client.admin.createTopic({ name, partitions: 1 });
    const init = { transactionalId, transactionTimeoutMs: 60_000 };
    const response = await client.call(apiKey.InitProducerId, init, { coordinatorOf });
    assert.equal(response.errorCode, 0);
    let { producerId, producerEpoch } = response;
    const refused: number[] = [];
    let sequence = 0;
    for (let index = 0; index < transactions; index++) {
      if (epoch === 'kept') await addPartitions(client, { producerId, producerEpoch });
      const records = new BatchBuilder({ producerId, producerEpoch, baseSequence: sequence, isTransactional: true })
        .append(Date.now(), null, value)
        .build(checksum);
      const topicData = [{ name, partitionData: [{ index: 0, records }] }];
      const produce = { transactionalId, acks: -1, timeoutMs: 30_000, topicData };
      const { responses } = await client.call(apiKey.Produce, produce, { node: 1, newestVersion: version.produce });
      const code = responses[0]!.partitionResponses[0]!.errorCode;
      if (code !== 0) refused.push(code);
      const offsets = [
        { name, partitions: [{ partitionIndex: 0, committedOffset: BigInt(index), committedMetadata: '' }] },
      ];
      const commit = { transactionalId, groupId, producerId, producerEpoch, topics: offsets };
      const { topics } = await client.call(apiKey.TxnOffsetCommit, commit, {
        ...ofGroup,
        newestVersion: version.offsets,
      });
      const committed = topics[0]!.partitions[0]!.errorCode;
      if (committed !== 0) refused.push(committed);
      const end = { transactionalId, producerId, producerEpoch, committed: true };
      const ended = await client.call(apiKey.EndTxn, end, { coordinatorOf, newestVersion: version.end });
      assert.equal(ended.errorCode, 0, `transaction ${index}`);
      if (epoch === 'rising') ({ producerId, producerEpoch } = ended);
      else sequence += 1;
    }
    assert.deepEqual(refused, [], `${refused.length} of ${transactions} were refused`);
  });
}

test("Java's producer exhausts its epochs in back-to-back transactions, and continues with a new producer ID", async (t) => {
  if (!requireApacheKafka(t)) return;
  const node = await startMillrace({ properties }, t);
  await storeEpochs(node.bootstrap, { java: lastEpoch - 30 });
  await node.stop();
  await node.restart();
  await using client = await connect({ bootstrap: node.bootstrap });
  await runQuickTransactions(client, node.bootstrap, 'java', 100);
  const { transactionStates } = await client.call(
    apiKey.DescribeTransactions,
    { transactionalIds: ['java'] },
    { node: 1 },
  );
  assert.ok(transactionStates[0]!.producerEpoch < 200, 'there is another producer id');
});

test('a transaction that an earlier release left with a negative producer epoch is committed', async (t) => {
  const node = await startMillrace({ properties }, t);
  // Earlier versions assigned this epoch when a transaction timed out in the last valid epoch.
  await storeEpochs(node.bootstrap, { stuck: lastEpoch + 1 });
  await node.stop();
  await node.restart();
  let stuck: bigint;
  {
    await using client = await connectAsAdmin(node.bootstrap);
    await client.admin.createTopic({ name, partitions: 1 });
    const { transactionStates } = await client.call(
      apiKey.DescribeTransactions,
      { transactionalIds: ['stuck'] },
      { node: 1 },
    );
    stuck = transactionStates[0]!.producerId;
    const producer = new RawProducer(client, 'stuck', name);
    assert.equal(await producer.write({ producerId: stuck, producerEpoch: lastEpoch + 1 }, 0, 0), 0);
    await storeTransaction(client, 'stuck', {
      ...newTransaction(stuck, 60_000, Date.now()),
      epoch: -32_768,
      state: 'PrepareCommit',
      partitions: new Map([[name, new Set([0])]]),
      nextProducerId: stuck + 500n,
      clientVersion: 2,
    });
  }
  await node.kill();
  await node.restart();
  await using client = await connect({ bootstrap: node.bootstrap });
  assert.equal((await committedValues(client, name)).length, 1);
  const producer = new RawProducer(client, 'stuck', name);
  const identity = { producerId: stuck + 500n, producerEpoch: 0 };
  assert.equal(await producer.write(identity, 0, 0), 0);
  assert.equal((await producer.end(identity, true)).errorCode, 0);
  assert.equal((await committedValues(client, name)).length, 2);
});
