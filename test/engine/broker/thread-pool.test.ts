import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { diskLimits } from '#engine/base/io-limits.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

function threadName(pid: number, task: string): string {
  try {
    return readFileSync(`/proc/${pid}/task/${task}/comm`, 'utf8').trim();
  } catch (error) {
    // Threads outside the pool may exit at any time.
    if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code!)) throw error;
    return '';
  }
}

async function checkPool(t: TestContext, env: Readonly<Record<string, string>>): Promise<void> {
  if (!existsSync('/proc/self/task') && !skipForWant(t, 'a system with /proc')) return;
  const directory = tempDirFor(t);
  const logDirs = [join(directory, 'one'), join(directory, 'two')].join(',');
  const shards = 2;
  const properties = { 'log.dirs': logDirs, 'num.io.threads': String(shards) };
  const node = await startMillrace({ properties, env }, t);
  const names = readdirSync(`/proc/${node.pid}/task`).map((task) => threadName(node.pid, task));
  const poolThreads = names.filter((name) => name === 'libuv-worker').length;
  // The last term is log.cleaner.threads, one per concurrent cleaning.
  assert.equal(poolThreads, 4 + diskLimits.operationsInFlight * 2 * (shards + 1) + 1);
  assert.equal(node.output().includes('ExperimentalWarning'), false);
}

test("libuv's pool has threads for every log directory of every thread", (t) => checkPool(t, {}));

test("libuv's pool is sized correctly even if NODE_OPTIONS loads a module that uses it first", async (t) => {
  const module = join(tempDirFor(t), 'first.mjs');
  writeFileSync(module, "import { stat } from 'node:fs/promises';\nawait stat('/');\n");
  await checkPool(t, { NODE_OPTIONS: `--import ${module}` });
});
