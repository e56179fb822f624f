import assert from 'node:assert/strict';
import test from 'node:test';
import type { Counts, Outcome } from '#tools/test/outcome.ts';
import { filesToRunAgain, flakyFailures, totals } from '#tools/test/second-run.ts';

function outcome(file: string, passed: number, ...failures: string[]): Outcome {
  const counts: Counts = { tests: passed + failures.length, suites: 0, passed, cancelled: 0, skipped: 0, todo: 0 };
  return { file, counts, wallSeconds: 0, cpuSeconds: 0, failures };
}

test('failed files are rerun only if there are few', () => {
  const failed = ['a', 'b', 'c'].map((file) => outcome(file, 1, 'x'));
  const well = outcome('d', 1);
  assert.deepEqual(filesToRunAgain([...failed, well]), ['a', 'b', 'c']);
  assert.deepEqual(filesToRunAgain([...failed, outcome('e', 0, 'y')]), []);
});

test('tests that passed only in the second run are named, and still count as failed', () => {
  const first = [outcome('a', 3, 'slow', 'wrong'), outcome('b', 2)];
  const second = [outcome('a', 4, 'wrong')];
  assert.match(totals(first), /^ℹ tests 7\nℹ suites 0\nℹ pass 5\nℹ fail 2\n/);
  assert.deepEqual(flakyFailures(first, second), ['a: slow']);
});
