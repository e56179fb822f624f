/** Runs a few thousand fresh cases. Use `node test/fuzz/run.ts` to run more. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freshSeed, scaled } from '../support/samples/seeds.ts';
import { distributeCases, runTarget } from './support/runner.ts';
import { fuzzTargets } from './targets/all.ts';

const seed = freshSeed;
const cases = scaled(10_000);

for (const [target, wanted] of distributeCases(fuzzTargets, cases)) {
  test(`fuzzed ${target.name} produce responses or typed errors, and leak nothing`, async () => {
    const { failures, decoded } = await runTarget(target, { seed, cases: wanted, maxFailures: 1 });
    assert.deepEqual(failures, []);
    assert.ok(decoded >= wanted / 3, `only ${decoded} of ${wanted} could be read`);
  });
}
