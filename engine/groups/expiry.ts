import { zeroUuid } from '../base/brands.ts';
import { groupLimits } from '../base/coordinator-limits.ts';
import type { DeletedTopic } from '../metadata/delta.ts';
import { deleteGroup } from './administration.ts';
import { ClassicGroup } from './classic-group.ts';
import type { RecordedOffset } from './group-records.ts';
import type { KeptOffsets } from './kept-offsets.ts';
import type { RecordedGroup } from './recorded-group.ts';
import { appendInBatches, offsetTombstones } from './tombstones.ts';
import type { GroupContext } from './types.ts';

/**
 * Expires offsets after `offsets.retention.minutes`, counted from when the group became empty. For unsubscribed topics
 * and standalone consumers, it counts from the commit. A group with neither members nor offsets is deleted too
 * (KIP-211). If nobody has set a retention, `kept` decides about the offsets that are older than the default. Pops groups
 * from `groupIds` until the turn's budget is used up.
 */
export function expireOffsets(context: GroupContext, groupIds: string[], kept: KeptOffsets): void {
  const { keepsOffsetsWithRecords } = context.config();
  let left: number = groupLimits.offsetsPerExpiry;
  let offsets = 0;
  let groups = 0;
  while (left > 0 && groupIds.length > 0) {
    left -= 1;
    const id = groupIds.pop()!;
    const served = context.batched.get(id);
    const group = served?.group ?? context.groups.get(id);
    if (group === undefined || group.state === 'Dead') continue;
    const written = context.offsets.written(id);
    left -= written.length;
    const { expired = [], overdue = [] } = Object.groupBy(
      written.filter(([topic, partition, value]) => isPastRetention(context, group, topic, partition, value)),
      ([, , { expireTimestampMs }]) => (keepsOffsetsWithRecords && expireTimestampMs < 0 ? 'overdue' : 'expired'),
    );
    const records = offsetTombstones(id, expired.concat(kept.expiredOf(context, id, overdue)));
    offsets += records.length;
    const done = (code: number): void => {
      if (code === 0) context.count('expiredOffsets', records.length);
      else logFailure(context, code);
    };
    if (served?.mayExpire !== false && isDeletable(group, written.length - records.length)) {
      groups += 1;
      if (group instanceof ClassicGroup) deleteGroup(context, group, done);
      else served!.delete(context, done);
    } else appendInBatches(context, records, { committed: () => done(0), failed: done });
  }
  if (offsets + groups > 0) context.logger.info({ offsets, groups }, 'removing expired offsets and empty groups');
}

function logFailure(context: GroupContext, code: number): void {
  context.logger.warn({ code }, 'expired offsets could not be removed');
}

function isPastRetention(
  context: GroupContext,
  group: ClassicGroup | RecordedGroup,
  topic: string,
  partition: number,
  value: RecordedOffset,
): boolean {
  const sinceMs = retentionStartMs(group, value);
  if (sinceMs === null || group.isSubscribedTo(topic) || context.offsets.isUnstable(group.id, topic, partition)) {
    return false;
  }
  const { wallMs } = context.now;
  if (value.expireTimestampMs >= 0) return wallMs >= value.expireTimestampMs;
  return wallMs - sinceMs >= context.config().offsetsRetentionMs;
}

/** The time from which an offset's retention counts; null: it does not expire now. */
function retentionStartMs(group: ClassicGroup | RecordedGroup, { commitTimestampMs }: RecordedOffset): number | null {
  if (!(group instanceof ClassicGroup)) return commitTimestampMs;
  if (group.protocolType === null) return commitTimestampMs;
  if (group.state === 'Empty') return group.stateTimestampMs >= 0 ? group.stateTimestampMs : commitTimestampMs;
  const isSettled = group.state === 'Stable' && group.usesConsumerProtocol && group.subscribed !== null;
  return isSettled ? commitTimestampMs : null;
}

/** Whether a group can be deleted. A pending member prevents that, because it is about to join. */
function isDeletable(group: ClassicGroup | RecordedGroup, offsetsLeft: number): boolean {
  const isAwaited = group instanceof ClassicGroup && group.pendingJoins.size > 0;
  return group.state === 'Empty' && !isAwaited && offsetsLeft === 0;
}

/** Topics were deleted: deletes their offsets, but not those of new topics with the same names. */
export function forgetTopics(context: GroupContext, topics: readonly DeletedTopic[]): void {
  const names = new Set(topics.map(({ name }) => name));
  const ids = new Set([zeroUuid, ...topics.map(({ id }) => id)]);
  for (const served of context.batched.values()) served.topicsDeleted(context, ids);
  for (const groupId of context.offsets.groupsWith(names)) {
    const gone = context.offsets.written(groupId, names).filter(([, , { topicId }]) => ids.has(topicId));
    const records = offsetTombstones(groupId, gone);
    appendInBatches(context, records, { committed: () => {}, failed: (code) => logFailure(context, code) });
  }
}
