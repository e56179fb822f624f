import { batchBaseOffset, batchPartitionLeaderEpoch, batchSizeBytes } from './batch-view.ts';
import { hasBatchHeader, isLegacyBatch, storedLastOffset } from './old-batches.ts';

/**
 * Whether the next batch's header, if it is in `bytes` before `end`, shows that the batch at `at` has a corrupt base offset or
 * leader epoch. No checksum covers these fields. An offset gap alone is normal after compaction, and so is a permanent
 * epoch drop in a log adopted from another cluster.
 */
export function isContradicted(
  bytes: Uint8Array,
  at: number,
  expectedOffset: number,
  previousEpoch: number,
  end = bytes.length,
): boolean {
  const epoch = batchPartitionLeaderEpoch(bytes, at);
  const followsGap = batchBaseOffset(bytes, at) > expectedOffset;
  if ((!followsGap && epoch === previousEpoch) || isLegacyBatch(bytes, at)) return false;
  const next = at + batchSizeBytes(bytes, at);
  if (!hasBatchHeader(bytes, next, end) || isLegacyBatch(bytes, next)) return false;
  if (followsGap && batchBaseOffset(bytes, next) <= storedLastOffset(bytes, at)) return true;
  return isEpochOutlier(previousEpoch, epoch, batchPartitionLeaderEpoch(bytes, next));
}

/** An epoch of -1 is unknown. */
export function isEpochOutlier(previousEpoch: number, epoch: number, nextEpoch: number): boolean {
  const areNeighboursInOrder = previousEpoch >= 0 && previousEpoch <= nextEpoch;
  return areNeighboursInOrder && epoch !== -1 && (epoch < previousEpoch || epoch > nextEpoch);
}
