/** Calls to the thread that stores a transactional id, as plain data, because they may go to another thread. */
import type { TransactionState as DescribedTransaction } from './generated/describe-transactions-response.js';
import type { TransactionState as ListedTransaction } from './generated/list-transactions-response.js';
import type { Init } from './types.ts';

/** Each state's index is its `TransactionStatus` value in the records of `__transaction_state`. */
export const transactionStates = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'Dead',
  'PrepareEpochFence',
] as const;
export type TransactionState = (typeof transactionStates)[number];

export interface TopicIndexes {
  readonly topic: string;
  readonly partitions: readonly number[];
}

/** The producer identity in a request. */
interface ProducerIdentity {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly epoch: number;
}

export type TransactionCall =
  | {
      readonly api: 'initProducerId';
      readonly transactionalId: string;
      readonly timeoutMs: number;
      /** The current ID and epoch of a producer that is recovering from an error, or -1 for a new producer. */
      readonly producerId: bigint;
      readonly epoch: number;
      /** An unused producer id; null in the first call, which may need none. */
      readonly freshProducerId: bigint | null;
    }
  | (ProducerIdentity & {
      readonly api: 'addPartitions';
      readonly topics: readonly TopicIndexes[];
      readonly clientVersion: number;
    })
  /** Whether partitions are part of the open transaction: one code for each, in their order. */
  | (ProducerIdentity & { readonly api: 'verifyPartitions'; readonly topics: readonly TopicIndexes[] })
  | (ProducerIdentity & {
      readonly api: 'endTransaction';
      readonly isCommit: boolean;
      readonly clientVersion: number;
      readonly freshProducerId: bigint | null;
    })
  /** Every partition of a transaction has its marker. */
  | (ProducerIdentity & { readonly api: 'markersWritten' })
  | { readonly api: 'describeTransactions'; readonly transactionalIds: readonly string[] }
  | {
      readonly api: 'listTransactions';
      /** Empty: all. */
      readonly states: readonly string[];
      readonly producerIds: readonly bigint[];
      /** Only transactions that have been open for longer; -1: all. */
      readonly longerThanMs: number;
      /** Delays new commits for this long while a backup reads the end offsets. 0 releases them. */
      readonly holdCommitsMs?: number | undefined;
    };

export type TransactionApi = TransactionCall['api'];

/** On success, the producer's new ID and epoch. */
export interface ProducerReply {
  readonly errorCode: number;
  readonly producerId: bigint;
  readonly epoch: number;
  /** The call is to be repeated with an unused producer id. */
  readonly needsProducerId: boolean;
}

export interface TransactionReplies {
  readonly initProducerId: ProducerReply;
  readonly addPartitions: { readonly errorCode: number };
  readonly verifyPartitions: { readonly errorCode: number; readonly codes: readonly number[] };
  readonly endTransaction: ProducerReply;
  readonly markersWritten: null;
  readonly describeTransactions: readonly Init<DescribedTransaction>[];
  readonly listTransactions: readonly Init<ListedTransaction>[];
}

export type TransactionReply = TransactionReplies[TransactionApi];

/** The markers that end a transaction in all of its partitions. */
export interface TransactionMarkers extends ProducerIdentity {
  readonly isCommit: boolean;
  readonly topics: readonly TopicIndexes[];
  /** The transaction's version, as sent in `WriteTxnMarkers` from version 2 (KIP-1228). */
  readonly transactionVersion: number;
  /** The decision was loaded from the log, so an earlier coordinator may have sent these markers too. */
  readonly isResumed?: boolean;
}
