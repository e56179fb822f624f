import type { NodeId } from '../../base/brands.ts';

export const longAgo = Number.NEGATIVE_INFINITY;

/** A follower's position, according to its last fetch (Kafka's ReplicaState). */
export interface FollowerState {
  readonly id: NodeId;
  /** -1 before its first fetch. */
  endOffset: number;
  /** Equal to `endOffset` unless the follower fetches ahead of its flush. */
  flushedOffset: number;
  /** An offset that it had written at `flushTargetMs`. Both are renewed when it has flushed that far. */
  flushTarget: number;
  flushTargetMs: number;
  /** Outside the ISR: the high watermark when it caught up, up to which it flushes before it joins. Until then, Infinity. */
  joinOffset: number;
  logStartOffset: number;
  lastFetchLeaderEndOffset: number;
  lastFetchMs: number;
  lastCaughtUpMs: number;
  /** -1 if the follower did not send it. */
  brokerEpoch: number;
  /** How often the controller has refused to add it to the ISR, and when the leader may ask again. */
  rejectionCount: number;
  nextExpansionMs: number;
}

/** What a follower reports with a fetch. */
export interface FollowerReport {
  readonly endOffset: number;
  readonly flushedOffset: number;
  readonly logStartOffset: number;
  readonly brokerEpoch: number;
}

/** `endOffset` is that of the leader's log. */
export function noteFetch(follower: FollowerState, report: FollowerReport, endOffset: number, nowMs: number): void {
  const { endOffset: offset, flushedOffset, logStartOffset, brokerEpoch } = report;
  if (offset >= endOffset) {
    follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, nowMs);
  } else if (offset >= follower.lastFetchLeaderEndOffset) {
    // The follower has everything that the log contained at its previous fetch.
    follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, follower.lastFetchMs);
  }
  if (flushedOffset >= Math.min(follower.flushTarget, offset)) {
    follower.flushTarget = offset;
    follower.flushTargetMs = nowMs;
  }
  follower.endOffset = offset;
  follower.flushedOffset = flushedOffset;
  follower.logStartOffset = logStartOffset;
  follower.lastFetchLeaderEndOffset = Math.max(endOffset, follower.lastFetchLeaderEndOffset);
  follower.lastFetchMs = nowMs;
  follower.brokerEpoch = brokerEpoch;
}

export function newFollower(id: NodeId): FollowerState {
  return {
    id,
    endOffset: -1,
    flushedOffset: -1,
    flushTarget: -1,
    flushTargetMs: longAgo,
    joinOffset: Number.POSITIVE_INFINITY,
    logStartOffset: -1,
    lastFetchLeaderEndOffset: -1,
    lastFetchMs: longAgo,
    lastCaughtUpMs: longAgo,
    brokerEpoch: -1,
    rejectionCount: 0,
    nextExpansionMs: longAgo,
  };
}

export function hasFlushedToJoin({ flushedOffset, endOffset, joinOffset }: FollowerState): boolean {
  return flushedOffset >= Math.min(endOffset, joinOffset);
}

export function forgetPosition(follower: FollowerState): void {
  follower.endOffset = follower.flushedOffset = follower.flushTarget = -1;
  follower.joinOffset = Number.POSITIVE_INFINITY;
}

export function shifted(follower: FollowerState, byMs: number): FollowerState {
  return {
    ...follower,
    lastFetchMs: follower.lastFetchMs + byMs,
    flushTargetMs: follower.flushTargetMs + byMs,
    lastCaughtUpMs: follower.lastCaughtUpMs + byMs,
    nextExpansionMs: follower.nextExpansionMs + byMs,
  };
}

export function beginEpoch(follower: FollowerState, isNewLeader: boolean, inSyncMs: number, endOffset: number): void {
  if (isNewLeader) {
    forgetPosition(follower);
    follower.logStartOffset = -1;
    follower.brokerEpoch = -1;
  }
  follower.lastFetchLeaderEndOffset = isNewLeader ? -1 : endOffset;
  follower.lastFetchMs = inSyncMs;
  follower.lastCaughtUpMs = inSyncMs;
}
