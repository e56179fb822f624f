import type { NodeId, PartitionRow } from '../base/brands.ts';
import type { UncleanEpochs } from '../protocol/generated/list-offsets-response.js';
import type { MirroredLogChange, RestoreBatchesRequest } from '../protocol/generated/write-txn-markers-request.js';
import type { MirroredLog, RestoreBatchesResponse } from '../protocol/generated/write-txn-markers-response.js';
import type { LogVerdict, SummaryEnds } from '../protocol/log-summary.ts';
import type { WakeListCursor, WakeListPage } from '../protocol/wake-list.ts';

/** Infrequent requests to the shard that owns a partition, as plain data, because they may go to another thread. */
export type PartitionRequest =
  | {
      readonly kind: 'listOffsets';
      readonly items: readonly ListOffsetsItem[];
      readonly readCommitted: boolean;
      /** As in a Fetch: only consumers are limited to committed records, and a `comparer` may ask any replica. */
      readonly replicaId: number;
      /** The timeout for a lookup in tiered storage. If absent or 0, the broker's limit applies. */
      readonly timeoutMs?: number;
    }
  | { readonly kind: 'epochEnds'; readonly items: readonly EpochEndItem[] }
  | { readonly kind: 'deleteRecords'; readonly items: readonly DeleteRecordsItem[] }
  | { readonly kind: 'restore'; readonly items: readonly RestoreItem[] }
  | {
      readonly kind: 'mirror';
      readonly items: readonly MirrorItem[];
      readonly mirror: string;
      readonly action: number;
      readonly timeoutMs: number;
    }
  | { readonly kind: 'producers'; readonly items: readonly ProducersItem[] }
  | { readonly kind: 'logSizes'; readonly items: readonly PartitionItem[] }
  /** A follower without these logs asks to join the ISRs. If the result is false, it has to fetch. */
  | {
      readonly kind: 'joins';
      readonly items: readonly JoinItem[];
      readonly follower: number;
      readonly brokerEpoch: number;
    }
  /** A follower sends the summaries of these closed logs. Each result is a `LogVerdict`. */
  | {
      readonly kind: 'summaries';
      readonly items: readonly SummaryItem[];
      readonly follower: number;
      readonly brokerEpoch: number;
    }
  | { readonly kind: 'alterLogDirs'; readonly items: readonly AlterLogDirItem[] };

/** The result of one item, by the kind of the request. A response has one result for each item, in their order. */
export interface PartitionResults {
  readonly listOffsets: ListOffsetsResult;
  readonly epochEnds: EpochEndResponse;
  readonly deleteRecords: DeleteRecordsResult;
  readonly restore: RestoreBatchesResponse;
  readonly mirror: MirroredLog;
  readonly producers: ProducersResponse;
  readonly logSizes: LogSizeResponse;
  readonly joins: boolean;
  readonly summaries: LogVerdict;
  readonly alterLogDirs: AlterLogDirResult;
}

export type PartitionResponse<Request extends PartitionRequest> = readonly PartitionResults[Request['kind']][];

/** The requests whose items have this result. */
export type PartitionRequestFor<Result> = {
  [Kind in keyof PartitionResults]: PartitionResults[Kind] extends Result
    ? Extract<PartitionRequest, { kind: Kind }>
    : never;
}[keyof PartitionResults];

export interface PartitionItem {
  readonly row: PartitionRow;
  readonly topicGeneration: number;
}

export interface JoinItem extends PartitionItem {
  readonly leaderEpoch: number;
}

export interface SummaryItem extends JoinItem, SummaryEnds {}

export interface ListOffsetsItem extends PartitionItem {
  readonly currentLeaderEpoch: number;
  /** Milliseconds, or a special value from -1 to -6. */
  readonly timestampMs: number;
}

export interface ListOffsetsResult {
  readonly errorCode: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly leaderEpoch: number;
  /** Only with the latest offset, and not for consumers. */
  readonly uncleanEpochs?: UncleanEpochs;
  readonly hasLostRecords?: boolean;
}

export interface EpochEndItem extends PartitionItem {
  readonly currentLeaderEpoch: number;
  readonly leaderEpoch: number;
}

export interface EpochEndResponse {
  readonly errorCode: number;
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

export interface DeleteRecordsItem extends PartitionItem {
  /** -1: up to the high watermark. */
  readonly offset: number;
  /** How long to wait for followers. */
  readonly timeoutMs: number;
}

export interface DeleteRecordsResult {
  readonly errorCode: number;
  /** The lowest log start of all live replicas; -1 if it is not known. */
  readonly lowWatermark: number;
}

export interface RestoreItem extends PartitionItem {
  readonly step: RestoreBatchesRequest;
}

export interface MirrorItem extends PartitionItem {
  readonly change: MirroredLogChange;
}

export interface ProducersItem extends PartitionItem {
  /** How many producers to skip: a response has at most `limits.producersPerResponse`. */
  readonly skip: number;
}

export interface ProducersResponse {
  readonly errorCode: number;
  readonly producers: readonly ProducerDescription[];
}

export interface ProducerDescription {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly lastSequence: number;
  readonly lastTimestampMs: number;
  readonly coordinatorEpoch: number;
  /** -1 without an open transaction. */
  readonly currentTxnStartOffset: number;
}

export interface LogSizeResponse {
  readonly errorCode: number;
  readonly sizeBytes: number;
  readonly logDirectory: number;
}

/** By name, because this node may not have the partition, or not yet. */
export interface AlterLogDirItem {
  readonly topic: string;
  readonly partition: number;
  /** Index of the log directory. */
  readonly directory: number;
}

export interface AlterLogDirResult {
  readonly errorCode: number;
}

/** A request for the wake list of one shard. `wait` completes when `read` would return something new. */
export interface WakeListQuery {
  readonly kind: 'wakeList';
  readonly step: 'wait' | 'read';
  readonly follower: NodeId;
  readonly cursor: WakeListCursor;
}

export interface TimedWakeListPage extends WakeListPage {
  /** On the clock that all threads share. */
  readonly readAtMs: number;
}

/** A `read` returns a page, and a `wait` returns true. Undefined: no partition sleeps on this broker. */
export type WakeListResult = TimedWakeListPage | true | undefined;
