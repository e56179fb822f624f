import { batchBaseOffset, batchLastOffset, batchRecordCount } from '#engine/protocol/records/batch-view.ts';
import { StoredHeader, storedLastOffset } from '#engine/protocol/records/old-batches.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';

export interface FetchedBatches {
  readonly batches: Uint8Array;
  readonly nextOffset: number;
  /** The base offset of the first batch, which may precede the fetch offset. */
  readonly baseOffset: number;
  /** Some offsets have no record, because the source has compacted them. */
  readonly hasGaps: boolean;
  readonly isCorrupt: boolean;
}

const header = new StoredHeader();

/** The whole batches of a fetch response that lie between the two offsets. */
export function committedBatches(records: Uint8Array, fetchOffset: number, highWatermark: number): FetchedBatches {
  const walk = walkStored(records);
  let [from, to, firstOffset, nextOffset] = [0, 0, fetchOffset, fetchOffset];
  let hasGaps = false;
  while (walk.next()) {
    const lastOffset = storedLastOffset(records, walk.at);
    if (lastOffset >= highWatermark) break;
    const isFirst = from === to;
    to = walk.at + walk.sizeBytes;
    if (isFirst && lastOffset < fetchOffset) from = to;
    else {
      const { bytes, at, isOld } = header.open(records, walk.at, nextOffset);
      const baseOffset = batchBaseOffset(bytes, at);
      if (isFirst) firstOffset = baseOffset;
      const isSparse = !isOld && batchRecordCount(bytes, at) <= batchLastOffset(bytes, at) - baseOffset;
      hasGaps ||= baseOffset > nextOffset || isSparse;
      nextOffset = lastOffset + 1;
    }
  }
  return {
    batches: records.subarray(from, to),
    nextOffset,
    baseOffset: firstOffset,
    hasGaps,
    isCorrupt: walk.stopped === 'corrupt',
  };
}
