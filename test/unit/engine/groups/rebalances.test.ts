import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupLimits } from '#engine/base/coordinator-limits.ts';
import { type Rebalance, Rebalances } from '#engine/groups/rebalances.ts';

function rebalanceOf(groupId: string, more: Partial<Rebalance> = {}): Rebalance {
  return { atMs: 1000, groupId, protocol: 'classic', epochOrGeneration: 1, reason: 'a joins', ...more };
}

test("a group's recent rebalances are recorded, with all members that joined or left", () => {
  const rebalances = new Rebalances();
  for (let generation = 1; generation <= 60; generation++) {
    rebalances.begin(rebalanceOf('g', { epochOrGeneration: generation, joined: ['a'] }));
  }
  rebalances.add('g', { joined: ['b'], left: ['c'] });
  rebalances.add('g', { timedOut: ['d'] }, 'no JoinGroup came from d');
  rebalances.add('unknown', { joined: ['e'] });
  const told = rebalances.of('g');
  assert.equal(told.length, 50);
  assert.equal(told[0]!.epochOrGeneration, 11);
  assert.deepEqual(told.at(-1), {
    atMs: 1000,
    protocol: 'classic',
    epochOrGeneration: 60,
    reason: 'a joins; no JoinGroup came from d',
    joined: { count: 2, names: ['a', 'b'] },
    left: { count: 1, names: ['c'] },
    timedOut: { count: 1, names: ['d'] },
  });
  assert.deepEqual(rebalances.of('unknown'), []);
});

test('a rebalance entry has bounded size, however many members join and however long their names are', () => {
  const rebalances = new Rebalances();
  const joined = Array.from({ length: 10_000 }, (_, index) => `${index}${'x'.repeat(10_000)}`);
  rebalances.begin(rebalanceOf('g', { joined, reason: 'y'.repeat(100_000) }));
  const [told] = rebalances.of('g');
  assert.equal(told!.joined.count, 10_000);
  assert.equal(told!.joined.names.length, groupLimits.namesPerRebalance);
  assert.ok(JSON.stringify(told).length < 10_000);
});

test('the history has a total memory limit, and evicts the least recently rebalanced group first', () => {
  const rebalances = new Rebalances();
  const reason = 'z'.repeat(groupLimits.rebalanceReasonLength);
  const count = Math.ceil(groupLimits.rebalanceBytesPerPartition / 500);
  for (let index = 0; index < count; index++) {
    rebalances.begin(rebalanceOf(`g${index}`, { reason }));
    if (index % 100 === 0) rebalances.begin(rebalanceOf('lively', { reason }));
  }
  const left = Array.from({ length: count }, (_, index) => rebalances.of(`g${index}`).length);
  assert.equal(left[0], 0);
  assert.equal(left.at(-1), 1);
  assert.equal(rebalances.of('lively').length, 50);
  const kept = left.filter((each) => each > 0).length;
  assert.ok(kept > count / 4 && kept < count / 2 + 1, String(kept));
  assert.equal(left.lastIndexOf(0), count - kept - 1);
});
