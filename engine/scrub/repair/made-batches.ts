/** Batches that a repair builds without another replica. */

import type { Checksum } from '../../base/codec.ts';
import type { OffsetSpan } from '../../log/segments/corrupt-ranges.ts';
import { batchHeaderBytes, batchLayout, logOverheadBytes } from '../../protocol/batch-layout.ts';
import {
  batchLastOffsetDelta,
  batchMaxTimestamp,
  batchRecordCount,
  magicV2,
  sealBatch,
} from '../../protocol/records/batch-view.ts';
import { writeInt32, writeInt64 } from '../../protocol/records/big-endian.ts';
import { isIntactStoredBatch } from '../../protocol/records/old-batches.ts';

/** Sets the four fields that the CRC does not cover. */
function writeFraming(batch: Uint8Array, baseOffset: number, leaderEpoch: number): Uint8Array {
  writeInt64(batch, batchLayout.baseOffset, baseOffset);
  writeInt32(batch, batchLayout.batchLength, batch.length - logOverheadBytes);
  writeInt32(batch, batchLayout.partitionLeaderEpoch, leaderEpoch);
  batch[batchLayout.magic] = magicV2;
  return batch;
}

/**
 * Restores a batch whose corruption is confined to the fields outside the CRC. Null unless its CRC and offset count
 * prove that.
 */
export function withRestoredHeader(
  corrupt: Uint8Array,
  range: OffsetSpan,
  leaderEpoch: number,
  checksum: Checksum,
): Uint8Array | null {
  if (corrupt.length < batchHeaderBytes) return null;
  const batch = writeFraming(corrupt.slice(), range.firstOffset, leaderEpoch);
  const fillsRange = batchLastOffsetDelta(batch, 0) + 1 === range.nextOffset - range.firstOffset;
  return fillsRange && isIntactStoredBatch(batch, 0, checksum) ? batch : null;
}

/** An empty batch, like those that compaction leaves, which advances consumers and followers past the range. */
export function emptyBatchFor(
  { firstOffset, nextOffset }: OffsetSpan,
  leaderEpoch: number,
  checksum: Checksum,
): Uint8Array {
  const batch = writeFraming(new Uint8Array(batchHeaderBytes), firstOffset, leaderEpoch);
  writeInt32(batch, batchLayout.lastOffsetDelta, nextOffset - firstOffset - 1);
  batch.fill(0xff, batchLayout.baseTimestamp, batchLayout.recordCount);
  sealBatch(batch, 0, checksum);
  return batch;
}

/** Whether `emptyBatchFor` made this batch. Compaction keeps the maximum timestamp of a batch that it empties. */
export function marksLoss(batch: Uint8Array): boolean {
  return batch.length === batchHeaderBytes && batchRecordCount(batch, 0) === 0 && batchMaxTimestamp(batch, 0) === -1;
}
