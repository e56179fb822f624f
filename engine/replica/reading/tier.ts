/** Gives a shard's readers access to the records below the local log start offset. */

import type { Checksum } from '../../base/codec.ts';
import type { AbortedTransaction } from '../../log/producers/aborted-transaction.ts';
import type { OffsetAndTimestamp } from '../../log/read/offset-lookup.ts';
import type { LogBeginning } from '../../log/recovery/beginning.ts';
import { errorCode } from '../../protocol/errors.ts';
import { batchSizeBytes } from '../../protocol/records/batch-view.ts';
import { storedLastOffset } from '../../protocol/records/old-batches.ts';
import { hideWaiting } from '../delays/hide-waiting.ts';
import type { Partition } from '../partition/partition.ts';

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
  page(partition: Partition, offset: number, maxBytes: number, readsCommitted: boolean): TierPage | number | null;
  /** Records that a reader has consumed the page up to `nextOffset`. */
  served(partition: Partition, page: TierPage, nextOffset: number): void;
  /** The log was truncated, so other records may get these offsets. */
  forget(partition: Partition): void;
  /**
   * ListOffsets for a timestamp, the max timestamp, or the end of the tier. A `timeoutMs` of 0 uses the broker's limit.
   */
  lookUp(partition: Partition, timestampMs: number, timeoutMs: number, done: (found: OffsetOrError) => void): void;
  /** The greatest timestamp of the segment with this offset; -1 if it is not known. */
  timeAround(partition: Partition, offset: number, done: (timestampMs: number) => void): void;
  /**
   * The state for starting a log after the segment that contains `offset` in this epoch, or a string that explains why
   * it is unavailable.
   */
  beginning(
    partition: Partition,
    offset: number,
    epoch: number,
    done: (found: Omit<LogBeginning, 'logStartOffset'> | string) => void,
  ): void;
  /** follower.fetch.last.tiered.offset.enable */
  readonly skipsTieredRecords: boolean;
}

export type OffsetOrError = OffsetAndTimestamp | number;

/** Like `ReplicaTier.page`, but also works on a node without tiered storage. */
export function tierPage(
  partition: Partition,
  offset: number,
  maxBytes: number,
  readsCommitted: boolean,
): TierPage | number | null {
  const { tier } = partition.host;
  return tier === undefined ? missingTier(partition) : tier.page(partition, offset, maxBytes, readsCommitted);
}

/** The error code for tiered records on a node with tiered storage disabled. */
export function missingTier({ host, name }: Partition): number {
  host.clientLog.error(
    { partition: name },
    'records are in tiered storage, but remote.log.storage.system.enable is false',
  );
  return errorCode.KAFKA_STORAGE_ERROR;
}

/** The part of a page that one reader receives. */
export interface PagePart {
  /** Whole batches; empty if not even the first one fits. */
  readonly bytes: Uint8Array;
  readonly nextOffset: number;
  /** 0 if no batch is left in the page. */
  readonly firstBatchBytes: number;
  readonly aborted: readonly AbortedTransaction[];
}

/** The batches from the one with `offset` on that fit into `maxBytes`. */
export function partOf(page: TierPage, offset: number, maxBytes: number, minOneBatch: boolean): PagePart {
  const { bytes } = page;
  let start = 0;
  while (start < bytes.length && storedLastOffset(bytes, start) < offset) start += batchSizeBytes(bytes, start);
  let [end, nextOffset] = [start, offset];
  while (end < bytes.length) {
    const next = end + batchSizeBytes(bytes, end);
    if (next - start > maxBytes && !(minOneBatch && end === start)) break;
    nextOffset = storedLastOffset(bytes, end) + 1;
    end = next;
  }
  if (end === bytes.length) nextOffset = page.upTo;
  const aborted = page.aborted?.filter((one) => one.lastOffset >= offset && one.firstOffset < nextOffset) ?? [];
  const firstBatchBytes = start < bytes.length ? batchSizeBytes(bytes, start) : 0;
  return { bytes: bytes.subarray(start, end), nextOffset, firstBatchBytes, aborted };
}

/** Copies a part for a consumer, omitting the hidden originals of delayed records. Returns its length. */
export function copyVisible(
  page: TierPage,
  part: PagePart,
  offset: number,
  target: Uint8Array,
  checksum: Checksum,
  exposesControlRecords = false,
) {
  target.set(part.bytes);
  return page.hasDelayMarks && target.length > 0
    ? hideWaiting(target, offset, checksum, exposesControlRecords)
    : target.length;
}
