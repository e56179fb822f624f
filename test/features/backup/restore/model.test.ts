/**
 * Checks backups and restores of random histories against a model of the committed state over time.
 * `MILLRACE_MINUTES=20` runs seeds for that long.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freshSeedsOrMinutes } from '../../../support/samples/seeds.ts';
import { ModelRun } from './model/run.ts';

test('every restore matches the model at its point in time, or reports the difference', async (t) => {
  await using run = await ModelRun.start();
  for (const seed of freshSeedsOrMinutes(2)) {
    t.diagnostic(`MILLRACE_SEED=${seed}`);
    await run.seed(seed);
  }
  t.diagnostic(JSON.stringify(run.counts));
  assert.ok(run.counts.flagged! < run.counts.restores!, 'no restore went without the flag');
});
