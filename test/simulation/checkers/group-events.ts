/** A group member's own view of its identity at one moment. */
export interface GroupMember {
  readonly groupId: string;
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly generation: number;
}

/** A group leader's assignment for one generation, uniquely identified by `serial`. */
export interface Assignment {
  readonly serial: number;
  readonly leaderId: string;
  /** Keyed by the member's instance ID, or otherwise by its member ID. */
  readonly partitions: ReadonlyMap<string, readonly number[]>;
}

/** A member has received its assignment from a broker that was the coordinator throughout. */
export interface Synced {
  readonly member: GroupMember;
  /** The group leader according to the JoinGroup response. */
  readonly leaderId: string;
  readonly serial: number;
  readonly partitions: readonly number[];
  /** When the member first sent JoinGroup with its member ID, and when it received the response. */
  readonly joinSentMs: number;
  readonly joinedMs: number;
}

/** An in-flight commit, with offsets by partition. Each offset is committed only once, so it identifies its commit. */
export interface GroupCommit {
  readonly member: GroupMember;
  readonly offsets: ReadonlyMap<number, number>;
  readonly sentMs: number;
}

/** `maybe` means that the commit may have been applied, or may be applied later. */
export type CommitOutcome = 'acknowledged' | 'refused' | 'maybe';

/** Committed offsets (-1 for none), fetched from a broker that was the coordinator throughout. */
export interface OffsetsRead {
  readonly groupId: string;
  readonly offsets: ReadonlyMap<number, number>;
  readonly sentMs: number;
}

/** Returns a member's identity, which is stable across restarts if it has an instance ID. */
export function stableIdOf({ memberId, instanceId }: Pick<GroupMember, 'memberId' | 'instanceId'>): string {
  return instanceId ?? memberId;
}
