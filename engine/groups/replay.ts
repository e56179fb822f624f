import { emptyBytes } from '../protocol/types.ts';
import type { ClassicGroup } from './classic-group.ts';
import type { GroupMetadataRecord, GroupRecord } from './group-records.ts';
import { makeGroup } from './join.ts';
import { makeMember } from './rebalance.ts';
import type { GroupContext } from './types.ts';

/**
 * Applies a committed record, either during loading or after this coordinator wrote it. In the latter case most group
 * state is already updated, and only the assignments take effect here.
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
  // Non-classic groups apply their records at decision time.
  if (record.kind !== 'offset') return;
  const { groupId } = record;
  if (record.value !== null && !context.groups.has(groupId) && !context.batched.has(groupId)) {
    makeGroup(context, groupId);
  }
  context.offsets.replay(record, recordOffset, producerId);
}

/** Handles a failed write. A group whose tombstone could not be written returns to its previous state. */
export function revertFailedWrite(context: GroupContext, record: GroupRecord): void {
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
  // The group may have been recreated since the tombstone was issued.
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
    // Records from other implementations may contain duplicate members.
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
