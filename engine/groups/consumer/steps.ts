import { groupLimits } from '../../base/coordinator-limits.ts';
import type { Deadline } from '../../base/deadlines.ts';
import { errorCode } from '../../protocol/errors.ts';
import { cancelTimers, decide } from '../decisions.ts';
import { secondsText } from '../rebalances.ts';
import type { GroupContext } from '../types.ts';
import { removeMembers } from './leaving.ts';
import {
  type ConsumerMember,
  isReconciled,
  isSameMemberAssignment,
  memberState,
  nameOf,
  restartingEpoch,
} from './member.ts';
import type { TopicPartitions } from './partition-sets.ts';
import { fenced, reconcile } from './reconcile.ts';
import { groupError, type Rejection } from './rejection.ts';
import type { ServedGroup, TimerName } from './served-group.ts';
import { subscribedIds, targetOf, updateTargets } from './targets.ts';

export interface MemberStep {
  readonly isSubscriptionNew: boolean;
  /** The partitions that the member claims to have; null if the request leaves them out. */
  readonly owned: readonly TopicPartitions[] | null;
}

/** Updates the target assignment if needed, and reconciles the member by one step. */
export function advanceMember(
  context: GroupContext,
  served: ServedGroup,
  memberId: string,
  step: MemberStep,
): ConsumerMember | Rejection {
  updateTargets(context, served);
  return reconcileMember(context, served, memberId, step);
}

export function reconcileMember(
  context: GroupContext,
  served: ServedGroup,
  memberId: string,
  { isSubscriptionNew, owned }: MemberStep,
): ConsumerMember | Rejection {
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
    return groupError(errorCode.FENCED_MEMBER_EPOCH, reason);
  }
  if (isSameMemberAssignment(member, next)) return member;
  served.write({ kind: 'current', groupId: group.id, of: memberId, value: next });
  awaitRevocation(context, served, next);
  return next;
}

/** Whether the member must revoke partitions within its rebalance timeout. A restarting member has revoked them all. */
function isRevoking({ state, epoch, classic }: ConsumerMember): boolean {
  return state === memberState.unrevoked && epoch !== restartingEpoch && classic === null;
}

/** The timer is never cancelled, because the record of the member's next state may fail. */
export function awaitRevocation(context: GroupContext, served: ServedGroup, member: ConsumerMember): void {
  if (!isRevoking(member)) return;
  const timer = fenceTimer(context, served, member.id, 'revocation', 'did not revoke its partitions');
  context.deadlines.set(timer, context.now.monotonicMs + member.rebalanceTimeoutMs);
}

/** A timer that fences the member, unless a request queued ahead of the removal satisfies it. */
export function fenceTimer(
  context: GroupContext,
  served: ServedGroup,
  memberId: string,
  name: TimerName,
  fault: string,
): Deadline {
  const timer: Deadline = served.timer(memberId, name, () => {
    const { members } = served.group;
    const isStillOver = (): boolean => served.findTimer(memberId, name) === timer && timer.index === -1;
    decide(context, served, {
      run: () => {
        const late = members.get(memberId);
        if (late === undefined || !isStillOver() || (name === 'revocation' && !isRevoking(late))) {
          return () => {
            if (!members.has(memberId)) cancelTimers(context, served, memberId);
          };
        }
        const timeoutMs = name === 'session' ? sessionTimeoutMs(context, served, memberId) : late.rebalanceTimeoutMs;
        const reason = `${nameOf(late)} ${fault} for ${secondsText(timeoutMs)}`;
        return removeMembers(context, served, [late], { reason, timedOut: [nameOf(late)] });
      },
      refuse: () => {
        if (isStillOver()) context.deadlines.set(timer, context.now.monotonicMs + groupLimits.fenceRetryMs);
      },
    });
  });
  return timer;
}

/** Resets a member's session timeout. */
export function renewSession(context: GroupContext, served: ServedGroup, memberId: string): void {
  const timer = fenceTimer(context, served, memberId, 'session', 'sent no heartbeat');
  context.deadlines.set(timer, context.now.monotonicMs + sessionTimeoutMs(context, served, memberId));
}

function sessionTimeoutMs({ consumerConfig }: GroupContext, { group }: ServedGroup, memberId: string): number {
  return group.members.get(memberId)?.classic?.sessionTimeoutMs ?? consumerConfig(group.id).sessionTimeoutMs;
}

/** Also cancels a queued removal that the timer has triggered. */
export function cancelTimer(context: GroupContext, served: ServedGroup, memberId: string, name: TimerName): void {
  const timer = served.takeTimer(memberId, name);
  if (timer !== undefined) context.deadlines.cancel(timer);
}
