import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pickWeighted } from '../support/samples/seeded-random.ts';
import { distributeCases, runRound, runTarget } from './support/runner.ts';
import type { FuzzTarget } from './support/target.ts';

/** A target that fails for about one number in 500, and records the numbers that it draws. */
function planted(seen: number[]): FuzzTarget {
  return {
    name: 'planted',
    weight: 1,
    casesPerRound: 100,
    begin: () => ({
      run: (random) => {
        const number = random.below(500);
        seen.push(number);
        if (number === 13) throw new Error('unlucky');
        return { decoded: number % 2 === 0 };
      },
    }),
  };
}

test('an injected bug is found, and the printed command reproduces the same cases', async () => {
  const seen: number[] = [];
  const { failures, cases, decoded } = await runTarget(planted(seen), { seed: 5, cases: 5000, maxFailures: 1 });
  assert.equal(failures.length, 1);
  assert.equal(cases, seen.length);
  assert.equal(decoded, seen.filter((number) => number % 2 === 0).length);
  const command = /replay: node test\/fuzz\/run\.ts --target planted --seed 5 --round (\d+) --cases (\d+)/.exec(
    failures[0]!,
  );
  assert.ok(command !== null, failures[0]);
  const [round, count] = [Number(command[1]), Number(command[2])];
  const again: number[] = [];
  const outcome = await runRound(planted(again), 5, round, count);
  assert.match(String(outcome.failure), /unlucky/);
  assert.deepEqual(again, seen.slice(-count));
});

test('cases are distributed among targets and kinds by weight', () => {
  const targets = [{ ...planted([]), weight: 3 }, planted([])];
  assert.deepEqual([...distributeCases(targets, 1000).values()], [750, 250]);
  const random = { below: (bound: number) => bound - 1 };
  assert.equal(pickWeighted(random as never, { first: 3, last: 1 }), 'last');
});
