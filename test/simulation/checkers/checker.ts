import type { LeaderEpoch, Offset } from '../../../engine/base/brands.ts';
import type { MetadataImage } from '../../../engine/metadata/image/metadata-image.ts';
import type { RaftRequest, RaftResponse } from '../../../engine/raft/types.ts';
import type { LogShadow, ShadowEntry } from '../cluster/log-shadow.ts';
import type { Assignment, CommitOutcome, GroupCommit, GroupMember, OffsetsRead, Synced } from './group-events.ts';

/** One life of one node, as checkers see it. */
export interface Observed {
  readonly nodeId: number;
  /** Counts the node's lives. */
  readonly life: number;
  readonly shadow: LogShadow;
}

/** An invariant. Each looks at what it needs of what is seen, and throws InvariantViolated. */
export interface Checker {
  /** The metadata log is open again after a restart, and Raft is about to begin in `epoch`. */
  opened?(node: Observed, epoch: LeaderEpoch): void;
  /** The node is in `epoch` now. */
  epoch?(node: Observed, epoch: LeaderEpoch): void;
  /** The node leads `epoch`, whether or not it may write yet. */
  leads?(node: Observed, epoch: LeaderEpoch): void;
  /** A message leaves the node: others may rest on it. */
  sent?(node: Observed, message: RaftRequest | RaftResponse): void;
  /** The same for a response, with what was asked. */
  onResponse?(node: Observed, request: RaftRequest, response: RaftResponse): void;
  appended?(node: Observed, entries: readonly ShadowEntry[]): void;
  /** These are gone from the log's end, as the leader of `inEpoch` has it. */
  truncated?(node: Observed, entries: readonly ShadowEntry[], inEpoch: LeaderEpoch): void;
  /** The node's high watermark moves, in `epoch`; -1 is where it begins. */
  highWatermark?(node: Observed, from: Offset, to: Offset, epoch: LeaderEpoch): void;
  /** The node's committed image moved. */
  image?(node: Observed, image: MetadataImage): void;
  /** The leader of a generation is about to say who has what. */
  assigned?(by: GroupMember, assignment: Assignment): void;
  /** A member of a group has its assignment. */
  synced?(synced: Synced): void;
  /** A member of the consumer protocol has these partitions from now on, and no others. */
  owned?(member: GroupMember, partitions: readonly number[], atMs: number): void;
  /** A static member of the consumer protocol asks to join. */
  joins?(member: GroupMember, atMs: number): void;
  /** A static member has left for a restart with these partitions. Its session lasts at least until `untilMs`. */
  restarts?(member: GroupMember, partitions: readonly number[], atMs: number, untilMs: number): void;
  commitSent?(commit: GroupCommit): void;
  onCommitResponse?(commit: GroupCommit, outcome: CommitOutcome, atMs: number): void;
  offsetsRead?(read: OffsetsRead, atMs: number): void;
  /** Every node has caught up and the run is over. */
  finished?(images: readonly MetadataImage[]): void;
}

export class InvariantViolated extends Error {
  override readonly name = 'InvariantViolated';

  constructor(invariant: string, detail: string) {
    super(`${invariant}: ${detail}`);
  }
}

export function nameOf({ nodeId, life }: Observed): string {
  return `node ${nodeId} (life ${life})`;
}
