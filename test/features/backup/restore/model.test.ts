/**
 * Checks backups and restores of random histories against a model of the committed state over time. MILLRACE_SEED sets
 * the first seed, MILLRACE_SEEDS the number of seeds, and MILLRACE_MINUTES a duration instead.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../../../support/nodes/run-length.ts';
import { ModelRun } from './model/run.ts';

const { MILLRACE_SEED = 1, MILLRACE_SEEDS = byLength(1, 20), MILLRACE_MINUTES } = process.env;

test('every restore matches the model at its point in time, or reports the difference', async (t) => {
  await using run = await ModelRun.start();
  const firstSeed = Number(MILLRACE_SEED);
  const untilMs = performance.now() + 60_000 * Number(MILLRACE_MINUTES);
  const shouldContinue = (count: number) =>
    MILLRACE_MINUTES ? performance.now() < untilMs : count < Number(MILLRACE_SEEDS);
  let count = 0;
  while (shouldContinue(count)) await run.seed(firstSeed + count++);
  t.diagnostic(`seeds ${firstSeed} to ${firstSeed + count - 1}: ${JSON.stringify(run.counts)}`);
  assert.ok(run.counts.flagged! < run.counts.restores!, 'no restore went without the flag');
});
