import type { PartitionLog } from '../../log/partition-log.ts';
import type { ValidationConfig } from '../../log/validation/validation-types.ts';
import type { ProduceDetail } from '../../protocol/produce-entry.ts';
import type { Append } from './append.ts';

/** What appends need from their partition. */
export interface AppendTarget {
  readonly hasLog: boolean;
  readonly log: PartitionLog;
  readonly leaderEpoch: number;
  readonly readFailures: { suspect(offset: number): void };
  /**
   * The time, on the clock that all threads share, since which this object has observed every transaction marker.
   * Earlier markers have no known write time, because another leader or a shard that died wrote them, or the partition
   * was closed since. 0 if there can be no such markers.
   */
  readonly markersKnownSinceMs: number;
  readonly validation: ValidationConfig;
  /** Null or absent unless the partition supports delayed records. */
  readonly delays?: { admit(count: number): string | null } | null;
  /** 0 if a batch may be appended now, otherwise the error code of the response. */
  appendError(append: Append): number;
  /** Explains such an error code to the producer, if the code alone does not. */
  appendErrorDetail?(code: number): ProduceDetail | undefined;
  /** A batch was staged. */
  countAppended(bytes: number, records: number): void;
  /** A write of staged batches ended; if it succeeded, they are in the log, but may not be durable yet. */
  written(appends: readonly Append[], errorCode: number): void;
}
