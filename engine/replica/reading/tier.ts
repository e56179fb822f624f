/** Gives a shard's readers access to the records below the local log start offset. */

import type { Checksum } from '../../base/codec.ts';
import type { AbortedTransaction } from '../../log/producers/aborted-transaction.ts';
import { errorCode } from '../../protocol/errors.ts';
import { batchSizeBytes } from '../../protocol/records/batch-view.ts';
import { storedLastOffset } from '../../protocol/records/old-batches.ts';
import type { TierPage } from '../common/replica-tier.ts';
import { hideWaiting } from '../delays/hide-waiting.ts';
import type { Partition } from '../partition/partition.ts';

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
