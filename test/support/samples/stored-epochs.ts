import assert from 'node:assert/strict';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import type { Transaction } from '#engine/transactions/transaction.ts';
import { encodeTransactionRecord } from '#engine/transactions/transaction-records.ts';
import { newTransaction } from '#engine/transactions/transitions.ts';
import { checksum } from '#native/checksum.ts';

/** The highest producer epoch that is assigned to clients. */
export const lastEpoch = 32_766;

const name = '__transaction_state';

/**
 * Stores transactional IDs with the given epochs, which clients would take minutes to reach. The IDs must map to the
 * first partition, and take effect when its next leader loads it.
 */
export async function storeEpochs(bootstrap: string, ids: Readonly<Record<string, number>>): Promise<void> {
  await using client = await connectAsAdmin(bootstrap);
  for (const [transactionalId, epoch] of Object.entries(ids)) {
    const coordinatorOf = { transaction: transactionalId };
    const begin = { transactionalId, transactionTimeoutMs: 60_000 };
    const { errorCode, producerId } = await client.call(apiKey.InitProducerId, begin, { coordinatorOf });
    assert.equal(errorCode, 0);
    await storeTransaction(client, transactionalId, { ...newTransaction(producerId, 60_000, Date.now()), epoch });
  }
}

/** Only this client ID may write to internal topics. */
export function connectAsAdmin(bootstrap: string): Promise<Client> {
  return connect({ bootstrap, clientId: '__admin_client' });
}

export async function storeTransaction(client: Client, transactionalId: string, value: Transaction): Promise<void> {
  const record = encodeTransactionRecord({ transactionalId, value }, true);
  const records = new BatchBuilder().append(Date.now(), record.key, record.value).build(checksum);
  const topicData = [{ name, partitionData: [{ index: 0, records }] }];
  const options = { leaderOf: { topic: name, partition: 0 }, newestVersion: 12 };
  const { responses } = await client.call(apiKey.Produce, { acks: -1, timeoutMs: 30_000, topicData }, options);
  assert.equal(responses[0]!.partitionResponses[0]!.errorCode, 0);
}
