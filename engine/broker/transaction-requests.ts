import type { PartitionRow } from '../base/brands.ts';
import type { TransactionApi, TransactionCall, TransactionReplies } from '../protocol/transaction-calls.ts';
import type { PartitionItem } from './partition-requests.ts';

/** The topic whose partitions store transactional ids. */
export const transactionTopic = '__transaction_state';

/** A call to one partition's transaction coordinator. It is plain data, because it may be sent to another thread. */
export interface TransactionRequest {
  readonly kind: 'transactions';
  readonly row: PartitionRow;
  readonly topicGeneration: number;
  readonly call: TransactionCall;
}

/** A non-zero `errorCode` means that the call did not reach the coordinator. */
export type TransactionResponse<A extends TransactionApi = TransactionApi> =
  | { readonly errorCode: 0; readonly reply: TransactionReplies[A] }
  | { readonly errorCode: number; readonly reply: null };

/** A marker that ends one producer's transaction in a partition. */
export interface MarkerItem extends PartitionItem {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly isCommit: boolean;
  readonly coordinatorEpoch: number;
  /** From transaction version 2, the marker must have a higher epoch than the transaction (KIP-890). */
  readonly transactionVersion: number;
}
