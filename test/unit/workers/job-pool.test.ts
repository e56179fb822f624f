import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { jobFile, poolOf } from '#workers/job-pool.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

/** Counts the timers that a module sets when it is imported, which it does not if it was loaded before. */
const job = `export default async (module) => {
  const { setInterval } = globalThis;
  let timerCount = 0;
  globalThis.setInterval = (...all) => (timerCount++, setInterval(...all));
  await import(module);
  return timerCount;
};`;

test('the thread of a pool collects its idle heap, whatever its job is', async (t) => {
  const filename = join(tempDirFor(t), 'job.mjs');
  writeFileSync(filename, job);
  const [pool, module] = [poolOf(1), jobFile('./thread-start.ts')];
  t.after(() => pool.destroy());
  assert.equal(await pool.run(module, { filename }), 0);
  assert.equal(await pool.run(`${module}?again`, { filename }), 1);
});
