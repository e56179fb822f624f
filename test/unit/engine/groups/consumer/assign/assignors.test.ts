/** Properties of every assignment. test/golden/assignors.test.ts compares the results with Apache Kafka's. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assignRanges } from '#engine/groups/consumer/assign/range.ts';
import { TopicSubscribers } from '#engine/groups/consumer/assign/topic-subscribers.ts';
import type { AssignedMember, AssignmentTask, Assignor } from '#engine/groups/consumer/assign/types.ts';
import { assignUniformly } from '#engine/groups/consumer/assign/uniform.ts';
import { assertProportional } from '../../../../../support/nodes/growth.ts';
import {
  changingGroup,
  memberOf,
  sizeOf,
  topicIdOf,
  topicsOf,
} from '../../../../../support/samples/assignment-tasks.ts';
import { SeededRandom } from '../../../../../support/samples/seeded-random.ts';

const seed = Number(process.env.MILLRACE_SEED ?? 1);
const assignors: readonly (readonly [string, Assignor])[] = [
  ['uniform', assignUniformly],
  ['range', assignRanges],
];

/** The owner of each partition. Fails if a partition has two owners, or an owner that does not subscribe to it. */
function ownersIn(task: AssignmentTask, assignor: Assignor): Map<string, string> {
  const owners = new Map<string, string>();
  const assignments = assignor(task);
  assert.deepEqual([...assignments.keys()].sort(), task.members.map(({ memberId }) => memberId).sort());
  for (const { memberId, subscribed } of task.members) {
    for (const [topicId, partitions] of assignments.get(memberId)!) {
      assert.ok(subscribed.has(topicId));
      for (const partition of partitions) {
        assert.ok(!owners.has(`${topicId} ${partition}`));
        owners.set(`${topicId} ${partition}`, memberId);
      }
    }
  }
  return owners;
}

for (const [name, assignor] of assignors) {
  test(`${name}: each partition that a member subscribes to has one owner`, () => {
    const random = new SeededRandom(seed);
    for (let group = 0; group < 100; group++) {
      for (const task of changingGroup(random, assignor, group % 2 === 0).take(6)) {
        const wanted = new Set(task.members.flatMap(({ subscribed }) => [...subscribed]));
        const count = [...wanted].reduce((sum, topicId) => sum + task.topics.get(topicId)!.partitions, 0);
        assert.equal(ownersIn(task, assignor).size, count);
      }
    }
  });

  test(`${name}: members keep the same assignment while nothing changes`, () => {
    const random = new SeededRandom(seed);
    for (const task of changingGroup(random, assignor, true).take(30)) {
      const first = assignor(task);
      const members = task.members.map((member) => ({ ...member, assignment: first.get(member.memberId)! }));
      const second = assignor({ ...task, members });
      for (const { memberId, assignment } of members) assert.equal(second.get(memberId), assignment);
    }
  });
}

test('uniform: assignment sizes differ by at most one, and partitions move only to the new member', () => {
  const random = new SeededRandom(seed);
  const subscribed = new Set([topicIdOf(1), topicIdOf(2)]);
  const topics = topicsOf([40, 23]);
  let members: AssignedMember[] = [memberOf('first', { subscribed })];
  let before = ownersIn({ members, topics }, assignUniformly);
  for (let joined = 1; joined < 30; joined++) {
    const assignments = assignUniformly({ members, topics });
    members = members.map((member) => ({ ...member, assignment: assignments.get(member.memberId)! }));
    members.splice(random.below(members.length + 1), 0, memberOf(`m${joined}`, { subscribed }));
    const task = { members, topics };
    const sizes = [...assignUniformly(task).values()].map(sizeOf);
    assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 1);
    const owners = ownersIn(task, assignUniformly);
    const moved = [...owners].filter(([partition, owner]) => before.get(partition) !== owner);
    assert.ok(moved.every(([, owner]) => owner === `m${joined}`));
    before = owners;
  }
});

/** The assignment sizes after a member that only reads the first topic has joined one that owns both topics. */
function sizesAfterJoin(...partitions: [shared: number, other: number]): number[] {
  const topics = topicsOf(partitions);
  const first = memberOf('a', { subscribed: new Set(topics.keys()) });
  const assignment = assignUniformly({ members: [first], topics }).get('a')!;
  const members = [{ ...first, assignment }, memberOf('b', { subscribed: new Set([topicIdOf(1)]) })];
  const assignments = assignUniformly({ members, topics });
  return members.map(({ memberId }) => sizeOf(assignments.get(memberId)!));
}

test('uniform: a new member with another subscription gets partitions as long as that improves the balance', () => {
  assert.deepEqual(sizesAfterJoin(6, 2), [4, 4]);
  assert.deepEqual(sizesAfterJoin(6, 1), [4, 3]);
  assert.deepEqual(sizesAfterJoin(2, 6), [6, 2]);
});

test('uniform: the search for the least loaded member ends when nobody has a partition to give', (t) => {
  const { mock } = t.mock.method(TopicSubscribers.prototype, 'nextLeastLoaded');
  assert.deepEqual([sizesAfterJoin(2, 6), mock.callCount()], [[6, 2], 2]);
});

test('uniform: a doubly assigned or nonexistent partition in a record is tolerated', () => {
  const subscribed = new Set([topicIdOf(1)]);
  const assignment = new Map([[topicIdOf(1), [0, 1, 1, 7, -1]]]);
  const members = ['a', 'b'].map((id) => memberOf(id, { subscribed, assignment }));
  assert.equal(ownersIn({ members, topics: topicsOf([3]) }, assignUniformly).size, 3);
  const varied = [...members, memberOf('c', { subscribed: new Set([topicIdOf(2)]) })];
  assert.equal(ownersIn({ members: varied, topics: topicsOf([3, 2]) }, assignUniformly).size, 5);
});

test('range: members get the same partitions of co-partitioned topics', () => {
  const subscribed = new Set([topicIdOf(1), topicIdOf(2)]);
  const members = ['c', 'a', 'b'].map((id) => memberOf(id, { subscribed }));
  members.push(memberOf('d', { subscribed, instanceId: 'static' }));
  const assignments = assignRanges({ members, topics: topicsOf([6, 6]) });
  const both = (partitions: number[]) => new Map([...subscribed].map((topicId) => [topicId, partitions]));
  assert.deepEqual(assignments.get('d'), both([0, 1]));
  assert.deepEqual(assignments.get('a'), both([2, 3]));
  assert.deepEqual(assignments.get('b'), both([4]));
  assert.deepEqual(assignments.get('c'), both([5]));
});

for (const [name, assignor] of assignors) {
  test(`${name}: running time is linear in the number of members and partitions`, async () => {
    const run = (isAlike: boolean) => (size: number) => {
      const topics = topicsOf(Array.from({ length: 10 }, () => Math.ceil(size / 10)));
      const all = [...topics.keys()];
      const some = [new Set(all), new Set(all.slice(0, 7)), new Set(all.slice(3))];
      const members = Array.from({ length: size }, (_, index) =>
        memberOf(`m${index}`, { subscribed: isAlike ? some[0]! : some[index % 3]! }),
      );
      const first = assignor({ members, topics });
      // Half of the members leave, and the others get their partitions.
      const rest = members.slice(size / 2).map((member) => ({ ...member, assignment: first.get(member.memberId)! }));
      assert.equal(assignor({ members: rest, topics }).size, rest.length);
    };
    await assertProportional(1000, run(true));
    await assertProportional(1000, run(false));
  });
}
