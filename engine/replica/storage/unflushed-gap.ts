/**
 * A power failure can take a whole unflushed segment, or its end, and keep the next one. In a compacted log the gap would
 * pass for one that compaction has left, and the replica would join the ISR or lead without those records.
 */

import { completed, promised } from '../../base/promised.ts';
import { LogError } from '../../log/common/log-error.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { ReadLocation } from '../../log/read/reader.ts';

/**
 * Ends a newly opened log at its first gap between segments that were neither flushed nor compacted. The later segments
 * wait in a stray log, and the replica copies from the others before it leads. It must not be a sole replica.
 */
export async function endAtUnflushedGap(log: PartitionLog, recoveryPoint: number): Promise<void> {
  const trustedOffset = Math.max(recoveryPoint, log.cleanedOffset);
  // Millrace's cleaner keeps the last batch of each segment. Without any checkpoint, Apache Kafka's may have left the gap.
  if (trustedOffset === 0 && log.cleaner.compactedOffset === 0) return;
  const segments = log.repair.segmentsFrom(trustedOffset, Number.POSITIVE_INFINITY);
  for (let at = 1; at < segments.length; at++) {
    const endOffset = await endOfBatches(log, segments[at - 1].baseOffset, segments[at].baseOffset);
    if (endOffset === segments[at].baseOffset) continue;
    await completed((done) => log.evidence.expectEnd(segments.at(-1)!.baseOffset, 0, done));
    return completed((done) => log.truncateTo(endOffset, done, 'powerFailure'));
  }
}

/** The offset after the last batch of a sealed segment. The search begins at the end, where that nearly always is. */
async function endOfBatches(log: PartitionLog, baseOffset: number, nextBaseOffset: number): Promise<number> {
  let [low, high] = [Math.max(baseOffset, log.logStartOffset), nextBaseOffset];
  for (let offset = high - 1; low < high; offset = Math.floor((low + high) / 2)) {
    if (await hasBatchBetween(log, offset, nextBaseOffset)) low = offset + 1;
    else high = offset;
  }
  return high;
}

async function hasBatchBetween(log: PartitionLog, offset: number, nextBaseOffset: number): Promise<boolean> {
  try {
    const { segment } = await promised<ReadLocation>((done) =>
      log.reader.locate(offset, 1, log.logEndOffset, true, done),
    );
    return segment !== null && segment.baseOffset < nextBaseOffset;
  } catch (error) {
    // The log knows of this damage, so its readers fail instead of skipping it, and it is repaired in place.
    if (error instanceof LogError && error.reason === 'corrupt') return true;
    throw error;
  }
}
