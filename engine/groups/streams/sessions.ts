/** Removes members that leave, stop heartbeating or do not revoke their tasks in time. */
import { groupLimits } from '../../base/coordinator-limits.ts';
import { nameOf, restartingEpoch } from '../consumer/member.ts';
import { cancelTimers, decide } from '../decisions.ts';
import { type Cause, secondsText } from '../rebalances.ts';
import type { GroupContext } from '../types.ts';
import { writeEpoch } from './epochs.ts';
import { memberState, type StreamsMember } from './member.ts';
import type { ServedStreamsGroup } from './served-streams-group.ts';
import { type StreamsSettings, settingsOf } from './settings.ts';

/** Resets a member's session timeout. */
export function renewSession(
  context: GroupContext,
  served: ServedStreamsGroup,
  id: string,
  settings: StreamsSettings,
): void {
  const timer = served.timer(id, 'session', () => {
    const fault = `sent no heartbeat for ${secondsText(settingsOf(context, served.group.id).sessionTimeoutMs)}`;
    // A heartbeat that is queued ahead of the removal may renew the session.
    fence(context, served, id, () => (timer.index === -1 ? fault : null));
  });
  context.deadlines.set(timer, context.now.monotonicMs + settings.sessionTimeoutMs);
}

/** A restarting static member has already revoked all of its tasks. */
const isRevoking = ({ state, epoch }: StreamsMember): boolean =>
  state === memberState.unrevoked && epoch !== restartingEpoch;

/**
 * Starts a member's rebalance timeout for revoking tasks. The timer is never cancelled, because writing the member's
 * next state may fail.
 */
export function awaitRevocation(context: GroupContext, served: ServedStreamsGroup, member: StreamsMember): void {
  if (!isRevoking(member)) return;
  const { id } = member;
  const timer = served.timer(id, 'revocation', () =>
    fence(context, served, id, (late) =>
      isRevoking(late) && timer.index === -1
        ? `did not revoke its tasks within ${secondsText(late.rebalanceTimeoutMs)}`
        : null,
    ),
  );
  context.deadlines.set(timer, context.now.monotonicMs + member.rebalanceTimeoutMs);
}

/** Fences a member if `faultOf` still reports a reason when the decision runs. */
function fence(
  context: GroupContext,
  served: ServedStreamsGroup,
  id: string,
  faultOf: (member: StreamsMember) => string | null,
): void {
  decide(context, served, {
    run: () => {
      const member = served.group.members.get(id);
      if (member === undefined) return () => forget(context, served, id);
      const [name, fault] = [nameOf(member), faultOf(member)];
      if (fault === null) return () => {};
      return removeMember(context, served, id, { reason: `${name} ${fault}`, timedOut: [name] });
    },
    refuse: () => {
      // A group that was dropped has no timers any more.
      if (served.findTimer(id, 'session') === undefined) return;
      const timer = served.timer(id, 'removal', () => fence(context, served, id, faultOf));
      context.deadlines.set(timer, context.now.monotonicMs + groupLimits.fenceRetryMs);
    },
  });
}

/** Writes the records that remove a member. Returns what to do when they are committed. */
export function removeMember(context: GroupContext, served: ServedStreamsGroup, id: string, cause: Cause): () => void {
  const { group } = served;
  served.recordRemoval(id);
  writeEpoch(context, served, cause);
  // An empty group has no pending assignment, so its next members skip the assignment interval.
  if (group.members.size === 0) served.record('targetEpoch', { epoch: group.head.epoch, atMs: 0 });
  return () => forget(context, served, id);
}

function forget(context: GroupContext, served: ServedStreamsGroup, id: string): void {
  if (!served.group.members.has(id)) cancelTimers(context, served, id);
}
