/** An Apache Kafka broker coordinates transactions in a cluster with a Millrace broker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { AddPartitionsToTxnResponse } from '#engine/protocol/generated/add-partitions-to-txn-response.js';
import type { DescribeTransactionsResponse } from '#engine/protocol/generated/describe-transactions-response.js';
import type { EndTxnResponse } from '#engine/protocol/generated/end-txn-response.js';
import type { FindCoordinatorResponse } from '#engine/protocol/generated/find-coordinator-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { tryCreateTopic } from '../../support/clients/calls.ts';
import { callOnce } from '../../support/clients/test-connection.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { eventually } from '../../support/nodes/until.ts';

const apache = 1;
const ours = 2;
const transactionalId = 'x';
const name = 'in-a-transaction';

/** A topic of one partition, led by `broker`. */
async function createOn(port: number, topic: string, broker: number): Promise<void> {
  await eventually(() => tryCreateTopic(port, topic, 1, { replicas: [[broker]] }), topic);
}

test('a transaction coordinated by Apache Kafka completes on a partition that Millrace leads', async (t) => {
  if (!requireApacheKafka(t)) return;
  const cluster = await TestCluster.start(
    [
      { id: apache, of: 'apache', roles: 'broker,controller' },
      { id: ours, of: 'millrace', roles: 'broker' },
    ],
    t,
  );
  const [theirPort, ourPort] = [cluster.portOf(apache), cluster.portOf(ours)];
  await createOn(theirPort, '__transaction_state', apache);
  await createOn(theirPort, name, ours);
  for (const port of [theirPort, ourPort]) {
    await eventually(async () => {
      const request = { keyType: 1, coordinatorKeys: [transactionalId] };
      const { coordinators } = await callOnce<FindCoordinatorResponse>(port, apiKey.FindCoordinator, 4, request);
      return coordinators[0]!.nodeId === apache ? true : undefined;
    }, `${port} names the coordinator`);
  }
  const init = { transactionalId, transactionTimeoutMs: 60_000 };
  const producer = await eventually(async () => {
    const response = await callOnce<InitProducerIdResponse>(theirPort, apiKey.InitProducerId, 4, init);
    return response.errorCode === 0 ? response : undefined;
  }, 'a producer id');
  const { producerId, producerEpoch } = producer;
  const refused = await callOnce<InitProducerIdResponse>(ourPort, apiKey.InitProducerId, 4, init);
  assert.equal(refused.errorCode, errorCode.NOT_COORDINATOR);
  const added = await callOnce<AddPartitionsToTxnResponse>(theirPort, apiKey.AddPartitionsToTxn, 3, {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name, partitions: [0] }],
  });
  assert.equal(added.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode, 0);
  const end = { transactionalId, producerId, producerEpoch, committed: false };
  assert.equal((await callOnce<EndTxnResponse>(theirPort, apiKey.EndTxn, 3, end)).errorCode, 0);
  await eventually(async () => {
    const request = { transactionalIds: [transactionalId] };
    const response = await callOnce<DescribeTransactionsResponse>(theirPort, apiKey.DescribeTransactions, 0, request);
    const { transactionState } = response.transactionStates[0]!;
    return transactionState === 'CompleteAbort' ? true : undefined;
  }, 'the transaction has ended');
});
