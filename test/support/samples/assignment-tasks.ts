/** Seeded inputs for the consumer group assignors. A group's members and topics change from one task to the next. */
import type {
  AssignedMember,
  AssignedPartitions,
  AssignmentTask,
  Assignor,
  TopicSummary,
} from '#engine/groups/consumer/assign/types.ts';
import { uuidFromBytes } from '#engine/protocol/uuid.ts';
import type { SeededRandom } from './seeded-random.ts';

/** Returns an ID whose Java hash code is `number`. Odd ones sort first in Java, because their high half is negative. */
export function topicIdOf(number: number): string {
  const bytes = new Uint8Array(16);
  const halves = new DataView(bytes.buffer);
  const isOdd = number % 2 === 1;
  halves.setBigInt64(0, isOdd ? -1n : 0n);
  halves.setBigInt64(8, isOdd ? ~BigInt(number) : BigInt(number));
  return uuidFromBytes(bytes, 0);
}

export function topicOf(number: number, partitions: number): TopicSummary {
  return { topicId: topicIdOf(number), name: `t${number}`, partitions };
}

export function topicsOf(partitions: readonly number[]): Map<string, TopicSummary> {
  return new Map(partitions.map((count, index) => [topicIdOf(index + 1), topicOf(index + 1, count)]));
}

export function memberOf(memberId: string, more: Partial<AssignedMember> = {}): AssignedMember {
  return { memberId, instanceId: null, rackId: null, subscribed: new Set(), assignment: new Map(), ...more };
}

/** Yields a group's successive tasks. Each starts from the assignment that `assignor` computed for the previous one. */
export function* changingGroup(random: SeededRandom, assignor: Assignor, isAlike: boolean): Generator<AssignmentTask> {
  // A Java set of up to 15 IDs iterates in hash code order.
  let partitions = Array.from({ length: 1 + random.below(14) }, () => 1 + random.below(12));
  let wanted = someOf(random, partitions.length);
  let members: AssignedMember[] = [];
  for (let joined = 0; ; ) {
    members = members.filter(() => !random.oneIn(5));
    for (let more = random.below(5) + (members.length === 0 ? 1 : 0); more > 0; more--) {
      const memberId = `m${random.below(90) + 10}-${joined++}`;
      const instanceId = random.oneIn(3) ? `i${random.below(90) + 10}-${joined}` : null;
      members.splice(random.below(members.length + 1), 0, memberOf(memberId, { instanceId }));
    }
    if (random.oneIn(4)) partitions = partitions.map((count) => count + random.below(3));
    if (random.oneIn(4)) wanted = someOf(random, partitions.length);
    members = members.map((member) => {
      if (isAlike) return { ...member, subscribed: wanted };
      const isNew = member.subscribed.size === 0 || random.oneIn(6);
      return isNew ? { ...member, subscribed: someOf(random, partitions.length) } : member;
    });
    const task = { members, topics: topicsOf(partitions) };
    yield task;
    const next = assignor(task);
    members = members.map((member) => ({ ...member, assignment: next.get(member.memberId)! }));
  }
}

function someOf(random: SeededRandom, topics: number): ReadonlySet<string> {
  const ids = Array.from({ length: topics }, (_, index) => topicIdOf(index + 1));
  const some = ids.filter(() => random.below(3) > 0);
  return new Set(some.length === 0 ? ids : some);
}

export function sizeOf(assignment: AssignedPartitions): number {
  let size = 0;
  for (const partitions of assignment.values()) size += partitions.length;
  return size;
}
