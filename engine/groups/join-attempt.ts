import { errorCode } from '../protocol/errors.ts';
import type { GroupCaller } from '../protocol/group-calls.ts';
import type { Waiter } from '../protocol/topic-machine.ts';
import type { ClassicGroup } from './classic-group.ts';
import type { ClassicMember, MemberProtocol } from './classic-member.ts';
import { respondToJoin } from './rebalance.ts';
import type { GroupContext } from './types.ts';

/** A JoinGroup request, normalized for the group coordinator. */
export interface JoinAttempt {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly protocolType: string;
  readonly protocols: readonly MemberProtocol[];
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  readonly caller: GroupCaller;
  readonly waiter: Waiter;
}

/**
 * Updates the member. Any earlier JoinGroup of this member that is still waiting is rejected, and its client must
 * rejoin.
 */
export function updateMember(
  context: GroupContext,
  group: ClassicGroup,
  member: ClassicMember,
  joining: JoinAttempt,
): void {
  if (member.joining !== null) {
    const before = { memberId: member.id, errorCode: errorCode.REBALANCE_IN_PROGRESS, protocolName: null };
    respondToJoin(context, group, member, before);
  }
  group.setProtocols(member, joining.protocols);
  member.rebalanceTimeoutMs = joining.rebalanceTimeoutMs;
  member.sessionTimeoutMs = joining.sessionTimeoutMs;
  group.setJoining(member, joining.waiter);
}
