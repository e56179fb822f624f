import type { ConsumerGroupRecord } from './consumer/records.ts';
import { ServedGroup } from './consumer/served-group.ts';
import { dropGroup } from './decisions.ts';
import type { KindRecord } from './group-kind.ts';
import { isKindRecord } from './group-records.ts';
import { kindNamed } from './kinds.ts';
import type { GroupContext } from './types.ts';

/** Applies a record during loading. Compaction may have removed the tombstone of an earlier group with the same ID. */
export function replayBatched(context: GroupContext, record: ConsumerGroupRecord | KindRecord): void {
  const { groupId, value } = record;
  const [type, part] = isKindRecord(record) ? [record.kind, record.part] : ['consumer' as const, record.kind];
  let served = context.batched.get(groupId);
  if (served?.type !== type) {
    if (value === null) return;
    forgetBatched(context, groupId);
    served = type === 'consumer' ? new ServedGroup(groupId, context.usage) : kindNamed(type).create(context, groupId);
    served.isRecorded = true;
    context.batched.set(groupId, served);
    context.groups.get(groupId)?.clear();
    context.groups.delete(groupId);
  }
  served.apply(record);
  if (part === 'groupEpoch' && value === null) dropGroup(context, served);
}

/** Drops a group because a later record shows that another group has taken over its ID. */
export function forgetBatched(context: GroupContext, groupId: string): void {
  const served = context.batched.get(groupId);
  if (served !== undefined) dropGroup(context, served);
}
