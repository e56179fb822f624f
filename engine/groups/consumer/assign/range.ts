import { assert } from '../../../base/assert.ts';
import type { AssignedMember, AssignedPartitions, AssignmentTask, Assignor } from './types.ts';

/** The ranges of a topic: the first `longer` subscribers get `min` + 1 partitions, the others `min`. */
interface TopicRanges {
  readonly topicId: string;
  readonly min: number;
  readonly longer: number;
  /** How many subscribers have got their range. */
  served: number;
}

/**
 * `range`: each topic is split into one range for each subscriber, in the same order for all topics. So members with
 * the same subscription get the same partitions of topics with equal partition counts, which joins need. Earlier
 * assignments do not matter.
 */
export const assignRanges: Assignor = (task) => {
  const open = rangesBySubscription(task);
  const assignments = new Map<string, AssignedPartitions>();
  for (const { memberId, subscribed, assignment: before } of inOrder(task.members)) {
    // If a topic has fewer partitions than subscribers, they run out, and further members can skip the topic.
    const left = open.get(subscribed)!.filter(({ min, longer, served }) => min > 0 || served < longer);
    open.set(subscribed, left);
    const assignment = new Map(left.map((ranges) => [ranges.topicId, nextRange(ranges)]));
    assignments.set(memberId, isSame(before, assignment) ? before : assignment);
  }
  return assignments;
};

/** Members with the same set of topics are counted together. */
function rangesBySubscription({ members, topics }: AssignmentTask): Map<ReadonlySet<string>, TopicRanges[]> {
  const memberCounts = new Map<ReadonlySet<string>, number>();
  for (const { subscribed } of members) memberCounts.set(subscribed, (memberCounts.get(subscribed) ?? 0) + 1);
  const subscribers = new Map<string, number>();
  for (const [subscribed, count] of memberCounts) {
    for (const topicId of subscribed) subscribers.set(topicId, (subscribers.get(topicId) ?? 0) + count);
  }
  const ranges = new Map<string, TopicRanges>();
  for (const [topicId, count] of subscribers) {
    const topic = topics.get(topicId);
    assert(topic !== undefined, 'assignor: a member subscribes to a topic that does not exist');
    const { partitions } = topic;
    ranges.set(topicId, { topicId, min: Math.floor(partitions / count), longer: partitions % count, served: 0 });
  }
  return new Map(
    Array.from(memberCounts.keys(), (subscribed) => [subscribed, Array.from(subscribed, (id) => ranges.get(id)!)]),
  );
}

function nextRange(ranges: TopicRanges): number[] {
  const { min, longer, served } = ranges;
  ranges.served += 1;
  const first = served * min + Math.min(served, longer);
  return Array.from({ length: served < longer ? min + 1 : min }, (_, index) => first + index);
}

/** Static members come first, sorted by their instance ids, which stay the same when a process restarts. */
function inOrder(members: readonly AssignedMember[]): AssignedMember[] {
  return members.toSorted((a, b) => {
    if (a.instanceId !== null && b.instanceId !== null) return compare(a.instanceId, b.instanceId);
    if (a.instanceId !== null) return -1;
    return b.instanceId === null ? compare(a.memberId, b.memberId) : 1;
  });
}

function compare(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

function isSame(before: AssignedPartitions, now: AssignedPartitions): boolean {
  if (before.size !== now.size) return false;
  for (const [topicId, partitions] of now) {
    const known = before.get(topicId);
    if (known === undefined || known.length !== partitions.length) return false;
    if (partitions.some((partition, index) => known[index] !== partition)) return false;
  }
  return true;
}
