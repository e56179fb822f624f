import { getWide, putWide } from '../../base/words.ts';
import { errorCode } from '../../protocol/errors.ts';
import { type FetchReader, readsToLogEnd } from '../../protocol/fetch-reader.ts';
import type { TierPage } from '../common/replica-tier.ts';
import type { Partition } from '../partition/partition.ts';
import { diverges, failEntry } from './fetch-entries.ts';
import { fetchEntry } from './fetch-entry.ts';
import { evaluateInTier } from './fetch-from-tier.ts';
import { evaluateCompaction } from './fetched-compaction.ts';

/**
 * Writes the offsets of a partition into its entry of a fetch, with the number of readable bytes or an error. Returns
 * the page to read from if the records are in tiered storage and that page is loaded.
 */
export function evaluateEntry(
  words: Int32Array,
  at: number,
  partition: Partition,
  reader: FetchReader,
): TierPage | null {
  words[at + fetchEntry.divergingEpoch] = -1;
  words[at + fetchEntry.preferredReplica] = -1;
  words[at + fetchEntry.readable] = 0;
  words[at + fetchEntry.isIdle] = 0;
  words[at + fetchEntry.hasCompaction] = 0;
  const refused =
    partition.readError(words[at + fetchEntry.currentLeaderEpoch]!, reader.requiresLeader) ||
    (readsToLogEnd(reader) ? 0 : consumerError(partition));
  if (refused !== 0) {
    failEntry(words, at, refused);
    return null;
  }
  const { log } = partition;
  const fetchOffset = getWide(words, at + fetchEntry.fetchOffset);
  words[at + fetchEntry.errorCode] = 0;
  putWide(words, at + fetchEntry.highWatermark, log.highWatermark);
  putWide(words, at + fetchEntry.lastStableOffset, log.lastStableOffset);
  putWide(words, at + fetchEntry.logStartOffset, log.logStartOffset);
  evaluateCompaction(words, at, partition, reader);
  if (diverges(words, at, log, fetchOffset)) return null;
  if (fetchOffset < log.logStartOffset || fetchOffset > log.logEndOffset) {
    failEntry(words, at, errorCode.OFFSET_OUT_OF_RANGE);
    return null;
  }
  if (mayRedirect(partition, reader)) {
    // The choice depends on what the followers last reported about their logs.
    partition.sleepState.wake();
    const preferred = partition.leadership!.preferredReplica(reader.rack, fetchOffset);
    words[at + fetchEntry.preferredReplica] = preferred;
    if (preferred >= 0) return null;
    partition.replication.isRedirectPending = true;
  }
  if (fetchOffset < log.localLogStartOffset) {
    const page = evaluateInTier(words, at, partition, reader);
    return page === 'skipped' ? evaluateEntry(words, at, partition, reader) : page;
  }
  if (reader.replicaId >= 0 && partition.throttle.holdsBack(reader.replicaId, partition.leadership)) return null;
  const bytes = log.reader.bytesBetween(fetchOffset, readBound(partition, reader));
  // A reader with a limit of 0 bytes still gets the first batch of the response, so there is something to read.
  words[at + fetchEntry.readable] = Math.min(bytes, Math.max(words[at + fetchEntry.maxBytes]!, 1));
  return null;
}

/** The offset up to which this reader may read. */
export function readBound(partition: Partition, reader: FetchReader): number {
  if (readsToLogEnd(reader)) return partition.log.logEndOffset;
  return reader.readCommitted ? partition.log.lastStableOffset : partition.log.highWatermark;
}

/** Whether a follower in the consumer's rack could take over, now or later (KIP-392). */
export function mayRedirect({ leadership }: Partition, { rack }: FetchReader): boolean {
  return rack !== 0 && leadership?.hasOnlyFollowersIn(rack) === true;
}

/**
 * Consumers wait until a restore has ended, and until a replica in doubt has compared its log with the others. They would
 * mistake the partial log for the whole, and reset their offsets.
 */
export function consumerError(partition: Partition): number {
  if (partition.role === 'follower' && partition.host.uncleanRecovery?.isUnconfirmed(partition))
    return errorCode.NOT_LEADER_OR_FOLLOWER;
  return partition.settings.restoreSource === '' ? 0 : errorCode.OFFSET_NOT_AVAILABLE;
}

/** This node was just elected and its high watermark may still lag, so the end offset is not reported to consumers. */
export function isEndUncertain(partition: Partition): boolean {
  return partition.leadership !== null && partition.log.highWatermark < partition.leadership.epochStartOffset;
}
