import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noConnection } from '#engine/broker/traffic-sample.ts';
import { planSplit } from '#engine/coordinator/plan-split.ts';
import { type Flow, noSlot } from '#engine/shard/handoff/handoff-messages.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';

const flow = (connection: number, slot: number, cost = 100): Flow => ({ connection, slot, cost });
const ofFirstShard = (flows: readonly Flow[]) => planSplit(new Map([[0, flows]]), 0, () => 0);
const everyPair = (connections: readonly number[], slots: readonly number[]): Flow[] =>
  connections.flatMap((connection) => slots.map((slot) => flow(connection, slot)));

test('connections move together with the partitions that only they use', () => {
  const split = ofFirstShard([...everyPair([1, 2], [10, 11]), ...everyPair([3, 4], [12, 13])]);
  assert.deepEqual(split, { connections: [1, 2], slots: [10, 11] });
});

test('if all connections use all partitions, half of the connections and half of the partitions move', () => {
  const split = ofFirstShard(everyPair([1, 2, 3, 4], [10, 11, 12, 13, 14, 15]));
  assert.deepEqual([split?.connections.length, split?.slots.length], [2, 3]);
});

test('a split moves the partitions that the moved connections use most', () => {
  const split = ofFirstShard([flow(1, 10, 5), flow(1, 11, 100), flow(2, 10, 100), flow(2, 11, 5)]);
  assert.deepEqual(split, { connections: [1], slots: [11] });
});

test('the load of one busy partition is split by connection, and that of one busy connection by partition', () => {
  assert.deepEqual(ofFirstShard(everyPair([1, 2], [10])), { connections: [1], slots: [] });
  assert.deepEqual(ofFirstShard(everyPair([1], [10, 11])), { connections: [], slots: [10] });
});

test('no split is planned if one connection and one partition carry nearly all the load', () => {
  assert.equal(ofFirstShard([]), undefined);
  assert.equal(ofFirstShard([flow(1, 10)]), undefined);
  assert.equal(ofFirstShard([flow(1, 10, 1000), flow(2, 11, 10)]), undefined);
});

test('load from followers and from connections without partitions is also split', () => {
  assert.deepEqual(ofFirstShard([flow(noConnection, 10), flow(noConnection, 11)]), { connections: [], slots: [10] });
  assert.deepEqual(ofFirstShard([flow(1, noSlot), flow(2, noSlot)]), { connections: [1], slots: [] });
});

test("a split moves only the shard's own slots and connections, and between 10% and 62.5% of its load", () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const draw = (): Flow[] => {
      const pairs = new Set(Array.from({ length: random.below(40) }, () => random.below(8) * 100 + random.below(30)));
      return [...pairs].map((pair) => flow(Math.floor(pair / 100), pair % 100, 1 + random.below(10) ** 4));
    };
    const [own, other] = [draw(), draw()];
    const split = planSplit(new Map([own, other].entries()), 0, (slot) => slot % 2);
    if (split === undefined) continue;
    const sum = (flows: readonly Flow[]): number => flows.reduce((all, { cost }) => all + cost, 0);
    const ofSlots = [...own, ...other].filter(({ slot }) => slot % 2 === 0);
    const moved =
      sum(own.filter(({ connection }) => split.connections.includes(connection))) +
      sum(ofSlots.filter(({ slot }) => split.slots.includes(slot)));
    const share = moved / (sum(own) + sum(ofSlots));
    assert.ok(share >= 0.1 && share <= 0.625, `seed ${seed}: ${share} of the work moves`);
    assert.ok(split.slots.every((slot) => slot % 2 === 0));
    for (const ids of [split.slots, split.connections]) assert.equal(new Set(ids).size, ids.length);
  }
});
