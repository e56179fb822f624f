import type { AbortedTransaction } from '../../log/producers/aborted-transaction.ts';
import type { OffsetAndTimestamp } from '../../log/read/offset-lookup.ts';
import type { LogBeginning } from '../../log/recovery/beginning.ts';
import type { ReadableReplica } from './local-replica.ts';

/**
 * The verified batches between two offsets, which may be none after compaction. The bytes must be copied immediately,
 * because their memory is reused.
 */
export interface TierPage {
  readonly from: number;
  readonly upTo: number;
  readonly bytes: Uint8Array;
  readonly hasDelayMarks: boolean;
  /** Null unless it was read for read_committed. */
  readonly aborted: readonly AbortedTransaction[] | null;
}

/** Where a method yields a number instead of its result, the number is an error code. */
export interface ReplicaTier {
  /**
   * The page with this committed offset. Null if it is being read; the partition's waiters are notified when there is a
   * result.
   */
  page(partition: ReadableReplica, offset: number, maxBytes: number, readsCommitted: boolean): TierPage | number | null;
  /** Records that a reader has consumed the page up to `nextOffset`. */
  served(partition: ReadableReplica, page: TierPage, nextOffset: number): void;
  /** The log was truncated, so other records may get these offsets. */
  forget(partition: ReadableReplica): void;
  /**
   * ListOffsets for a timestamp, the max timestamp, or the end of the tier. A `timeoutMs` of 0 uses the broker's limit.
   */
  lookUp(
    partition: ReadableReplica,
    timestampMs: number,
    timeoutMs: number,
    done: (found: OffsetOrError) => void,
  ): void;
  /** The greatest timestamp of the segment with this offset; -1 if it is not known. */
  timeAround(partition: ReadableReplica, offset: number, done: (timestampMs: number) => void): void;
  /**
   * The state for starting a log after the segment that contains `offset` in this epoch, or a string that explains why
   * it is unavailable.
   */
  beginning(
    partition: ReadableReplica,
    offset: number,
    epoch: number,
    done: (found: Omit<LogBeginning, 'logStartOffset'> | string) => void,
  ): void;
  /** follower.fetch.last.tiered.offset.enable */
  readonly skipsTieredRecords: boolean;
}

export type OffsetOrError = OffsetAndTimestamp | number;
