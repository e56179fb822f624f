import type { PartitionRow } from '../base/brands.ts';
import type { TransactionApi, TransactionCall, TransactionReplies } from '../protocol/transaction-calls.ts';
import type { PartitionItem } from './partition-requests.ts';

/** The topic whose partitions store transactional ids. */
export const transactionTopic = '__transaction_state';

/** A call to the transactional ids of one partition, as plain data, because it may go to another thread. */
export interface TransactionRequest {
  readonly kind: 'transactions';
  readonly row: PartitionRow;
  readonly topicGeneration: number;
  readonly call: TransactionCall;
}

/** A non-zero `errorCode` is the reason why the call did not reach the transactional ids. */
export type TransactionResponse<A extends TransactionApi = TransactionApi> =
  | { readonly errorCode: 0; readonly reply: TransactionReplies[A] }
  | { readonly errorCode: number; readonly reply: null };

/** Markers for partitions that one shard owns: one error code for each, in their order, when they are committed. */
export interface MarkerRequest {
  readonly kind: 'markers';
  readonly items: readonly MarkerItem[];
}

/** The end of one producer's transaction, to be written into a partition. */
export interface MarkerItem extends PartitionItem {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly isCommit: boolean;
  readonly coordinatorEpoch: number;
  /** From 2 on the marker must have a higher epoch than the transaction (KIP-890). */
  readonly transactionVersion: number;
}
