import assert from 'node:assert/strict';
import { test } from 'node:test';
import { minPValue, rankTest } from '#bench/harness/results/rank-test.ts';
import fc from '../../../support/samples/fast-check.ts';

const assertClose = (a: number, b: number) => assert.ok(Math.abs(a - b) < 1e-9, `${a} is not ${b}`);

test('p-values are correct for disjoint, identical and overlapping samples', () => {
  assertClose(rankTest([1, 2, 3], [4, 5, 6]), 2 / 20);
  assertClose(rankTest([1, 2, 3, 4, 5, 6, 7], [8, 9, 10, 11, 12, 13, 14]), 2 / 3432);
  assertClose(rankTest([1, 2, 3], [1, 2, 3]), 1);
  assertClose(rankTest([5, 5, 5], [5, 5, 5]), 1);
  assertClose(rankTest([1, 2, 4], [3, 5, 6]), 4 / 20);
  assertClose(rankTest([1], []), 1);
});

test('disjoint samples have the smallest p-value', () => {
  assertClose(minPValue(7, 7), 2 / 3432);
  assertClose(minPValue(1, 1), 1);
});

test('the p-value is the fraction of permutations that are at least as extreme', () => {
  const values = fc.array(fc.integer({ min: 0, max: 6 }), { minLength: 1, maxLength: 5 });
  fc.assert(
    fc.property(values, values, (a, b) => {
      assertClose(rankTest(a, b), byEnumeration(a, b));
      assertClose(rankTest(a, b), rankTest(b, a));
    }),
  );
});

/** Enumerates every split of the values into two samples. */
function byEnumeration(a: readonly number[], b: readonly number[]): number {
  const all = [...a, ...b];
  const won = (chosen: readonly number[]) => {
    const rest = all.filter((_, index) => !chosen.includes(index));
    const half = (x: number, y: number) => (x > y ? 1 : x === y ? 0.5 : 0);
    const wins = chosen.reduce((sum, one) => sum + rest.reduce((s, other) => s + half(all[one], other), 0), 0);
    return Math.abs(wins - (a.length * b.length) / 2);
  };
  const distance = won(a.map((_, index) => index));
  const ways = subsets(all.length, a.length);
  return ways.filter((chosen) => won(chosen) >= distance - 1e-9).length / ways.length;
}

function subsets(count: number, size: number): number[][] {
  const masks = Array.from({ length: 2 ** count }, (_, mask) => mask);
  const bits = (mask: number) => Array.from({ length: count }, (_, bit) => bit).filter((bit) => mask & (1 << bit));
  return masks.map(bits).filter((chosen) => chosen.length === size);
}
