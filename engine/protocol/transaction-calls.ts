/** Calls to the thread that stores a transactional id, as plain data, because they may go to another thread. */
import type { TransactionState as DescribedTransaction } from './generated/describe-transactions-response.js';
import type { TransactionState as ListedTransaction } from './generated/list-transactions-response.js';
import type { Init } from './types.ts';

/** Values are those of `TransactionStatus` in the records of `__transaction_state`. */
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

/** What a client says that it is. */
interface OfProducer {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly epoch: number;
}

export type TransactionCall =
  | {
      readonly api: 'initProducerId';
      readonly transactionalId: string;
      readonly timeoutMs: number;
      /** The identity of a client that continues after an error; -1 for one that begins. */
      readonly producerId: bigint;
      readonly epoch: number;
      /** An unused producer id; null in the first call, which may need none. */
      readonly freshProducerId: bigint | null;
    }
  | (OfProducer & {
      readonly api: 'addPartitions';
      readonly topics: readonly TopicIndexes[];
      readonly clientVersion: number;
    })
  /** Whether partitions are part of the open transaction: one code for each, in their order. */
  | (OfProducer & { readonly api: 'verifyPartitions'; readonly topics: readonly TopicIndexes[] })
  | (OfProducer & {
      readonly api: 'endTransaction';
      readonly isCommit: boolean;
      readonly clientVersion: number;
      readonly freshProducerId: bigint | null;
    })
  /** Every partition of a transaction has its marker. */
  | (OfProducer & { readonly api: 'markersWritten' })
  | { readonly api: 'describeTransactions'; readonly transactionalIds: readonly string[] }
  | {
      readonly api: 'listTransactions';
      /** Empty: all. */
      readonly states: readonly string[];
      readonly producerIds: readonly bigint[];
      /** Only transactions that have been open for longer; -1: all. */
      readonly longerThanMs: number;
      /** New commits wait for so long, while a backup reads the ends of partitions; 0 lets them go on. */
      readonly holdCommitsMs?: number | undefined;
    };

export type TransactionApi = TransactionCall['api'];

/** With code 0 the client has this identity from now on. */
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

/** The end of a transaction, for all partitions that took part. */
export interface TransactionMarkers extends OfProducer {
  readonly isCommit: boolean;
  readonly topics: readonly TopicIndexes[];
  /** Of the transaction's records, as `WriteTxnMarkers` has it from version 2 on (KIP-1228). */
  readonly transactionVersion: number;
}
