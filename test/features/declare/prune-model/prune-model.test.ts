/**
 * `apply --prune` deletes exactly what the file's own tool would. `MILLRACE_SEEDS=100-200` runs a range of seeds, and
 * `MILLRACE_MINUTES=20` runs seeds for that long.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../../../support/nodes/run-length.ts';
import { PruneTrials } from './trial.ts';

const { MILLRACE_SEEDS: seeds, MILLRACE_MINUTES: minutes } = process.env;
const [first, last = first] = seeds?.split('-').map(Number) ?? [1, minutes ? Infinity : byLength(12, 400)];

test("apply --prune deletes exactly what each format's own tool would", { timeout: Infinity }, async (t) => {
  const trials = await PruneTrials.start(t);
  const endMs = performance.now() + 60_000 * Number(minutes ?? Infinity);
  const total = { kept: 0, deleted: 0 };
  let seed = first;
  for (; seed <= last && performance.now() < endMs; seed++) {
    const { kept, deleted } = await trials.run(seed);
    total.kept += kept;
    total.deleted += deleted;
  }
  assert.ok(seed > first, 'MILLRACE_SEEDS and MILLRACE_MINUTES allow at least one seed');
  t.diagnostic(
    `seeds ${first} to ${seed - 1}: ${total.kept} things kept and ${total.deleted} deleted, as the model says`,
  );
});
