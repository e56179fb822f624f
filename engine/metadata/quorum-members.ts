/** The replicas of the metadata log, as the active controller sees them. */
import { zeroUuid } from '../base/brands.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';

export interface QuorumMember {
  readonly id: number;
  /** Null in a static quorum. */
  readonly directoryId: string | null;
  /** `silent` is a voter that is not fetching from the active controller. */
  readonly role: 'active' | 'standby' | 'silent' | 'observer';
  /** The number of committed records that the replica has not fetched. */
  readonly lag: number;
  /** The last fetch time, on the active controller's clock; -1 if none or unknown. */
  readonly lastFetchMs: number;
}

interface FetchingReplica {
  readonly id: number;
  readonly directoryId: string;
  readonly logEndOffset: number;
  /** Wall clock; -1 for never. The leader's own is the current time. */
  readonly lastFetchTimestampMs: number;
}

export interface QuorumProgress {
  readonly leaderId: number;
  readonly highWatermark: number;
  readonly voters: readonly FetchingReplica[];
  readonly observers: readonly FetchingReplica[];
}

/** Voters, then observers, which include all nodes that are only brokers. */
export function membersOf({ leaderId, highWatermark, voters, observers }: QuorumProgress): QuorumMember[] {
  // Version 0 of DescribeQuorum has no times.
  const nowMs = voters.find(({ id }) => id === leaderId)?.lastFetchTimestampMs ?? -1;
  const roleOf = ({ id, lastFetchTimestampMs }: FetchingReplica): QuorumMember['role'] => {
    if (id === leaderId) return 'active';
    return nowMs - lastFetchTimestampMs > metadataLogLimits.silentVoterMs ? 'silent' : 'standby';
  };
  const described = (each: FetchingReplica, role: QuorumMember['role']): QuorumMember => ({
    id: each.id,
    directoryId: each.directoryId === zeroUuid ? null : each.directoryId,
    role,
    lag: Math.max(0, highWatermark - each.logEndOffset),
    lastFetchMs: each.lastFetchTimestampMs,
  });
  return [
    ...voters.map((each) => described(each, roleOf(each))),
    ...observers.map((each) => described(each, 'observer')),
  ];
}

export function votersIn(members: readonly QuorumMember[]): QuorumMember[] {
  return members.filter(({ role }) => role !== 'observer');
}

/** A controller within this many metadata records counts as caught up. */
const caughtUpRecords = 100;

export function isCaughtUp({ lag, role }: QuorumMember): boolean {
  return role !== 'silent' && lag <= caughtUpRecords;
}

/** An unresponsive voter, which still counts toward the quorum size. */
export interface LostVoter {
  readonly id: number;
  readonly directoryId: string | null;
  /** The node is running with a new directory ID, which is not a voter. */
  readonly isReplaced: boolean;
}

export function lostVoters(members: readonly QuorumMember[]): LostVoter[] {
  const observers = members.filter(({ role }) => role === 'observer');
  // A removed voter is listed as an observer for some minutes, so a node's current replica is the one that fetched
  // last.
  const isReplaced = (voter: QuorumMember): boolean =>
    voter.directoryId !== null &&
    observers.some(({ id, lastFetchMs }) => id === voter.id && lastFetchMs > voter.lastFetchMs);
  return members
    .filter((each) => each.role !== 'observer' && (each.role === 'silent' || isReplaced(each)))
    .map((each) => ({ id: each.id, directoryId: each.directoryId, isReplaced: isReplaced(each) }));
}
