import { countdown } from '../base/countdown.ts';
import { appendErrorOf } from '../protocol/append-errors.ts';
import { errorCode } from '../protocol/errors.ts';
import type { DeletableGroupResult } from '../protocol/generated/delete-groups-response.js';
import type { DescribedGroup, DescribedGroupMember } from '../protocol/generated/describe-groups-response.js';
import type { ListedGroup } from '../protocol/generated/list-groups-response.js';
import type { Waiter } from '../protocol/topic-machine.ts';
import { emptyBytes, type Init } from '../protocol/types.ts';
import type { ClassicGroup } from './classic-group.ts';
import type { ClassicMember } from './classic-member.ts';
import { wrongTypeError } from './lookup.ts';
import { removePendingJoin } from './rebalance.ts';
import { appendInBatches, offsetTombstones } from './tombstones.ts';
import type { GroupContext } from './types.ts';

const classicType = 'classic';

/** A missing group is described as dead, with GROUP_ID_NOT_FOUND for clients that know this code. */
export function describeGroups(context: GroupContext, groupIds: readonly string[], waiter: Waiter): void {
  const described = groupIds.map((groupId): Init<DescribedGroup> => {
    const group = context.groups.get(groupId);
    if (group === undefined || group.state === 'Dead') {
      const isOther = context.batched.get(groupId)?.isRecorded === true;
      const errorMessage = isOther ? wrongTypeError('classic', groupId).errorMessage : null;
      return { groupId, groupState: 'Dead', errorCode: errorCode.GROUP_ID_NOT_FOUND, errorMessage };
    }
    return describe(group);
  });
  context.respond(waiter, 'describeGroups', described);
}

function describe(group: ClassicGroup): Init<DescribedGroup> {
  const protocol = group.state === 'Stable' ? group.protocolName : null;
  return {
    groupId: group.id,
    groupState: group.state,
    protocolType: group.protocolType ?? '',
    protocolData: protocol ?? '',
    members: [...group.members.values()].map((member) => describeMember(member, protocol)),
  };
}

/** A member's subscription is included only once the group's protocol is settled. */
function describeMember(member: ClassicMember, protocol: string | null): Init<DescribedGroupMember> {
  const { instanceId, clientId, clientHost } = member.membership;
  return {
    memberId: member.id,
    groupInstanceId: instanceId,
    clientId,
    clientHost,
    memberMetadata: member.metadataOf(protocol) ?? emptyBytes,
    memberAssignment: member.assignment,
  };
}

export function listGroups(
  context: GroupContext,
  statesFilter: readonly string[],
  typesFilter: readonly string[],
  waiter: Waiter,
): void {
  const states = new Set(statesFilter.map((state) => state.toLowerCase().replace('not_ready', 'notready')));
  const isWanted = (state: string): boolean => states.size === 0 || states.has(state.toLowerCase());
  const types = new Set(typesFilter.map((type) => type.toLowerCase()));
  const isOfType = (type: string): boolean => types.size === 0 || types.has(type);
  const listed: Init<ListedGroup>[] = [];
  for (const { type, group, isRecorded } of context.batched.values()) {
    if (!isRecorded || !isOfType(type) || !isWanted(group.state)) continue;
    listed.push({ groupId: group.id, protocolType: type, groupState: group.state, groupType: type });
  }
  for (const group of isOfType(classicType) ? context.groups.values() : []) {
    if (group.state === 'Dead' || !isWanted(group.state)) continue;
    const protocolType = group.protocolType ?? '';
    listed.push({ groupId: group.id, protocolType, groupState: group.state, groupType: classicType });
  }
  context.respond(waiter, 'listGroups', listed);
}

/** Deletes groups without members, and all of their offsets. */
export function deleteGroups(context: GroupContext, groupIds: readonly string[], waiter: Waiter): void {
  const results: Init<DeletableGroupResult>[] = [];
  const one = countdown(1, () => context.respond(waiter, 'deleteGroups', results));
  for (const groupId of new Set(groupIds)) {
    const served = context.batched.get(groupId);
    if (served?.isRecorded === true) {
      one.add();
      served.delete(context, (code) => {
        results.push({ groupId, errorCode: code });
        one();
      });
      continue;
    }
    const group = context.groups.get(groupId);
    const refused = deletionError(group);
    if (group === undefined || refused !== 0) {
      results.push({ groupId, errorCode: refused });
      continue;
    }
    one.add();
    deleteGroup(context, group, (code) => {
      results.push({ groupId, errorCode: code });
      one();
    });
  }
  one();
}

function deletionError(group: ClassicGroup | undefined): number {
  if (group === undefined || group.state === 'Dead') return errorCode.GROUP_ID_NOT_FOUND;
  return group.state === 'Empty' ? 0 : errorCode.NON_EMPTY_GROUP;
}

/**
 * Marks the group as Dead until replaying its tombstone removes it. `revertFailedWrite` restores it after a failure.
 */
export function deleteGroup(context: GroupContext, group: ClassicGroup, done: (code: number) => void): void {
  for (const id of [...group.pendingJoins.keys()]) removePendingJoin(context, group, id);
  group.state = 'Dead';
  const records = offsetTombstones(group.id, context.offsets.written(group.id));
  appendInBatches(context, [...records, { kind: 'group', groupId: group.id, value: null }], {
    committed: () => done(0),
    failed: (code) => done(appendErrorOf(code)),
  });
}
