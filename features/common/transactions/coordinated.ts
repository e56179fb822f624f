/** Requests to transaction coordinators. */

import type { Client } from '#client/client.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { type Listing, listingOf } from '#client/listing.ts';
import type { ClientSettings } from '#client/settings.ts';
import { monotonicMs, sleep } from '#client/timers.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { TransactionState as DescribedTransaction } from '#engine/protocol/generated/describe-transactions-response.js';
import type { ListTransactionsRequest } from '#engine/protocol/generated/list-transactions-request.js';
import type { TransactionState as ListedTransaction } from '#engine/protocol/generated/list-transactions-response.js';

export interface CoordinatedTransaction extends ListedTransaction {
  /** Node id. */
  readonly coordinator: number;
}

/** The transactions of all coordinators that pass the filters. Throws KafkaError. */
export async function listTransactions(
  client: Client,
  filters: Partial<Omit<ListTransactionsRequest, 'stateFilters'>>,
): Promise<Listing<CoordinatedTransaction>> {
  const nodes = (await client.admin.nodes()).sort((a, b) => a - b);
  const responses = nodes.map(async (coordinator) => {
    const response = await client.call(apiKey.ListTransactions, filters, { node: coordinator });
    throwIfError(response.errorCode, `node ${coordinator}`);
    return response.transactionStates.map((state) => ({ ...state, coordinator }));
  });
  return listingOf(client, 'TransactionalId', (await Promise.all(responses)).flat());
}

/** Throws KafkaError. */
export async function describeTransaction(client: Client, transactionalId: string): Promise<DescribedTransaction> {
  const coordinatorOf = { transaction: transactionalId };
  const request = { transactionalIds: [transactionalId] };
  const { transactionStates } = await client.call(apiKey.DescribeTransactions, request, { coordinatorOf });
  const [state] = transactionStates;
  const about = `transactional id ${transactionalId}`;
  if (state === undefined) throw new KafkaError(errorCode.UNKNOWN_SERVER_ERROR, about);
  throwIfError(state.errorCode, about);
  return state;
}

/** The FindCoordinator key type for transactional IDs. */
const transactionKey = 1;

/** Node id. Throws KafkaError. */
export async function coordinatorOfTransaction(client: Client, transactionalId: string): Promise<number> {
  const request = { keyType: transactionKey, coordinatorKeys: [transactionalId] };
  const [found] = (await client.call(apiKey.FindCoordinator, request)).coordinators;
  const about = `transactional id ${transactionalId}`;
  if (found === undefined) throw new KafkaError(errorCode.COORDINATOR_NOT_AVAILABLE, about);
  throwIfError(found.errorCode, about, found.errorMessage);
  return found.nodeId;
}

const concurrentPauseMs = 100;

/**
 * Initializes a new producer with the ID, which fences the old one and aborts its transaction. As in Apache Kafka's
 * clients, the transaction timeout equals the request timeout. Throws KafkaError.
 */
export async function terminateTransaction(
  client: Client,
  transactionalId: string,
  { requestTimeoutMs, callTimeoutMs }: Pick<ClientSettings, 'requestTimeoutMs' | 'callTimeoutMs'>,
): Promise<void> {
  const request = { transactionalId, transactionTimeoutMs: requestTimeoutMs };
  const options = { coordinatorOf: { transaction: transactionalId }, isRepeatable: true };
  const endMs = monotonicMs() + callTimeoutMs;
  for (;;) {
    const { errorCode: code } = await client.call(apiKey.InitProducerId, request, options);
    // The coordinator returns CONCURRENT_TRANSACTIONS while it aborts the transaction.
    if (code !== errorCode.CONCURRENT_TRANSACTIONS || monotonicMs() + concurrentPauseMs > endMs) {
      throwIfError(code, `transactional id ${transactionalId}`);
      return;
    }
    await sleep(concurrentPauseMs);
  }
}
