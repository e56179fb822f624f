import type { DirectoryId } from '../base/brands.ts';
import type { ReplicaKey, Voter } from '../raft/types.ts';

export interface MissingVote {
  /** This node's former directory ID as a voter, which still counts towards the majority. */
  readonly former: DirectoryId | null;
}

export interface LocalQuorumView {
  readonly local: ReplicaKey;
  /** Empty until this node has read the log. */
  readonly voters: readonly Voter[];
  readonly kraftVersion: number;
}

/**
 * Detects a controller that is only an observer, for example because it lost its disk and now counts as a different
 * replica (KIP-853). Null if it is a voter, or if the quorum is static.
 */
export function missingVote({ local, voters, kraftVersion }: LocalQuorumView): MissingVote | null {
  if (kraftVersion < 1 || voters.length === 0) return null;
  const former = voters.find(({ id }) => id === local.id);
  return former?.directoryId === local.directoryId ? null : { former: former?.directoryId ?? null };
}
