import { errorCode } from '../../protocol/errors.ts';
import type { Cause } from '../rebalances.ts';
import type { GroupContext } from '../types.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { updateEpoch } from './epochs.ts';
import { type ConsumerMember, isSameList, nameOf } from './member.ts';
import { refreshPatterns } from './pattern-refresh.ts';
import { invalidPatternText } from './patterns.ts';
import { groupError, type Rejection } from './rejection.ts';
import type { ServedGroup } from './served-group.ts';
import { preferredAssignor } from './targets.ts';

export interface SubscriptionChange {
  /** Whether the member's subscribed topic names or regular expression have changed. */
  readonly isNew: boolean;
}

/** The effects of a new regular expression on the group. */
interface PatternChange {
  readonly isNew: boolean;
  /** The expression's topics are known, so a target assignment can be computed. */
  readonly isResolved: boolean;
  /** No other member has the old expression. */
  readonly isOldUnused: boolean;
}

/**
 * Stores the updated member, and bumps the group epoch if its subscription, the preferred assignor or the topic
 * metadata has changed. `before` is the member's previous state. `patternFault` is the syntax error in the request's
 * regular expression, if there is one.
 */
export function changeSubscription(
  context: GroupContext,
  served: ServedGroup,
  before: ConsumerMember,
  member: ConsumerMember,
  patternFault: string | null,
): SubscriptionChange | Rejection {
  const { group } = served;
  const groupId = group.id;
  const pattern = member.pattern ?? '';
  const isPatternNew = pattern !== '' && pattern !== before.pattern && group.patternUses.of(pattern) === 0;
  if (isPatternNew && patternFault !== null) {
    return groupError(errorCode.INVALID_REGULAR_EXPRESSION, invalidPatternText(pattern, patternFault));
  }
  const change = patternChange(group, before, member);
  const assignorBefore = preferredAssignor(context, group);
  const isJoining = !group.members.has(member.id) || before.epoch === 0;
  const areNamesNew = !isSameList(before.topics, member.topics);
  if (member !== before || !group.members.has(member.id)) {
    served.write({ kind: 'member', groupId, of: member.id, value: member });
  }
  if (change.isOldUnused) served.write({ kind: 'pattern', groupId, of: before.pattern ?? '', value: null });
  if (pattern !== '' || group.patternUses.size > 0) refreshPatterns(context, served, isPatternNew);
  const isAssignorNew = preferredAssignor(context, group) !== assignorBefore;
  const changes = areNamesNew || change.isResolved || isAssignorNew;
  updateEpoch(context, served, changes ? causeOf(member, isJoining) : null);
  return { isNew: areNamesNew || change.isNew };
}

function causeOf(member: ConsumerMember, isJoining: boolean): Cause {
  const name = nameOf(member);
  return isJoining ? { reason: `${name} joins`, joined: [name] } : { reason: `${name} changed its subscription` };
}

function patternChange({ patterns, patternUses }: ConsumerGroup, before: ConsumerMember, member: ConsumerMember) {
  const [old, pattern] = [before.pattern ?? '', member.pattern ?? ''];
  const isNew = before.pattern !== member.pattern;
  const isResolved = isNew && (pattern === '' ? old !== '' : patternUses.of(pattern) > 0 && patterns.has(pattern));
  return { isNew, isResolved, isOldUnused: isNew && old !== '' && patternUses.of(old) === 1 } satisfies PatternChange;
}
