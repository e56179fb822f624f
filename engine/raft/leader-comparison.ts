/**
 * Raft never takes back a committed record, but an operator can: by restoring or emptying the directories of the
 * controllers. A replica that notices this stops following, because it may have the only copy of those records.
 */
import type { LeaderEpoch, NodeId } from '../base/brands.ts';
import type { RaftCore } from './core.ts';
import type { FetchResponse, LogSample, OffsetAndEpoch, RaftResponse } from './types.ts';

/** A deposed leader resigns within three fetch timeouts. */
const olderLeaderTimeouts = 5;

/** Whether the log may be cut at this end. If not, the leader is reported as an obstacle. */
export function mayDiscardAfter(core: RaftCore, { offset }: OffsetAndEpoch): boolean {
  if (offset >= core.knownCommitted) return true;
  core.setObstacle({ kind: 'leader-lacks-records', id: core.leaderId });
  core.peer(core.leaderId).notBeforeMs = core.nowMs + core.options.fetchTimeoutMs;
  return false;
}

/**
 * A quorum that was rolled back uses its epochs again, so that equal offsets and epochs no longer imply equal records.
 * The first fetches after a start therefore compare batches, oldest first, because a fetch acknowledges the records
 * before its offset. A leader that responds with a snapshot has deleted the batch.
 */
export function verifySample(core: RaftCore, { before, epoch, header }: LogSample, response: FetchResponse): void {
  const theirs = response.batches.at(0);
  // The leader has yet to write at this offset.
  if (theirs === undefined && response.snapshot === null) return;
  const isSame = theirs === undefined || header.every((byte, at) => byte === theirs.bytes[at]);
  if (isSame) core.unverified = core.unverified.slice(1);
  else if (theirs.epoch === epoch) discardReusedEpoch(core, epoch);
  else discardAfter(core, before);
}

/** Gives up this replica's records of an epoch that the quorum has used again, and all later ones. */
export function discardReusedEpoch(core: RaftCore, epoch: LeaderEpoch): void {
  const endOffset = core.end.offset;
  discardAfter(core, provenEndOfEpoch(core, epoch - 1));
  if (core.end.offset < endOffset) core.emit({ type: 'epoch-reused', epoch, firstOffset: core.end.offset, endOffset });
}

/** If the snapshot has records of a later epoch, nothing is known to precede them. */
export function provenEndOfEpoch({ log }: RaftCore, epoch: LeaderEpoch): OffsetAndEpoch {
  const end = log.endOfEpoch(epoch);
  return end.epoch <= epoch ? end : { offset: 0, epoch: 0 };
}

/** Truncates the log, unless that would take back committed records. */
export function discardAfter(core: RaftCore, end: OffsetAndEpoch): void {
  if (!mayDiscardAfter(core, end)) return;
  core.unverified = [];
  core.truncate(end);
}

/**
 * Handles a response that contradicts this replica's epoch or leader. A voter deposes the leader of an older epoch, but
 * not a second leader of its own epoch, and an observer deposes neither. Any voter may name an outdated leader, so only
 * the leader's own responses count.
 */
export function noteOlderLeader(core: RaftCore, from: number, response: RaftResponse): void {
  const { leaderId, epoch } = response;
  const isFromLeader = from === leaderId || (response.kind === 'fetch' && response.highWatermark >= 0);
  if (leaderId < 0 || !isFromLeader || (core.isVoter() && epoch < core.epoch)) return;
  core.olderLeaderSinceMs ??= core.nowMs;
  if (core.nowMs < core.olderLeaderSinceMs + olderLeaderTimeouts * core.options.fetchTimeoutMs) return;
  if (epoch === core.epoch && leaderId !== core.local.id && canCompareEarlierEpoch(core)) replaceLeader(core, leaderId);
  else core.setObstacle({ kind: 'older-leader', id: leaderId });
}

/** Whether this replica is starting, and will compare a batch that precedes everything from its present leader. */
function canCompareEarlierEpoch({ unverified, epoch }: RaftCore): boolean {
  return unverified.length > 0 && unverified[0].epoch < epoch;
}

/**
 * One restored voter and one that stopped early can elect a leader in an epoch that was used before. The comparison
 * of the samples then removes the first leader's records, as it does under a leader of a later epoch.
 */
function replaceLeader(core: RaftCore, leaderId: NodeId): void {
  core.olderLeaderSinceMs = undefined;
  core.leaderId = -1;
  core.becomeFollower(core.epoch, leaderId);
}
