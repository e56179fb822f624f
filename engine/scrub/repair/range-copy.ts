/** The copy of a corrupt range, and whether it may take the place of the original. */

import type { SegmentFindings } from '../../log/scrub/verification.ts';
import type { CorruptRange, OffsetSpan } from '../../log/segments/corrupt-ranges.ts';
import * as view from '../../protocol/records/batch-view.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import { marksLoss } from './made-batches.ts';

/** A larger range is not held in memory, so its segment is rewritten. */
export const maxOverwriteBytes = 16 * 1024 * 1024;

/** The other replicas' copy of a corrupt range. */
export interface RangeCopy {
  readonly range: CorruptRange;
  /** The corrupt bytes, up to `maxOverwriteBytes`. */
  readonly local: Uint8Array;
  /** The first batches, up to the same size. */
  readonly batches: Uint8Array[];
  readonly missing: OffsetSpan[];
  /** The offsets whose loss another replica has already accepted. */
  readonly discarded: OffsetSpan[];
  sizeBytes: number;
  hasTransactions: boolean;
  /** It has a record for every offset, so nothing has compacted it. */
  isComplete: boolean;
  /** It has the batch of the local offset index's last entry, at the same position. */
  matchesIndex: boolean;
}

export async function collectCopy(
  range: CorruptRange,
  local: Uint8Array,
  parts: AsyncIterable<Uint8Array | OffsetSpan>,
  { lastIndexed }: SegmentFindings,
): Promise<RangeCopy> {
  const flags = { hasTransactions: false, isComplete: false, matchesIndex: false };
  const copy: RangeCopy = { range, local, batches: [], missing: [], discarded: [], sizeBytes: 0, ...flags };
  let recordCount = 0;
  for await (const part of parts) {
    if (!(part instanceof Uint8Array)) {
      copy.missing.push(part);
      continue;
    }
    const [firstOffset, nextOffset] = [view.batchBaseOffset(part, 0), view.batchNextOffset(part, 0)];
    if (range.fromBytes + copy.sizeBytes === lastIndexed?.positionBytes)
      copy.matchesIndex = nextOffset - 1 === lastIndexed.offset;
    copy.sizeBytes += part.length;
    recordCount += view.batchRecordCount(part, 0);
    if (marksLoss(part)) copy.discarded.push({ firstOffset, nextOffset });
    copy.hasTransactions ||= view.batchIsTransactional(part, 0);
    if (copy.sizeBytes <= maxOverwriteBytes) copy.batches.push(part);
  }
  copy.isComplete = copy.missing.length === 0 && recordCount === range.nextOffset - range.firstOffset;
  return copy;
}

/** The batches that the range held, if the copy has them. */
export function originalOf({ range, local, batches, missing, sizeBytes }: RangeCopy): readonly Uint8Array[] | null {
  if (local.length !== range.toBytes - range.fromBytes || local.length === 0) return null;
  if (missing.length === 0 && sizeBytes === local.length) return batches;
  // A less compacted replica has additional batches in the gaps around the corrupt one.
  const same = batches.filter(
    (batch) => batch.length === local.length && view.batchCrc(batch, 0) === view.batchCrc(local, 0),
  );
  return same.length === 1 ? same : null;
}

/**
 * Whether a copy is certain to be consistent with the rest of this log. A less compacted copy may have a record whose
 * tombstone is gone here, and a more compacted one may lack a tombstone or marker that is still needed here.
 */
export function isConsistent(
  copy: RangeCopy,
  { log, logConfig }: Partition,
  found: SegmentFindings,
  isAtEnd: boolean,
): boolean {
  const { range, missing, sizeBytes, hasTransactions } = copy;
  const ownBytes = range.toBytes - range.fromBytes;
  if (range.nextOffset <= log.logStartOffset) return true;
  if ((sizeBytes === 0 && missing.length > 0) || (!logConfig.cleanupCompact && log.cleanedOffset === 0)) return true;
  // The file may have been longer than it is. The copy is the original if it fits the index, or if neither was compacted.
  const isOriginal = copy.matchesIndex || (copy.isComplete && range.firstOffset >= log.cleanedOffset);
  if (isOriginal && isAtEnd && missing.length === 0) return true;
  if (ownBytes === 0) return false;
  if (sizeBytes === ownBytes) return true;
  return sizeBytes < ownBytes && range.nextOffset <= log.cleanedOffset && !hasTransactions && !found.hasTransactions;
}

/** Compaction removes an aborted transaction from the index after its records. */
export function mayExposeAborted({ range, sizeBytes, hasTransactions }: RangeCopy, { log }: Partition): boolean {
  return hasTransactions && sizeBytes > range.toBytes - range.fromBytes && log.cleanedOffset > range.firstOffset;
}
