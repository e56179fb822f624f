import { type NodeId, type Offset, zeroUuid } from '../base/brands.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import type { QuorumView } from '../raft/raft.ts';
import type { Voter } from '../raft/types.ts';
import type { QuorumDescription, QuorumReplica } from './metadata-log.ts';

/** The quorum as described by its leader, this node, with wall-clock times. */
export function describedQuorum(
  view: QuorumView,
  voters: readonly Voter[],
  local: { readonly nodeId: NodeId; readonly endOffset: Offset },
  nowMs: number,
  wallMs: number,
): QuorumDescription {
  const wall = (atMs: number): number => (atMs < 0 ? -1 : Math.round(wallMs - (nowMs - atMs)));
  const replica = (each: QuorumView['voters'][number], isLocal: boolean) => ({
    id: each.key.id,
    directoryId: each.key.directoryId,
    logEndOffset: isLocal ? local.endOffset : each.endOffset,
    lastFetchTimestampMs: isLocal ? wallMs : wall(each.lastFetchMs),
    lastCaughtUpTimestampMs: isLocal ? wallMs : wall(each.lastCaughtUpMs),
  });
  return {
    leaderId: view.leaderId,
    leaderEpoch: view.epoch,
    highWatermark: view.highWatermark,
    // Static voters report no directory ID, even if they sent one in a fetch, because tools detect a dynamic quorum by
    // it.
    voters: view.voters.map((each) => ({
      ...replica(each, each.key.id === local.nodeId),
      directoryId: voters.find(({ id }) => id === each.key.id)?.directoryId ?? zeroUuid,
    })),
    observers: view.observers.map((each) => replica(each, false)),
    nodes: voters.map(({ id, endpoints }) => ({ id, listeners: endpoints })),
  };
}

/** The voters that have not fetched from this leader recently. */
export function silentVoters({ voters, leaderId }: QuorumDescription): QuorumReplica[] {
  const nowMs = voters.find(({ id }) => id === leaderId)?.lastFetchTimestampMs;
  if (nowMs === undefined) return [];
  return voters.filter(({ lastFetchTimestampMs }) => nowMs - lastFetchTimestampMs > metadataLogLimits.silentVoterMs);
}
