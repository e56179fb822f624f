import { assert } from '../../base/assert.ts';
import type { AssignedPartitions } from '../consumer/assign/types.ts';
import type { GroupTopics } from '../consumer/group-topics.ts';
import { isSameAssignment } from '../consumer/partition-sets.ts';
import { mayAssign } from '../consumer/targets.ts';
import type { GroupContext } from '../types.ts';
import { assignShares } from './assignor.ts';
import type { ServedShareGroup } from './served-share-group.ts';
import { assignmentIntervalMs } from './settings.ts';
import { noAssignment, type ShareGroup, type ShareGroupMember } from './share-group.ts';

/** The subscribed partitions that have state. */
function assignableOf(group: ShareGroup, topics: GroupTopics): AssignedPartitions {
  const assignable = new Map<string, readonly number[]>();
  for (const name of group.topics.keys()) {
    const topic = topics.find(name);
    const known = topic === null ? undefined : group.head.partitions.initialized.get(topic.topicId);
    if (known !== undefined) assignable.set(known.topicId, known.partitions);
  }
  return assignable;
}

/** Whether any partitions were initialized after the target assignment was computed. */
export function hasUnassigned(group: ShareGroup, topics: GroupTopics): boolean {
  const left = new Map(
    assignableOf(group, topics)
      .entries()
      .map(([id, partitions]) => [id, new Set(partitions)]),
  );
  for (const target of group.targets.values()) {
    for (const [id, partitions] of target) for (const partition of partitions) left.get(id)?.delete(partition);
  }
  return left.values().some(({ size }) => size > 0);
}

function subscribedIds({ topics: names }: ShareGroupMember, topics: GroupTopics): string[] {
  return names.flatMap((name) => topics.find(name)?.topicId ?? []);
}

/** Computes a new target assignment after an epoch bump, once the assignment interval has passed. */
export function updateTargets({ topics, now, settings }: GroupContext, served: ServedShareGroup): void {
  const { group } = served;
  const { epoch, assignmentEpoch, assignedAtMs } = group.head;
  if (epoch <= assignmentEpoch || !mayAssign(assignedAtMs, assignmentIntervalMs(settings(group.id)), now.wallMs))
    return;
  const sharers = Array.from(group.members.values(), (member) => ({
    memberId: member.id,
    subscribed: subscribedIds(member, topics),
    assignment: group.targets.get(member.id) ?? noAssignment,
  }));
  const assignable = assignableOf(group, topics);
  for (const [id, target] of assignShares(sharers, assignable)) {
    for (const topicId of target.keys())
      assert(assignable.has(topicId), 'share group: only initialized topics may be assigned');
    const before = group.targets.get(id);
    if (before === undefined || !isSameAssignment(before, target)) served.record('target', target, id);
  }
  served.record('targetEpoch', { epoch, atMs: now.wallMs });
}

/**
 * Gives a member its target assignment at once, because it need not wait for other members. If the group epoch `isNew`,
 * the target may predate a change of subscription or of topics, so it is filtered again.
 */
export function reconcile(
  { topics }: GroupContext,
  served: ServedShareGroup,
  id: string,
  isNew: boolean,
): ShareGroupMember {
  const { members, targets, head } = served.group;
  const member = members.get(id)!;
  const isInEpoch = member.epoch === head.assignmentEpoch;
  if (isInEpoch && !isNew) return member;
  const subscribed = new Set(subscribedIds(member, topics));
  const assigned = new Map((targets.get(id) ?? noAssignment).entries().filter(([topicId]) => subscribed.has(topicId)));
  if (isInEpoch && isSameAssignment(assigned, member.assigned)) return member;
  const previousEpoch = isInEpoch ? member.previousEpoch : member.epoch;
  served.record('current', { epoch: head.assignmentEpoch, previousEpoch, assigned }, id);
  return members.get(id)!;
}
