import type { AssignedPartitions } from './assign/types.ts';
import { type ConsumerMember, isReconciled, type MemberState, memberState } from './member.ts';
import { holdsAny, noPartitions, type OwnedPartitions, type TopicPartitions } from './partition-sets.ts';

export interface ReconcileInput {
  readonly target: AssignedPartitions;
  readonly targetEpoch: number;
  /** Ids of the topics that the member is subscribed to now. */
  readonly subscribed: ReadonlySet<string>;
  /** The member changed its subscription with this heartbeat. */
  readonly isSubscriptionNew: boolean;
  /** The partitions that the member claims to have; null if the request leaves them out. */
  readonly owned: readonly TopicPartitions[] | null;
  /** Whether the partition is assigned to any member or pending revocation. */
  isOwned(topicId: string, partition: number): boolean;
}

/** The member cannot continue, and must join again without partitions. */
export const fenced = 'fenced';

/**
 * Moves a member one step towards its target assignment. It first revokes partitions, and gets new ones once their
 * owners have released them. Returns the same object if nothing changes.
 */
export function reconcile(member: ConsumerMember, to: ReconcileInput): ConsumerMember | typeof fenced {
  const { targetEpoch, isSubscriptionNew } = to;
  if (!isSubscriptionNew && isReconciled(member, targetEpoch)) return member;
  switch (member.state) {
    case memberState.stable:
      return member.epoch === targetEpoch ? withoutUnsubscribed(member, to) : nextStep(member, member.epoch, to);
    case memberState.unrevoked:
      if (hasAny(to, member.revoking)) return isSubscriptionNew ? withoutUnsubscribed(member, to) : member;
      return nextStep(member, member.epoch, to);
    case memberState.unreleased:
      return nextStep(member, member.epoch, to);
    case memberState.unknown:
      return to.owned?.length === 0 ? nextStep(member, targetEpoch, to) : fenced;
  }
}

/** A request that leaves the partitions out may come from a member that still has all of them. */
function hasAny({ owned }: ReconcileInput, partitions: OwnedPartitions): boolean {
  return owned === null || holdsAny(partitions, owned);
}

/** Revokes the partitions of unsubscribed topics without waiting for a new target assignment. */
function withoutUnsubscribed(member: ConsumerMember, to: ReconcileInput): ConsumerMember {
  const assigned = new Map<string, ReadonlyMap<number, number>>();
  const revoking = new Map(member.revoking);
  for (const [topicId, partitions] of member.assigned) {
    if (to.subscribed.has(topicId)) assigned.set(topicId, partitions);
    else revoking.set(topicId, new Map([...(revoking.get(topicId) ?? []), ...partitions]));
  }
  if (assigned.size === member.assigned.size) return member;
  const next = { ...member, ...withEpoch(member, member.epoch), assigned };
  return hasAny(to, revoking) ? { ...next, state: memberState.unrevoked, revoking } : next;
}

function nextStep(member: ConsumerMember, epoch: number, to: ReconcileInput): ConsumerMember {
  const { target, targetEpoch, subscribed, isOwned } = to;
  const kept = new Map<string, Map<number, number>>();
  const revoking = new Map<string, Map<number, number>>();
  const added: [topicId: string, partition: number][] = [];
  let isWaiting = false;
  for (const topicId of new Set([...target.keys(), ...member.assigned.keys()])) {
    const wanted = new Set(subscribed.has(topicId) ? target.get(topicId) : []);
    const before = member.assigned.get(topicId) ?? new Map<number, number>();
    for (const [partition, since] of before) put(wanted.has(partition) ? kept : revoking, topicId, partition, since);
    for (const partition of wanted) {
      if (before.has(partition)) continue;
      // A partition that this member was revoking can be reassigned to it immediately.
      const isOfOther = isOwned(topicId, partition) && member.revoking.get(topicId)?.has(partition) !== true;
      if (isOfOther) isWaiting = true;
      else added.push([topicId, partition]);
    }
  }
  if (revoking.size > 0 && hasAny(to, revoking)) {
    return { ...member, ...withEpoch(member, epoch), state: memberState.unrevoked, assigned: kept, revoking };
  }
  for (const [topicId, partition] of added) put(kept, topicId, partition, targetEpoch);
  const state: MemberState = isWaiting ? memberState.unreleased : memberState.stable;
  return { ...member, ...withEpoch(member, targetEpoch), state, assigned: kept, revoking: noPartitions };
}

const withEpoch = (member: ConsumerMember, epoch: number) => ({ epoch, previousEpoch: member.epoch });

function put(into: Map<string, Map<number, number>>, topicId: string, partition: number, epoch: number): void {
  const partitions = into.get(topicId);
  if (partitions === undefined) into.set(topicId, new Map([[partition, epoch]]));
  else partitions.set(partition, epoch);
}
