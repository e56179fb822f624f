/** `apply --prune` deletes exactly what the file's own tool would. `MILLRACE_MINUTES=20` runs seeds for that long. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freshSeedsOrMinutes } from '../../../support/samples/seeds.ts';
import { PruneTrials } from './trial.ts';

test("apply --prune deletes exactly what each format's own tool would", { timeout: Infinity }, async (t) => {
  const trials = await PruneTrials.start(t);
  const total = { kept: 0, deleted: 0 };
  for (const seed of freshSeedsOrMinutes(40)) {
    const { kept, deleted } = await trials.run(seed);
    total.kept += kept;
    total.deleted += deleted;
  }
  assert.ok(total.kept > 0 && total.deleted > 0, JSON.stringify(total));
  t.diagnostic(`${total.kept} things kept and ${total.deleted} deleted, as the model says`);
});
