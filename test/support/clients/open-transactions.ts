/** Creates open transactions, and hanging ones on a broker with `transaction.partition.verification.enable=false`. */
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';

/** The last Produce version in which the producer must add partitions to its transaction explicitly. */
const produceVersion = 11;
const hourMs = 3_600_000;

interface Identity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** Opens a transaction that the coordinator knows, with a record in partition 0 and none yet in partition 2. */
export async function openTransaction(client: Client, transactionalId: string, topic: string): Promise<Identity> {
  const coordinatorOf = { transaction: transactionalId };
  const request = { transactionalId, transactionTimeoutMs: 600_000 };
  const { errorCode, producerId, producerEpoch } = await client.call(apiKey.InitProducerId, request, { coordinatorOf });
  throwIfError(errorCode, transactionalId);
  const added = {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: topic, partitions: [0, 2] }],
  };
  const response = await client.call(apiKey.AddPartitionsToTxn, added, { coordinatorOf, newestVersion: 3 });
  for (const { resultsByPartition } of response.resultsByTopicV3AndBelow) {
    for (const { partitionErrorCode } of resultsByPartition) throwIfError(partitionErrorCode, transactionalId);
  }
  await writeInTransaction(client, transactionalId, topic, { producerId, producerEpoch });
  return { producerId, producerEpoch };
}

/** Writes one record with an hour-old timestamp to partition 0. */
export async function writeInTransaction(
  client: Client,
  transactionalId: string,
  topic: string,
  identity: Identity,
): Promise<void> {
  const builder = new BatchBuilder({ ...identity, baseSequence: 0, isTransactional: true });
  const records = builder.append(Date.now() - hourMs, null, Buffer.from('record')).build(checksum);
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
  const request = { transactionalId, acks: -1, timeoutMs: 30_000, topicData };
  const options = { leaderOf: { topic, partition: 0 }, newestVersion: produceVersion };
  const { responses } = await client.call(apiKey.Produce, request, options);
  throwIfError(responses[0]!.partitionResponses[0]!.errorCode, topic);
}
