import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import test from 'node:test';

const workers = join(import.meta.dirname, '../../../workers');

// Regression: if startup failed while threads were booting, the process aborted with a core dump instead of the reason.
test('`require` returns the function of each thread pool entry point directly, without a wrapper', async () => {
  const require = createRequire(import.meta.url);
  const jobs = globSync(join(workers, 'jobs/*.ts'));
  assert.ok(jobs.length > 0);
  for (const entry of [join(workers, 'shard.ts'), ...jobs]) {
    const { default: run } = (await import(entry)) as { default: unknown };
    assert.equal(typeof run, 'function');
    assert.equal(require(entry), run, entry);
  }
});
