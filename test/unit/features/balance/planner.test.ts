import assert from 'node:assert/strict';
import { test } from 'node:test';
import { moveSentence, unmetGoals } from '#features/balance/explain.ts';
import { addingBrokers, type BalanceGoals, copiedBytes, sumOf, type WeighedCluster } from '#features/balance/model.ts';
import { planBalance } from '#features/balance/planner.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { afterPlan, broker, drawCluster, partition, racksOf, shuffled, usualGoals, worstDistance } from './clusters.ts';

const plan = (cluster: WeighedCluster, goals: Partial<BalanceGoals> = {}) =>
  planBalance(cluster, { ...usualGoals, ...goals });
const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at));
const three = [1, 2, 3].map((id) => broker(id));
/** Spreads replicas evenly over brokers 1 to 3. */
const ring = (at: number, factor: number): number[] => times(factor, (more) => ((at + more) % 3) + 1);

test('leaders are balanced without moving data', () => {
  const { moves, brokers } = plan({
    brokers: three,
    partitions: times(6, (at) => partition(at, [1, 2, 3], { sizeBytes: 1e9 })),
  });
  assert.deepEqual(
    brokers.map(({ after }) => after.leaders),
    [2, 2, 2],
  );
  assert.equal(moves.length, 4);
  assert.equal(sumOf(moves, copiedBytes), 0);
  assert.equal(
    moveSentence(moves[0]),
    't-0 gets broker 2 as its leader, because broker 1 leads 6 partitions (its share is 2).',
  );
});

test('a new broker gets its share, and nothing moves between the others', () => {
  const partitions = times(120, (at) => partition(at, ring(at, 3), { sizeBytes: 1e9 }));
  const { moves, brokers, left } = plan({ brokers: [...three, broker(4)], partitions });
  assert.deepEqual([...new Set(moves.flatMap(addingBrokers))], [4]);
  assert.ok(brokers[3].after.replicas >= 86 && brokers[3].after.replicas <= 90);
  assert.deepEqual(left, []);
  assert.match(
    moveSentence(moves.at(-1)!),
    /^t-\d+ \(1 GB\) moves from broker \d to broker 4.*, because broker 4 holds 0 B on disk \(its share is 90 GB\)/,
  );
});

for (const [key, measure] of [
  ['sizeBytes', 'disk'],
  ['inBytesPerSecond', 'bytesIn'],
  ['outBytesPerSecond', 'bytesOut'],
] as const) {
  test(`heavy and light partitions are swapped if only ${measure} is uneven`, () => {
    const partitions = times(9, (at) => partition(at, ring(at, 1), { [key]: at % 3 === 0 ? 1e8 : 1e6 }));
    const { brokers, moves } = plan({ brokers: three, partitions });
    assert.deepEqual(
      brokers.map(({ after }) => [after[measure], after.replicas]),
      times(3, () => [1.02e8, 3]),
    );
    assert.equal(moves.length, 4);
  });
}

test('of two partitions with the same traffic the smaller one moves', () => {
  const busy = { inBytesPerSecond: 1e7 };
  const partitions = [
    partition(0, [1], { ...busy, sizeBytes: 9e5 }),
    partition(1, [1], { ...busy, sizeBytes: 1e5 }),
    partition(2, [2], { sizeBytes: 9e5 }),
  ];
  const { moves } = plan({ brokers: three.slice(0, 2), partitions });
  assert.deepEqual(
    moves.map(({ of, to }) => [of.partition, to]),
    [[1, [2]]],
  );
});

test('data is balanced in proportion to disk capacity, and never exceeds the free space', () => {
  const partitions = times(200, (at) => partition(at, [1 + (at % 2)], { sizeBytes: at < 100 ? 1e9 : 1e6 }));
  const sized = plan({ brokers: [broker(1, { capacityBytes: 3e12 }), broker(2, { capacityBytes: 1e12 })], partitions });
  assert.ok(Math.abs(sized.brokers[1].after.disk / 25e9 - 1) <= 0.1);
  const tight = plan({ brokers: [broker(1), broker(2), broker(3, { roomBytes: 5e9 })], partitions });
  assert.ok(tight.brokers[2].after.disk > 4e9 && tight.brokers[2].after.disk <= 5e9);
  assert.match(unmetGoals(tight).join('\n'), /No move was found that helps: broker 3 would hold .* on disk/);
});

test('the brokers of a rack get equal load, even if racks differ in size', () => {
  const brokers = ['a', 'b', 'c', 'c'].map((rack, at) => broker(at + 1, { rack }));
  const found = plan({ brokers, partitions: times(60, (at) => partition(at, ring(at, 3))) });
  const [a, b, c, d] = found.brokers.map(({ after }) => after.replicas);
  assert.deepEqual([a, b, c + d, found.left], [60, 60, 60, []]);
  assert.ok(Math.abs(c - d) <= 2);
});

test('two replicas in one rack are separated', () => {
  const brokers = ['a', 'a', 'b'].map((rack, at) => broker(at + 1, { rack }));
  const { moves } = plan({ brokers, partitions: [partition(0, [1, 2])] });
  assert.deepEqual(moves.map(moveSentence), [
    't-0 (0 B) moves from broker 2 to broker 3, because too many of its replicas are in rack "a".',
  ]);
});

test('a cordoned broker gets no new replicas, and keeps its existing ones', () => {
  const brokers = [broker(1), broker(2, { isCordoned: true }), broker(3, { isCordoned: true }), broker(4)];
  const found = plan({ brokers, partitions: times(20, (at) => partition(at, [1 + (at % 2)])) });
  assert.deepEqual(
    found.brokers.map(({ after }) => after.replicas),
    [5, 10, 0, 5],
  );
});

test('under-replicated partitions do not move, and nothing moves while a broker is down', () => {
  const partitions = times(12, (at) => partition(at, [1, 2], at < 10 ? { inSync: [1] } : {}));
  const { moves } = plan({ brokers: three, partitions });
  assert.deepEqual(
    moves.map(({ of }) => of.partition),
    [10, 11],
  );
  const withDead = plan({ brokers: [broker(1), broker(2, { isUp: false }), broker(3)], partitions });
  assert.deepEqual(withDead.moves, []);
  assert.deepEqual(unmetGoals(withDead), ['Broker 2 is down. Nothing is balanced until it is back, or drained.']);
});

test('leadership returns to the preferred leader', () => {
  const partitions = times(3, (at) => partition(at, ring(at, 3), { leader: 1 }));
  assert.deepEqual(plan({ brokers: three, partitions }).moves.map(moveSentence), [
    't-1 gets broker 2 as its leader, because that is its preferred leader.',
    't-2 gets broker 3 as its leader, because that is its preferred leader.',
  ]);
});

test('a dead broker is drained as far as possible, and the remaining partitions are reported', () => {
  const brokers = [broker(1), broker(2, { roomBytes: 10 }), broker(3, { isUp: false })];
  const partitions = [
    partition(0, [3, 1], { inSync: [1], leader: 1 }),
    partition(1, [3], { leader: -1 }),
    partition(2, [1, 2, 3], { inSync: [1, 2] }),
    partition(3, [1, 3], { inSync: [1], sizeBytes: 11 }),
  ];
  const found = plan({ brokers, partitions }, { leaving: [3], evensOut: false });
  assert.deepEqual(found.moves.map(moveSentence), [
    't-0 (0 B) moves from broker 3 to broker 2 and gets broker 2 as its leader, because broker 3 is leaving.',
  ]);
  assert.deepEqual(found.stuck.map((each) => `${each.partition} ${each.reason}`).sort(), [
    '1 offline',
    '2 brokers',
    '3 room',
  ]);
});

test('planning succeeds without partitions, or without any eligible broker', () => {
  assert.deepEqual(plan({ brokers: three, partitions: [] }).moves, []);
  const alone = plan({ brokers: [broker(1)], partitions: [partition(0, [1])] }, { leaving: [1] });
  assert.deepEqual([alone.moves, alone.stuck.length], [[], 1]);
});

test('one plan balances any cluster, regardless of input order', () => {
  for (const seed of freshSeeds(12)) {
    const random = new SeededRandom(seed);
    const racks = [0, 0, 2, 3][random.below(4)];
    const brokers = racks === 0 ? 3 + random.below(8) : racks * (2 + random.below(2));
    const cluster = drawCluster(random, { brokers, partitions: 60 * brokers, racks, spread: 30 });
    const found = plan(cluster);
    const after = afterPlan(cluster, found);
    const about = `seed ${seed}`;
    assert.ok(worstDistance(after) < 0.1001, about);
    assert.deepEqual([found.left, plan(after).moves], [[], []], about);
    const mixed = { brokers: shuffled(random, cluster.brokers), partitions: shuffled(random, cluster.partitions) };
    assert.deepEqual(plan(mixed), found, about);
    const bytes = found.moves.map(copiedBytes);
    assert.deepEqual(
      bytes,
      bytes.toSorted((a, b) => a - b),
      about,
    );
    for (const { of, to } of found.moves) assert.equal(new Set(to).size, of.replicas.length, about);
    for (const { replicas } of after.partitions) {
      assert.equal(racksOf(cluster, replicas), Math.min(replicas.length, Math.max(1, racks)), about);
    }
  }
});

test('a leaving broker is drained within its rack, and nothing else moves', () => {
  for (const seed of freshSeeds(4)) {
    const drawn = drawCluster(new SeededRandom(seed), { brokers: 6, partitions: 300, racks: 3, spread: 30 });
    const cluster = afterPlan(drawn, plan(drawn));
    const found = plan(cluster, { leaving: [2], evensOut: false });
    assert.equal(found.brokers[1].after.replicas, 0);
    assert.equal(found.moves.length, found.brokers[1].before.replicas);
    for (const { to } of found.moves) assert.equal(racksOf(cluster, to), to.length, `seed ${seed}`);
  }
});

test('a large cluster is balanced', () => {
  const shape = { brokers: 12, partitions: 5000, racks: 3, spread: 1000 };
  const cluster = drawCluster(new SeededRandom(1), shape);
  assert.ok(worstDistance(afterPlan(cluster, plan(cluster))) < 0.1001);
});
