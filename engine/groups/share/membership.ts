import { groupLimits } from '../../base/coordinator-limits.ts';
import { nameOf } from '../consumer/member.ts';
import { metadataHash } from '../consumer/metadata-hash.ts';
import { cancelTimers, decide } from '../decisions.ts';
import { type Cause, secondsText } from '../rebalances.ts';
import type { GroupContext } from '../types.ts';
import type { ServedShareGroup } from './served-share-group.ts';
import { sessionTimeoutMs } from './settings.ts';

/** Bumps the group epoch if there is a `cause` or the group's topics have changed. Returns whether it did. */
export function updateEpoch(context: GroupContext, served: ServedShareGroup, cause: Cause | null): boolean {
  const { topics } = context;
  const { group } = served;
  if (cause === null && served.topicsVersion === topics.version) return false;
  served.topicsVersion = topics.version;
  const hash = metadataHash(group.topics.keys(), (name) => topics.find(name));
  if (cause === null && hash === group.head.metadataHash) return false;
  const epoch = group.head.epoch + 1;
  served.record('groupEpoch', { epoch, metadataHash: hash });
  const why = cause ?? { reason: 'its topics have changed' };
  context.logger.info({ group: group.id, epoch, reason: why.reason }, 'rebalancing a share group');
  context.count('shareRebalances', 1);
  const atMs = context.now.wallMs;
  context.rebalances.begin({ ...why, atMs, groupId: group.id, protocol: 'share', epochOrGeneration: epoch });
  return true;
}

/** Writes the records that remove a member. Returns what to do when they are committed. */
export function removeMember(context: GroupContext, served: ServedShareGroup, id: string, cause: Cause): () => void {
  const { group } = served;
  for (const part of ['current', 'target', 'member'] as const) served.record(part, null, id);
  updateEpoch(context, served, cause);
  // An empty group has no pending assignment, so its next members get partitions at once.
  if (group.members.size === 0) served.record('targetEpoch', { epoch: group.head.epoch, atMs: 0 });
  return () => forgetUnlessMember(context, served, id);
}

/** The member may have joined again in the same batch. */
function forgetUnlessMember(context: GroupContext, served: ServedShareGroup, id: string): void {
  if (!served.group.members.has(id)) cancelTimers(context, served, id);
}

/** Resets a member's session timeout. */
export function renewSession(context: GroupContext, served: ServedShareGroup, id: string): void {
  scheduleSessionTimeout(context, served, id, sessionTimeoutMs(context.settings(served.group.id)));
}

function scheduleSessionTimeout(context: GroupContext, served: ServedShareGroup, id: string, ms: number): void {
  const timer = served.timer(id, 'session', () => fence(context, served, id));
  context.deadlines.set(timer, context.now.monotonicMs + ms);
}

function fence(context: GroupContext, served: ServedShareGroup, id: string): void {
  decide(context, served, {
    run: () => {
      // A heartbeat queued ahead of this decision may have renewed the session.
      if (Number.isFinite(served.findTimer(id, 'session')?.atMs)) return () => {};
      const member = served.group.members.get(id);
      if (member === undefined) return () => forgetUnlessMember(context, served, id);
      const name = nameOf(member);
      const reason = `${name} sent no heartbeat for ${secondsText(sessionTimeoutMs(context.settings(served.group.id)))}`;
      return removeMember(context, served, id, { reason, timedOut: [name] });
    },
    refuse: () => {
      if (served.findTimer(id, 'session')?.atMs !== Number.POSITIVE_INFINITY) return;
      scheduleSessionTimeout(context, served, id, groupLimits.fenceRetryMs);
    },
  });
}
