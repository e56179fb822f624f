// This file needs its own process, because it replaces a function of node:fs for all modules.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { type TestContext, test } from 'node:test';
import { readSettings, sizeThreadPool } from '#engine/coordinator/settings.ts';

const { config } = readSettings([]);

/** Sizes the pool under `ulimit -u`. `wanted` is the size that the warning at startup names, or empty without one. */
function poolWith(t: TestContext, maxProcesses: number | 'unlimited', given: NodeJS.ProcessEnv = {}, hasExecve = true) {
  const env = { ...given };
  t.mock.property(process, 'env', env);
  t.mock.property(process, 'execArgv', []);
  const execve = t.mock.fn<NonNullable<typeof process.execve>>();
  t.mock.property(process, 'execve', hasExecve ? execve : undefined);
  t.mock.method(fs, 'readFileSync', (path: string) =>
    path === '/proc/self/limits' ? `Max processes ${maxProcesses}` : '',
  );
  syncBuiltinESMExports();
  try {
    sizeThreadPool(config);
    const restartCount = execve.mock.callCount();
    return { size: Number(env.UV_THREADPOOL_SIZE), wanted: env.MILLRACE_WANTED_THREADS ?? '', restartCount };
  } finally {
    t.mock.reset();
    syncBuiltinESMExports();
  }
}

test('the pool takes at most half of the threads that the process may start, and a smaller pool is reported', (t) => {
  const { size, wanted } = poolWith(t, 'unlimited');
  assert.deepEqual([size > 4, wanted], [true, '']);
  assert.deepEqual(poolWith(t, 2 * size), { size, wanted: '', restartCount: 0 });
  assert.deepEqual(poolWith(t, 2 * size - 1), { size: size - 1, wanted: String(size), restartCount: 0 });
  assert.deepEqual(poolWith(t, 2), { size: 4, wanted: String(size), restartCount: 0 });
});

test('the process starts again if a preloaded module may have used the pool, unless the operator has sized it', (t) => {
  const preloads = { NODE_OPTIONS: '--require ./agent.js' };
  assert.equal(poolWith(t, 'unlimited', preloads).restartCount, 1);
  assert.equal(poolWith(t, 'unlimited', preloads, false).restartCount, 0);
  assert.deepEqual(poolWith(t, 2, { ...preloads, UV_THREADPOOL_SIZE: '9' }), { size: 9, wanted: '', restartCount: 0 });
});
