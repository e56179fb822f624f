/** Puts a log's compaction state into the Fetch entry of a replica that copies the log. */

import { getWide } from '../../base/words.ts';
import { type FetchReader, readerId } from '../../protocol/fetch-reader.ts';
import type { Partition } from '../partition/partition.ts';
import { fetchEntry, putCompaction } from './fetch-entry.ts';

/**
 * A follower in the ISR is beyond all compaction, so its responses have the state only while there is a hold. A replica
 * that compares itself gets it for every log, because it comes with the size that a new copy needs.
 */
export function evaluateCompaction(words: Int32Array, at: number, partition: Partition, { replicaId }: FetchReader) {
  const { log, replication, leadership } = partition;
  const isComparing = replicaId === readerId.comparer;
  if (!isComparing && (replicaId < 0 || !log.cleaner.mayBeCompacted)) return;
  const fetchOffset = getWide(words, at + fetchEntry.fetchOffset);
  if (replicaId >= 0 && leadership?.isr.includes(replicaId) === false)
    replication.purgeHolds.fetched(replicaId, fetchOffset);
  const retainedOffset = Number.isFinite(replication.retainedOffset)
    ? replication.purgeHolds.reportedOffset
    : Number.POSITIVE_INFINITY;
  const isHeld = Number.isFinite(retainedOffset);
  if (isHeld || isComparing || fetchOffset < log.cleaner.compactedOffset) {
    putCompaction(words, at, {
      ...log.copies.sourceState,
      retainedOffset: isHeld ? retainedOffset : -1,
      logBytes: isComparing ? log.sizeBytes : undefined,
    });
  }
}

/**
 * A cleaning may have replaced a segment while the records were being read, so they may be from before or after it. The
 * entry keeps the earlier clean offset, and gets the later purges.
 */
export function reevaluateCompaction(words: Int32Array, at: number, partition: Partition, reader: FetchReader): void {
  if (!partition.log.cleaner.mayBeCompacted) return;
  const { hasCompaction, cleanOffset } = fetchEntry;
  const earlier = words[at + hasCompaction] === 1 ? words.slice(at + cleanOffset, at + cleanOffset + 2) : [0, 0];
  evaluateCompaction(words, at, partition, reader);
  words.set(earlier, at + cleanOffset);
}
