import { equalBytes } from '../classic-member.ts';
import { isSameOwned, noPartitions, type OwnedPartitions } from './partition-sets.ts';

/** The reconciliation states of a member, by their numbers in the records. */
export const memberState = {
  stable: 0,
  /** The member must revoke partitions before it gets new ones. */
  unrevoked: 1,
  /** Some of its partitions still belong to other members. */
  unreleased: 2,
  /** A state that only a newer release knows. */
  unknown: 127,
} as const;

export type MemberState = (typeof memberState)[keyof typeof memberState];

/** The member epochs for leaving permanently, and for a static member's restart. */
export const leavingEpoch = -1;
export const restartingEpoch = -2;

/** Data that only members of the classic protocol have. */
export interface ClassicMembership {
  readonly sessionTimeoutMs: number;
  readonly supportedProtocols: readonly { readonly name: string; readonly metadata: Uint8Array }[];
}

/** The data that a member sends about itself. */
export interface MemberMetadata {
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** Topic names, sorted and deduplicated. */
  readonly topics: readonly string[];
  /** A regular expression for further topics; null or empty for none. */
  readonly pattern: string | null;
  readonly rebalanceTimeoutMs: number;
  readonly assignor: string | null;
  readonly classic: ClassicMembership | null;
}

export interface MemberAssignment {
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly state: MemberState;
  readonly assigned: OwnedPartitions;
  /** Partitions pending revocation. */
  readonly revoking: OwnedPartitions;
}

/** A member of a group of the consumer protocol. The object is immutable: each change makes a new one. */
export interface ConsumerMember extends MemberMetadata, MemberAssignment {
  readonly id: string;
}

/** A readable name, because the member ID alone is random. */
export function nameOf({ id, clientId }: Pick<ConsumerMember, 'id' | 'clientId'>): string {
  return `${clientId}-${id}`;
}

export function newMember(id: string): ConsumerMember {
  return {
    id,
    instanceId: null,
    rackId: null,
    clientId: '',
    clientHost: '',
    topics: [],
    pattern: '',
    rebalanceTimeoutMs: -1,
    assignor: null,
    classic: null,
    epoch: 0,
    previousEpoch: -1,
    state: memberState.stable,
    assigned: noPartitions,
    revoking: noPartitions,
  };
}

export function isSameMetadata(a: MemberMetadata, b: MemberMetadata): boolean {
  return (
    a.instanceId === b.instanceId &&
    a.rackId === b.rackId &&
    a.clientId === b.clientId &&
    a.clientHost === b.clientHost &&
    a.pattern === b.pattern &&
    a.rebalanceTimeoutMs === b.rebalanceTimeoutMs &&
    a.assignor === b.assignor &&
    isSameList(a.topics, b.topics) &&
    isSameClassic(a.classic, b.classic)
  );
}

export function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a === b || (a.length === b.length && a.every((text, index) => text === b[index]));
}

function isSameClassic(a: ClassicMembership | null, b: ClassicMembership | null): boolean {
  if (a === null || b === null) return a === b;
  return (
    a.sessionTimeoutMs === b.sessionTimeoutMs &&
    a.supportedProtocols.length === b.supportedProtocols.length &&
    a.supportedProtocols.every(({ name, metadata }, index) => {
      const other = b.supportedProtocols[index]!;
      return name === other.name && equalBytes(metadata, other.metadata);
    })
  );
}

export function isSameMemberAssignment(a: MemberAssignment, b: MemberAssignment): boolean {
  return (
    a.epoch === b.epoch &&
    a.previousEpoch === b.previousEpoch &&
    a.state === b.state &&
    isSameOwned(a.assigned, b.assigned) &&
    isSameOwned(a.revoking, b.revoking)
  );
}

/** Whether the member has its whole target assignment of this epoch. */
export function isReconciled({ state, epoch }: MemberAssignment, assignmentEpoch: number): boolean {
  return state === memberState.stable && epoch === assignmentEpoch;
}
