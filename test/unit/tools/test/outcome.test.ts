import assert from 'node:assert/strict';
import test from 'node:test';
import { type Counts, type Outcome, totals } from '#tools/test/outcome.ts';

function outcome(file: string, passed: number, ...failures: string[]): Outcome {
  const counts: Counts = { tests: passed + failures.length, suites: 0, passed, cancelled: 0, skipped: 0, todo: 0 };
  return { file, counts, wallSeconds: 0, cpuSeconds: 0, failures };
}

test('the totals of all files are printed as node:test prints them', () => {
  assert.match(
    totals([outcome('a', 3, 'slow', 'wrong'), outcome('b', 2)]),
    /^ℹ tests 7\nℹ suites 0\nℹ pass 5\nℹ fail 2\n/,
  );
});
