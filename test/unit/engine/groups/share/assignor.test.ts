import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AssignedPartitions } from '#engine/groups/consumer/assign/types.ts';
import { assignShares } from '#engine/groups/share/assignor.ts';
import { allPartitions } from '#engine/groups/share/state-partitions.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeed, scaled } from '../../../../support/samples/seeds.ts';

type Targets = ReadonlyMap<string, AssignedPartitions>;

function assign(
  subscriptions: ReadonlyMap<string, string[]>,
  assignable: AssignedPartitions,
  before: Targets = new Map(),
): Targets {
  const members = Array.from(subscriptions, ([memberId, subscribed]) => {
    return { memberId, subscribed, assignment: before.get(memberId) ?? new Map() };
  });
  return assignShares(members, assignable);
}

const placesOf = (target: AssignedPartitions | undefined, topics: readonly string[]): string[] =>
  topics.flatMap((topic) => target?.get(topic)?.map((partition) => `${topic}-${partition}`) ?? []);

function assertEven(
  targets: Targets,
  members: readonly string[],
  topics: readonly string[],
  assignable: AssignedPartitions,
): void {
  const all = placesOf(assignable, topics);
  const held = members.map((member) => placesOf(targets.get(member), topics));
  if (members.length === 0) return;
  for (const places of held) assert.equal(new Set(places).size, places.length);
  const sharing = Math.ceil(members.length / all.length);
  assert.deepEqual(held.flat().sort(), all.flatMap((place) => new Array(sharing).fill(place)).sort());
  const loads = held.map(({ length }) => length);
  assert.ok(Math.max(...loads) - Math.min(...loads) <= 1, `${loads}`);
}

const seed = freshSeed;
test(`members and partitions are balanced for any previous assignment; MILLRACE_SEED=${seed}`, () => {
  const random = new SeededRandom(seed);
  let targets: Targets = new Map();
  for (let round = 0; round < scaled(600); round++) {
    const topics = ['a', 'b', 'c'].slice(0, 1 + random.below(3));
    const assignable = new Map(
      topics.map((topic) => [topic, allPartitions(random.below(8)).filter(() => !random.oneIn(6))]),
    );
    const areAlike = random.oneIn(2);
    const members = allPartitions(1 + random.below(20))
      .filter(() => !random.oneIn(8))
      .map((number) => `m${number}`);
    const subscriptions = new Map(members.map((id) => [id, topics.filter(() => areAlike || random.oneIn(2))]));
    targets = assign(subscriptions, assignable, targets);
    const subscribers = (topic: string): string[] => members.filter((id) => subscriptions.get(id)!.includes(topic));
    const used = topics.filter((topic) => subscribers(topic).length > 0);
    if (used.every((topic) => subscribers(topic).length === members.length))
      assertEven(targets, members, used, assignable);
    else for (const topic of used) assertEven(targets, subscribers(topic), [topic], assignable);
    for (const [id, target] of targets)
      assert.ok(target.keys().every((topic) => subscriptions.get(id)!.includes(topic)));
    assert.deepEqual(assign(subscriptions, assignable, targets), targets, 'nothing moves without a reason');
  }
});

test('when a member joins, the existing members only lose partitions', () => {
  const assignable = new Map([['a', allPartitions(10)]]);
  const subscriptions = (count: number) => new Map(allPartitions(count).map((number) => [`m${number}`, ['a']]));
  const before = assign(subscriptions(3), assignable);
  const after = assign(subscriptions(4), assignable, before);
  for (const [id, target] of before)
    assert.ok(
      after
        .get(id)!
        .get('a')!
        .every((partition) => target.get('a')!.includes(partition)),
    );
  assert.equal(after.get('m3')!.get('a')!.length, 2);
});

test('a thousand members can share one partition or 100,000 partitions', () => {
  const subscriptions = new Map(allPartitions(1000).map((number) => [`m${number}`, ['a']]));
  for (const [count, load] of [
    [1, 1],
    [100_000, 100],
  ]) {
    const targets = assign(subscriptions, new Map([['a', allPartitions(count)]]));
    assert.ok(targets.values().every((target) => target.get('a')!.length === load));
  }
});
