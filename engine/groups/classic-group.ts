import { assert } from '../base/assert.ts';
import { Deadline } from '../base/deadlines.ts';
import { errorCode } from '../protocol/errors.ts';
import type { GroupMetadataValue } from '../protocol/generated/group-metadata-value.js';
import type { Waiter } from '../protocol/topic-machine.ts';
import type { Init } from '../protocol/types.ts';
import type { ClassicMember, MemberProtocol } from './classic-member.ts';
import type { ConsumerGroupState } from './consumer/consumer-group.ts';
import { issuedAtMs } from './member-uuids.ts';
import { consumerProtocolType, subscribedTopics } from './subscribed-topics.ts';

/**
 * - Empty: no members; it may have offsets.
 * - PreparingRebalance: members must join again.
 * - CompletingRebalance: members have joined, and wait for the leader's assignment.
 * - Stable: members have their assignment.
 * - Dead: its tombstone is being written to the log.
 */
export type GroupState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead';

/** Totals for all of a coordinator partition's groups, which the groups keep up to date. */
export interface GroupUsage {
  /** The memory that members' data takes. */
  bytes: number;
  /** How many groups are in each state. */
  readonly groups: Record<GroupState, number>;
  /** The counts by state for consumer, share and streams groups. */
  readonly consumers: Record<ConsumerGroupState, number>;
  readonly share: Record<string, number>;
  readonly streams: Record<string, number>;
}

export const emptyUsage = (): GroupUsage => ({
  bytes: 0,
  groups: { Empty: 0, PreparingRebalance: 0, CompletingRebalance: 0, Stable: 0, Dead: 0 },
  consumers: { Empty: 0, Assigning: 0, Reconciling: 0, Stable: 0 },
  share: {},
  streams: {},
});

/**
 * A classic group's members, leader, generation and protocol. This class only holds state: it schedules no timers and
 * sends no responses.
 */
export class ClassicGroup {
  readonly id: string;
  previousState: GroupState = 'Empty';
  generationId = 0;
  /** The last generation whose assignments were handed to the log. */
  assignedGenerationId = -1;
  protocolType: string | null = null;
  protocolName: string | null = null;
  leaderId: string | null = null;
  /** Wall clock; -1 for a group that has never changed its state. */
  stateTimestampMs = -1;
  /** In the order in which they joined. */
  readonly members = new Map<string, ClassicMember>();
  /** Members that joined this generation and have not asked for their assignment yet. */
  readonly pendingSyncs = new Set<string>();
  /** The current initial rebalance delay, and the time by which it may still be extended. */
  initialDelayMs = 0;
  initialDelayLeftMs = 0;
  /** The initial delay has elapsed, and the group is waiting for pending members. */
  isAwaitingPending = false;
  /** A new member joined since the initial delay was last set. */
  newMemberAdded = false;
  /** Topics that its members subscribe to; null if they are not known. */
  subscribed: ReadonlySet<string> | null = null;
  /** The end of PreparingRebalance, even if members are missing. */
  readonly joinDeadline: Deadline;
  /** The end of the wait for the members' SyncGroup. */
  readonly syncDeadline: Deadline;
  #state: GroupState = 'Empty';
  #isCounted = true;
  #joining = 0;
  readonly #pendingJoins = new Map<string, Deadline>();
  readonly #usage: GroupUsage;
  readonly #staticMembers = new Map<string, string>();
  /** The latest timestamp in a static member's ID. The next ID gets a later one, even if the clock goes back. */
  lastIssuedMs = 0;
  /** How many members support each protocol. */
  readonly #protocolCounts = new Map<string, number>();

  constructor(
    id: string,
    usage: GroupUsage,
    joinEnded: (group: ClassicGroup) => void,
    syncEnded: (group: ClassicGroup) => void,
  ) {
    this.id = id;
    this.#usage = usage;
    usage.groups[this.#state] += 1;
    this.joinDeadline = new Deadline(() => joinEnded(this));
    this.syncDeadline = new Deadline(() => syncEnded(this));
  }

  get state(): GroupState {
    return this.#state;
  }

  set state(state: GroupState) {
    if (this.#isCounted) {
      this.#usage.groups[this.#state] -= 1;
      this.#usage.groups[state] += 1;
    }
    this.#state = state;
  }

  /** Pending members, which have been assigned an ID but have not joined yet, with their deadlines. */
  get pendingJoins(): ReadonlyMap<string, Deadline> {
    return this.#pendingJoins;
  }

  get usesConsumerProtocol(): boolean {
    return this.protocolType === consumerProtocolType;
  }

  /** Whether all members have joined, including pending ones. */
  get hasAllJoined(): boolean {
    return this.pendingJoins.size === 0 && this.#joining === this.members.size;
  }

  /** Members that wait for the next generation. */
  get joiningCount(): number {
    return this.#joining;
  }

  /** The longest time that a member may take to join again. */
  get rebalanceTimeoutMs(): number {
    let longestMs = 0;
    for (const member of this.members.values()) longestMs = Math.max(longestMs, member.rebalanceTimeoutMs);
    return longestMs;
  }

  moveTo(state: GroupState, wallMs: number): void {
    this.previousState = this.state;
    this.state = state;
    this.stateTimestampMs = wallMs;
  }

  member(id: string): ClassicMember {
    const member = this.members.get(id);
    assert(member !== undefined, 'group: no such member');
    return member;
  }

  /** The current member ID for a group instance ID. */
  staticMemberId(instanceId: string): string | undefined {
    return this.#staticMembers.get(instanceId);
  }

  /** Validates a member ID and instance ID, and returns 0 or an error code. */
  validateMember(memberId: string, instanceId: string | null): number {
    if (instanceId !== null) {
      const known = this.#staticMembers.get(instanceId);
      if (known === undefined) return errorCode.UNKNOWN_MEMBER_ID;
      if (known !== memberId) {
        // A newer ID was issued by a previous coordinator but never persisted, so its member has not been fenced.
        const isLater =
          (issuedAtMs(memberId, instanceId) ?? 0) > (issuedAtMs(known, instanceId) ?? Number.POSITIVE_INFINITY);
        return isLater ? errorCode.UNKNOWN_MEMBER_ID : errorCode.FENCED_INSTANCE_ID;
      }
    }
    return this.members.has(memberId) ? 0 : errorCode.UNKNOWN_MEMBER_ID;
  }

  setJoining(member: ClassicMember, waiter: Waiter | null): void {
    if (member.joining === null && waiter !== null) this.#joining += 1;
    if (member.joining !== null && waiter === null) this.#joining -= 1;
    member.joining = waiter;
  }

  add(member: ClassicMember): void {
    const { instanceId, protocolType } = member.membership;
    if (instanceId !== null) this.#staticMembers.set(instanceId, member.id);
    if (this.members.size === 0) this.protocolType = protocolType;
    this.leaderId ??= member.id;
    this.#register(member);
  }

  remove(memberId: string): void {
    const member = this.members.get(memberId);
    this.pendingSyncs.delete(memberId);
    if (member === undefined) return;
    this.#unregister(member);
    const { instanceId } = member.membership;
    if (instanceId !== null && this.#staticMembers.get(instanceId) === memberId) this.#staticMembers.delete(instanceId);
    if (this.leaderId === memberId) this.leaderId = this.members.keys().next().value ?? null;
  }

  /** Removes all members, including pending ones, when the group is discarded. */
  clear(): void {
    for (const id of [...this.members.keys()]) this.remove(id);
    for (const id of [...this.pendingJoins.keys()]) this.removePendingJoin(id);
    if (this.#isCounted) this.#usage.groups[this.#state] -= 1;
    this.#isCounted = false;
  }

  addPendingJoin(id: string, end: Deadline): void {
    this.#pendingJoins.set(id, end);
    this.#usage.bytes += objectBytes + id.length;
  }

  removePendingJoin(id: string): void {
    if (this.#pendingJoins.delete(id)) this.#usage.bytes -= objectBytes + id.length;
  }

  /** Another process replaced a static member. */
  replace(replaced: ClassicMember, member: ClassicMember): void {
    const wasLeader = this.leaderId === replaced.id;
    this.#unregister(replaced);
    this.#register(member);
    this.#staticMembers.set(member.membership.instanceId!, member.id);
    if (wasLeader) this.leaderId = member.id;
  }

  setProtocols(member: ClassicMember, protocols: readonly MemberProtocol[]): void {
    this.#count(member.protocols, -1);
    member.protocols = protocols;
    this.#count(protocols, 1);
  }

  setAssignment(member: ClassicMember, assignment: Uint8Array): void {
    this.#usage.bytes += assignment.length - member.assignment.length;
    member.assignment = assignment;
  }

  /** Whether a client with these protocols can become a member. */
  supports(protocolType: string, protocols: readonly MemberProtocol[]): boolean {
    if (this.state === 'Empty') return protocolType !== '' && protocols.length > 0;
    return protocolType === this.protocolType && protocols.some(({ name }) => this.#isCommon(name));
  }

  /** Each member votes for its favourite among the protocols that all members support; the one with most votes wins. */
  selectProtocol(): string {
    const candidates = new Set([...this.#protocolCounts.keys()].filter((name) => this.#isCommon(name)));
    const votes = new Map<string, number>();
    for (const member of this.members.values()) {
      const choice = member.vote(candidates);
      if (choice !== undefined) votes.set(choice, (votes.get(choice) ?? 0) + 1);
    }
    let chosen: string | undefined;
    for (const [name, count] of votes) if (chosen === undefined || count > votes.get(chosen)!) chosen = name;
    assert(chosen !== undefined, 'group: members without a common protocol');
    return chosen;
  }

  /** Keeps the leader if it has rejoined, and otherwise elects a member that has. Returns false if none has. */
  electJoinedLeader(): boolean {
    const leader = this.leaderId === null ? undefined : this.members.get(this.leaderId);
    if (leader === undefined) return false;
    if (leader.joining !== null) return true;
    for (const member of this.members.values()) {
      if (member.joining === null) continue;
      this.leaderId = member.id;
      return true;
    }
    return false;
  }

  beginGeneration(wallMs: number): void {
    this.generationId += 1;
    const isNew = this.generationId > this.assignedGenerationId;
    assert(isNew, 'group: a new generation must have a number without assignments');
    this.pendingSyncs.clear();
    this.protocolName = this.members.size === 0 ? null : this.selectProtocol();
    this.readSubscriptions();
    this.moveTo(this.members.size === 0 ? 'Empty' : 'CompletingRebalance', wallMs);
  }

  /** Parses the subscriptions from the members' metadata. */
  readSubscriptions(): void {
    this.subscribed = null;
    if (!this.usesConsumerProtocol) return;
    if (this.members.size === 0) this.subscribed = new Set();
    else if (this.protocolName !== null) {
      const subscriptions = [...this.members.values()].map((member) => member.metadataOf(this.protocolName));
      this.subscribed = subscribedTopics(subscriptions.filter((metadata) => metadata !== undefined));
    }
  }

  /** If the consumers' subscriptions are unknown, assume that they include every topic. */
  isSubscribedTo(topic: string): boolean {
    return this.subscribed === null ? this.usesConsumerProtocol : this.subscribed.has(topic);
  }

  /** Builds the value of the group's metadata record. */
  metadata(assignments: ReadonlyMap<string, Uint8Array>): Init<GroupMetadataValue> {
    return {
      protocolType: this.protocolType ?? '',
      generation: this.generationId,
      protocol: this.protocolName,
      leader: this.leaderId,
      currentStateTimestamp: BigInt(this.stateTimestampMs),
      members: [...this.members.values()].map((member) => {
        const subscription = member.metadataOf(this.protocolName);
        const assignment = assignments.get(member.id);
        assert(subscription !== undefined && assignment !== undefined, 'group: a record of a member that has no part');
        return {
          memberId: member.id,
          groupInstanceId: member.membership.instanceId,
          clientId: member.membership.clientId,
          clientHost: member.membership.clientHost,
          rebalanceTimeout: member.rebalanceTimeoutMs,
          sessionTimeout: member.sessionTimeoutMs,
          subscription,
          assignment,
        };
      }),
    };
  }

  assignments(): Map<string, Uint8Array> {
    return new Map([...this.members.values()].map(({ id, assignment }) => [id, assignment]));
  }

  #isCommon(name: string): boolean {
    return (this.#protocolCounts.get(name) ?? 0) === this.members.size;
  }

  #register(member: ClassicMember): void {
    const { instanceId } = member.membership;
    if (instanceId !== null) this.lastIssuedMs = Math.max(this.lastIssuedMs, issuedAtMs(member.id, instanceId) ?? 0);
    this.members.set(member.id, member);
    this.#usage.bytes += ownBytesOf(member);
    this.#count(member.protocols, 1);
  }

  #unregister(member: ClassicMember): void {
    this.setJoining(member, null);
    this.members.delete(member.id);
    this.#usage.bytes -= ownBytesOf(member);
    this.#count(member.protocols, -1);
  }

  #count(protocols: readonly MemberProtocol[], by: 1 | -1): void {
    this.#usage.bytes += by * bytesOf(protocols);
    for (const { name } of protocols) {
      const count = (this.#protocolCounts.get(name) ?? 0) + by;
      if (count === 0) this.#protocolCounts.delete(name);
      else this.#protocolCounts.set(name, count);
    }
  }
}

/** The approximate memory overhead of a protocol, a member or a pending member. */
const objectBytes = 256;

export function bytesOf(protocols: readonly MemberProtocol[]): number {
  return protocols.reduce((bytes, { name, metadata }) => bytes + objectBytes + name.length + metadata.length, 0);
}

/** The memory of a member without its protocols. */
function ownBytesOf({ id, membership, assignment }: ClassicMember): number {
  const textLength = id.length + membership.clientId.length + (membership.instanceId?.length ?? 0);
  return objectBytes + textLength + assignment.length;
}
