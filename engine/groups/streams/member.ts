import { isSameMap, noTasks, type StreamsTask, type Tasks } from './tasks.ts';

/**
 * The reconciliation states of a member, by their numbers in the records. When its target changes, a member first
 * revokes tasks (`unrevoked`), then waits for other members to release its new ones (`unreleased`), and ends `stable`.
 * Either step is skipped if there is nothing to do. `unknown` is only ever read from a record.
 */
export const memberState = {
  /** The member has reached its target assignment. */
  stable: 1,
  /** The member must revoke tasks before it gets the next epoch. */
  unrevoked: 2,
  /** The member is waiting for other members to release tasks. */
  unreleased: 3,
  /** A newer release wrote a state that is not known here. */
  unknown: 127,
} as const;

type MemberState = (typeof memberState)[keyof typeof memberState];

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** The metadata that a member sends in its heartbeats. */
export interface StreamsMemberMetadata {
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  readonly topologyEpoch: number;
  /** A member is one stream thread. The threads of a process share its state directory. */
  readonly processId: string;
  /** Where the process serves interactive queries. */
  readonly endpoint: Endpoint | null;
  readonly tags: ReadonlyMap<string, string>;
}

/** A member's current assignment and reconciliation state. */
export interface StreamsMemberAssignment {
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly state: MemberState;
  readonly assigned: Tasks;
  readonly revoking: Tasks;
  /** The epoch in which the member got each active task, assigned or revoking. */
  readonly since: ReadonlyMap<StreamsTask, number>;
}

export interface StreamsMember extends StreamsMemberMetadata, StreamsMemberAssignment {
  readonly id: string;
}

export const noAssignment: StreamsMemberAssignment = {
  epoch: 0,
  previousEpoch: 0,
  state: memberState.stable,
  assigned: noTasks,
  revoking: noTasks,
  since: new Map(),
};

const noMetadata: StreamsMemberMetadata = {
  instanceId: null,
  rackId: null,
  clientId: '',
  clientHost: '',
  rebalanceTimeoutMs: -1,
  topologyEpoch: -1,
  processId: '',
  endpoint: null,
  tags: new Map(),
};

export const newMember = (id: string): StreamsMember => ({ id, ...noMetadata, ...noAssignment });

export function isReconciled({ state, epoch }: StreamsMemberAssignment, targetEpoch: number): boolean {
  return state === memberState.stable && epoch === targetEpoch;
}

export function isSameEndpoint(one: Endpoint | null, other: Endpoint | null): boolean {
  return one?.host === other?.host && one?.port === other?.port;
}

/** Whether both members' metadata is equivalent for assignors. */
export function isSameToAssignors(one: StreamsMemberMetadata, other: StreamsMemberMetadata): boolean {
  return (
    one.topologyEpoch === other.topologyEpoch &&
    one.rackId === other.rackId &&
    one.processId === other.processId &&
    isSameMap(one.tags, other.tags)
  );
}

export function isSameMetadata(one: StreamsMemberMetadata, other: StreamsMemberMetadata): boolean {
  return (
    isSameToAssignors(one, other) &&
    one.instanceId === other.instanceId &&
    one.clientId === other.clientId &&
    one.clientHost === other.clientHost &&
    one.rebalanceTimeoutMs === other.rebalanceTimeoutMs &&
    isSameEndpoint(one.endpoint, other.endpoint)
  );
}

export function isSameAssignment(one: StreamsMemberAssignment, other: StreamsMemberAssignment): boolean {
  return (
    one.epoch === other.epoch &&
    one.previousEpoch === other.previousEpoch &&
    one.state === other.state &&
    isSameMap(one.assigned, other.assigned) &&
    isSameMap(one.revoking, other.revoking)
  );
}
