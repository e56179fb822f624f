import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planFetches } from '#client/share/fetch-plan.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';

const leader = (node: number, hasBacklog = false) => ({ node, isFree: true, hasBacklog, lastFetchMs: 0 });

test('a leader with a backlog gets all slots except one per other leader', () => {
  const plan = planFetches([leader(1), leader(2, true), leader(3)], { freeSlots: 20, isRunning: false, nowMs: 1000 });
  assert.deepEqual(
    plan.map(({ maxRecords }) => maxRecords),
    [1, 18, 1],
  );
});

test('fetches never ask for more than the free slots, and no leader starves', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new SeededRandom(seed);
    const leaders = Array.from({ length: 1 + random.below(6) }, (_, node) => leader(node));
    for (let nowMs = 10; nowMs < 1000; nowMs += 10) {
      const freeSlots = 1 + random.below(seed % 2 === 0 ? 2 : 50);
      const plan = planFetches(leaders, { freeSlots, isRunning: random.oneIn(2), nowMs });
      assert.ok(plan.reduce((sum, { maxRecords }) => sum + maxRecords, 0) <= freeSlots, `seed ${seed}`);
      for (const { node } of plan) Object.assign(leaders[node], { lastFetchMs: nowMs, hasBacklog: node === 0 });
      assert.ok(
        leaders.every(({ lastFetchMs }) => nowMs - lastFetchMs <= 120),
        `seed ${seed}`,
      );
    }
  }
});
