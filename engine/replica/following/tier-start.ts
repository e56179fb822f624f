/**
 * A follower does not replicate records that exist only in tiered storage. It asks its leader where to begin, and takes
 * the leader epochs and producer state from the preceding segment (KIP-405, KIP-1023).
 */
import type { FollowedEntry } from './fetcher-partitions.ts';
import type { LeaderOffset } from './leader-offsets.ts';

/** The leader has returned OFFSET_MOVED_TO_TIERED_STORAGE, or the follower may skip what the tier has. */
export function requestTierStart(entry: FollowedEntry, logStartOffset: number): void {
  entry.tierStart = { logStartOffset: Math.max(logStartOffset, 0), offset: -1, epoch: -1 };
  entry.state = entry.followed.log.skipsTieredRecords ? 'needsTierEnd' : 'needsLocalStart';
}

/**
 * Handles a response from the leader. Returns the epoch of the record before the first one to replicate, once that is
 * known.
 */
export function onTierOffset(entry: FollowedEntry, told: LeaderOffset): number | null {
  const start = entry.tierStart!;
  if (entry.state === 'needsEpoch') return told.offset >= start.offset ? told.leaderEpoch : start.epoch;
  if (entry.state === 'needsTierEnd' && told.offset < 0) entry.state = 'needsLocalStart';
  else if (told.offset <= entry.followed.log.endOffset) entry.state = 'fetching';
  else {
    start.offset = told.offset;
    start.epoch = told.leaderEpoch;
    if (start.epoch <= 0) return start.epoch;
    // The epoch may begin at exactly this offset, so the previous record's epoch must be requested.
    entry.state = 'needsEpoch';
  }
  return null;
}
