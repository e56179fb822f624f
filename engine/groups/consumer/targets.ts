import { groupLimits } from '../../base/coordinator-limits.ts';
import type { GroupContext } from '../types.ts';
import { assignPartitions } from './assign/assignors.ts';
import type { AssignedMember, AssignedPartitions, AssignmentTask, TopicSummary } from './assign/types.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { GroupTopics } from './group-topics.ts';
import type { ConsumerMember } from './member.ts';
import { isSameAssignment } from './partition-sets.ts';
import type { ServedGroup } from './served-group.ts';

const noTarget: AssignedPartitions = new Map();

export function targetOf({ targets }: ConsumerGroup, memberId: string): AssignedPartitions {
  return targets.get(memberId) ?? noTarget;
}

/** The ids of the topics that a member subscribes to, by name or by regular expression. */
export function subscribedIds(
  { patterns }: ConsumerGroup,
  { topics, pattern }: Pick<ConsumerMember, 'topics' | 'pattern'>,
  known: GroupTopics,
): ReadonlySet<string> {
  const ids = new Set<string>();
  for (const names of [topics, patterns.get(pattern ?? '')?.topics ?? []]) {
    for (const name of names) {
      const topic = known.find(name);
      if (topic !== null) ids.add(topic.topicId);
    }
  }
  return ids;
}

/** The assignor that most members ask for, otherwise the first of `group.consumer.assignors`. */
export function preferredAssignor({ consumerConfig }: GroupContext, { id, assignor }: ConsumerGroup): string {
  return assignor ?? consumerConfig(id).assignors[0]!;
}

function areTargetsDue({ consumerConfig, now }: GroupContext, { group, assigning }: ServedGroup): boolean {
  const { assignmentIntervalMs } = consumerConfig(group.id);
  if (group.epoch <= group.assignmentEpoch || assigning !== null) return false;
  return mayAssign(group.assignedAtMs, assignmentIntervalMs, now.wallMs);
}

/** Whether the interval since a group's last assignment has passed. */
export function mayAssign(assignedAtMs: number, intervalMs: number, wallMs: number): boolean {
  const isFirst = assignedAtMs === 0 || intervalMs === 0;
  // The previous coordinator's clock may have been ahead, even by hours.
  const isAhead = wallMs < assignedAtMs;
  return isFirst || isAhead || wallMs >= assignedAtMs + intervalMs;
}

/**
 * Computes a new target assignment after an epoch bump. Assignments are at least
 * `group.consumer.assignment.interval.ms` apart (KIP-1263), so that a burst of joins causes only a few.
 */
export function updateTargets(context: GroupContext, served: ServedGroup): void {
  if (!areTargetsDue(context, served)) return;
  const { group } = served;
  const assignor = preferredAssignor(context, group);
  const task = taskOf(group, context.topics);
  if (context.consumerConfig(group.id).offloadsAssignment && sizeOf(task) > groupLimits.assignedAtOnce) {
    served.assigning = { assignor, task, epoch: group.epoch };
    context.send({ kind: 'assign', groupId: group.id, job: served.assigning });
  } else {
    const targets = assignPartitions(assignor, task);
    writeTargets(context, served, group.epoch, ({ id }) => targets.get(id));
  }
}

/** Writes every member's target assignment for a group epoch. */
export function writeTargets(
  context: GroupContext,
  served: ServedGroup,
  epoch: number,
  targetFor: (member: ConsumerMember) => AssignedPartitions | undefined,
): void {
  const { group } = served;
  const groupId = group.id;
  for (const [id, member] of group.members) {
    const before = group.targets.get(id);
    const target = targetFor(member) ?? noTarget;
    if (before !== undefined && isSameAssignment(before, target)) continue;
    served.write({ kind: 'target', groupId, of: id, value: target });
  }
  served.write({ kind: 'targetEpoch', groupId, of: '', value: { epoch, atMs: context.now.wallMs } });
}

/** Estimates the cost of computing an assignment. */
function sizeOf({ members, topics }: AssignmentTask): number {
  let size = 0;
  for (const { subscribed } of members) size += 1 + subscribed.size;
  for (const { partitions } of topics.values()) size += partitions;
  return size;
}

function taskOf(group: ConsumerGroup, known: GroupTopics): AssignmentTask {
  const topics = new Map<string, TopicSummary>();
  for (const name of group.topics.keys()) {
    const topic = known.find(name);
    if (topic === null) continue;
    const { topicId, partitions } = topic;
    topics.set(topicId, { topicId, name, partitions });
  }
  /** Members with the same subscription share its set. */
  const subscriptions = new Map<string, ReadonlySet<string>>();
  const members = Array.from(group.members.values(), (member): AssignedMember => {
    const key = `${member.pattern ?? ''}\n${member.topics.join('\n')}`;
    let subscribed = subscriptions.get(key);
    if (subscribed === undefined) subscriptions.set(key, (subscribed = subscribedIds(group, member, known)));
    const { id: memberId, instanceId, rackId } = member;
    return { memberId, instanceId, rackId, subscribed, assignment: targetOf(group, memberId) };
  });
  return { members, topics };
}
