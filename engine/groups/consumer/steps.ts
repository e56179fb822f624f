import type { Deadline } from '../../base/deadlines.ts';
import { errorCode } from '../../protocol/errors.ts';
import { secondsText } from '../rebalances.ts';
import type { GroupContext } from '../types.ts';
import { fence } from './leaving.ts';
import { type ConsumerMember, isReconciled, isSameAssigned, memberState, nameOf, restartingEpoch } from './member.ts';
import type { TopicPartitions } from './partition-sets.ts';
import { fenced, reconcile } from './reconcile.ts';
import { type Refusal, refusal } from './refusal.ts';
import type { ServedGroup, TimerName } from './served-group.ts';
import { subscribedIds, targetOf, updateTargets } from './targets.ts';

export interface MemberStep {
  readonly isSubscriptionNew: boolean;
  /** The partitions that the member claims to have; null if the request leaves them out. */
  readonly owned: readonly TopicPartitions[] | null;
}

/** Decides on new targets if they are due, and takes the member one step towards its own. */
export function stepForward(
  context: GroupContext,
  served: ServedGroup,
  memberId: string,
  step: MemberStep,
): ConsumerMember | Refusal {
  updateTargets(context, served);
  return reconcileMember(context, served, memberId, step);
}

export function reconcileMember(
  context: GroupContext,
  served: ServedGroup,
  memberId: string,
  { isSubscriptionNew, owned }: MemberStep,
): ConsumerMember | Refusal {
  const { group } = served;
  const member = group.members.get(memberId)!;
  if (!isSubscriptionNew && isReconciled(member, group.assignmentEpoch)) return member;
  const next = reconcile(member, {
    target: targetOf(group, memberId),
    targetEpoch: group.assignmentEpoch,
    subscribed: subscribedIds(group, member, context.topics),
    isSubscriptionNew,
    owned,
    isOwned: (topicId, partition) => group.isOwned(topicId, partition),
  });
  if (next === fenced) {
    const reason =
      'The consumer group member is in a unknown state. The member must abandon all its partitions and rejoin.';
    return refusal(errorCode.FENCED_MEMBER_EPOCH, reason);
  }
  if (isSameAssigned(member, next)) return member;
  served.write({ kind: 'current', groupId: group.id, of: memberId, value: next });
  awaitRevocation(context, served, next);
  return next;
}

/** Whether the member must give partitions up within its rebalance timeout. Before a restart it has given up all. */
function isRevoking({ state, epoch, classic }: ConsumerMember): boolean {
  return state === memberState.unrevoked && epoch !== restartingEpoch && classic === null;
}

export function awaitRevocation(context: GroupContext, served: ServedGroup, member: ConsumerMember): void {
  const { id, rebalanceTimeoutMs } = member;
  if (!isRevoking(member)) {
    cancelTimer(context, served, id, 'revocation');
    return;
  }
  const timer = fenceTimer(context, served, id, 'revocation', 'did not give partitions up');
  context.deadlines.set(timer, context.now.monotonicMs + rebalanceTimeoutMs);
}

/** A timer that removes the member when it ends. */
export function fenceTimer(
  context: GroupContext,
  served: ServedGroup,
  memberId: string,
  name: TimerName,
  fault: string,
): Deadline {
  return served.timer(memberId, name, () => {
    const late = served.group.members.get(memberId);
    if (late === undefined || (name === 'revocation' && !isRevoking(late))) return;
    const timeoutMs = name === 'session' ? sessionTimeoutMs(context, served, memberId) : late.rebalanceTimeoutMs;
    const hasNewSession = (): boolean => name === 'session' && Number.isFinite(served.knownTimer(memberId, name)?.atMs);
    fence(context, served, memberId, `${nameOf(late)} ${fault} for ${secondsText(timeoutMs)}`, hasNewSession);
  });
}

/** Restarts the session of a member, which is removed if it sends nothing until the session ends. */
export function keepSession(context: GroupContext, served: ServedGroup, memberId: string): void {
  const timer = fenceTimer(context, served, memberId, 'session', 'sent no heartbeat');
  context.deadlines.set(timer, context.now.monotonicMs + sessionTimeoutMs(context, served, memberId));
}

function sessionTimeoutMs({ consumerConfig }: GroupContext, { group }: ServedGroup, memberId: string): number {
  return group.members.get(memberId)?.classic?.sessionTimeoutMs ?? consumerConfig(group.id).sessionTimeoutMs;
}

export function cancelTimer(context: GroupContext, served: ServedGroup, memberId: string, name: TimerName): void {
  const timer = served.knownTimer(memberId, name);
  if (timer !== undefined) context.deadlines.cancel(timer);
}
