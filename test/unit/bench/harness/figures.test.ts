import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatNumber, percentile, spread } from '#bench/harness/results/figures.ts';

test('the median and quartiles are computed from the samples', () => {
  assert.deepEqual(spread([5, 1, 3]), { median: 3, low: 2, high: 4, rounds: 3 });
  assert.deepEqual(spread([7]), { median: 7, low: 7, high: 7, rounds: 1 });
});

test('a percentile is the value that the given fraction of samples does not exceed', () => {
  assert.deepEqual(
    [0, 50, 51, 100].map((percent) => percentile([10, -1, 9, 200], percent)),
    [-1, 9, 10, 200],
  );
  assert.ok(Number.isNaN(percentile([], 50)));
});

test('figures are shown with three digits', () => {
  assert.deepEqual([1234.56, 12.345, 0.012345, 0, Number.NaN].map(formatNumber), ['1,235', '12.3', '0.0123', '0', '-']);
});
