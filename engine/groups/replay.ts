import { emptyBytes } from '../protocol/types.ts';
import type { ClassicGroup } from './classic-group.ts';
import type { GroupMetadataRecord, GroupRecord } from './group-records.ts';
import { makeGroup } from './join.ts';
import { makeMember } from './rebalance.ts';
import type { GroupContext } from './types.ts';

/**
 * Applies a committed record, both when a partition is read after a start and when the record was decided here. In the
 * second case most of a group's state is known before, and only the assignments take effect here.
 */
export function replay(
  context: GroupContext,
  record: GroupRecord,
  recordOffset: number,
  producerId: bigint | null,
): void {
  if (record.kind === 'group') {
    replayGroup(context, record);
    return;
  }
  // Other groups change with the decision.
  if (record.kind !== 'offset') return;
  const { groupId } = record;
  if (record.value !== null && !context.groups.has(groupId) && !context.batched.has(groupId)) {
    makeGroup(context, groupId);
  }
  context.offsets.replay(record, recordOffset, producerId);
}

/** A record that was decided here could not be written: a group that was to be deleted continues as before. */
export function giveUp(context: GroupContext, record: GroupRecord): void {
  if (record.kind !== 'group' || record.value !== null) return;
  const group = context.groups.get(record.groupId);
  if (group?.state === 'Dead') group.state = 'Empty';
}

function replayGroup(context: GroupContext, record: GroupMetadataRecord): void {
  const { groupId, value } = record;
  const known = context.groups.get(groupId);
  if (value !== null) {
    if (known === undefined) restoreGroup(context, record);
    else assign(context, known, record);
    return;
  }
  // A group that was created after the tombstone was decided is another one.
  if (known?.state !== 'Dead') return;
  known.clear();
  context.groups.delete(groupId);
}

/** The leader's assignment is recorded; another rebalance may have begun meanwhile. */
function assign(context: GroupContext, group: ClassicGroup, { value }: GroupMetadataRecord): void {
  if (value === null || group.state !== 'CompletingRebalance' || value.generation !== group.generationId) return;
  for (const { memberId, assignment } of value.members ?? []) {
    const member = group.members.get(memberId ?? '');
    if (member !== undefined) group.setAssignment(member, assignment ?? emptyBytes);
  }
  group.moveTo('Stable', context.now.wallMs);
  context.count('completedRebalances', 1);
}

/**
 * Restores a group from a record that another coordinator, or an earlier process, decided on. The record may not be
 * committed yet. The group gets the state that it had when the record was written.
 */
export function restoreGroup(context: GroupContext, { groupId, value }: GroupMetadataRecord): ClassicGroup {
  context.groups.get(groupId)?.clear();
  const group = makeGroup(context, groupId);
  if (value === null) {
    group.state = 'Dead';
    return group;
  }
  group.generationId = value.generation ?? 0;
  for (const stored of value.members ?? []) {
    const { memberId = '', groupInstanceId = null, clientId = '', clientHost = '' } = stored;
    // Other programs may write records, too, with the same member twice.
    if (group.members.has(memberId)) continue;
    const protocolType = value.protocolType ?? '';
    const member = makeMember(context, group, memberId, {
      instanceId: groupInstanceId,
      clientId,
      clientHost,
      protocolType,
    });
    member.sessionTimeoutMs = stored.sessionTimeout ?? 0;
    const rebalanceTimeoutMs = stored.rebalanceTimeout ?? -1;
    member.rebalanceTimeoutMs = rebalanceTimeoutMs === -1 ? member.sessionTimeoutMs : rebalanceTimeoutMs;
    member.protocols = [{ name: value.protocol ?? '', metadata: stored.subscription ?? emptyBytes }];
    member.assignment = stored.assignment ?? emptyBytes;
    group.add(member);
  }
  group.protocolType = value.protocolType === '' ? null : (value.protocolType ?? null);
  group.protocolName = value.protocol ?? null;
  group.leaderId = value.leader ?? null;
  group.state = group.members.size === 0 ? 'Empty' : 'Stable';
  group.previousState = group.state;
  group.stateTimestampMs = Number(value.currentStateTimestamp ?? -1n);
  group.readSubscriptions();
  return group;
}
