import type { Cause } from '../rebalances.ts';
import type { GroupContext } from '../types.ts';
import type { GroupEpoch } from './records.ts';
import type { ServedStreamsGroup } from './served-streams-group.ts';

/** Bumps the group epoch. */
export function writeEpoch(
  context: GroupContext,
  served: ServedStreamsGroup,
  cause: Cause,
  changes: Partial<GroupEpoch> = {},
): void {
  const { id: groupId, head } = served.group;
  const epoch = head.epoch + 1;
  served.record('groupEpoch', { ...head, ...changes, epoch });
  context.logger.info({ group: groupId, epoch, reason: cause.reason }, 'rebalancing a streams group');
  context.count('streamsRebalances', 1);
  const atMs = context.now.wallMs;
  context.rebalances.begin({ ...cause, atMs, groupId, protocol: 'streams', epochOrGeneration: epoch });
}
