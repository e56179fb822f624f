import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { type TestContext, test } from 'node:test';
import { repositoryRoot } from '#tools/source-files.ts';
import type { Outcome } from '#tools/test/outcome.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { until } from '../../../support/nodes/until.ts';

const tools = join(repositoryRoot, 'tools/test');

/** Writes test files and runs them in a process of its own. */
function runSources(t: TestContext, sources: Readonly<Record<string, string>>, deadlineMs?: number) {
  const directory = tempDirFor(t, 'millrace-outcomes-');
  const path = (name: string): string => relative(repositoryRoot, join(directory, name));
  for (const [name, source] of Object.entries(sources)) writeFileSync(join(directory, name), source);
  const program = `
    import { runFiles } from ${JSON.stringify(join(tools, 'run-files.ts'))};
    import { Schedule } from ${JSON.stringify(join(tools, 'schedule.ts'))};
    const outcomes = await runFiles(new Schedule(${JSON.stringify(Object.keys(sources).map(path))}, new Map(), 8), ${deadlineMs});
    process.stderr.write(JSON.stringify(outcomes));`;
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  writeFileSync(join(directory, 'runner.mjs'), program);
  const { stdout, stderr } = spawnSync(process.execPath, [join(directory, 'runner.mjs')], { env, encoding: 'utf8' });
  const outcomes = JSON.parse(stderr) as readonly Outcome[];
  const found = Object.fromEntries(outcomes.map(({ file, counts, failures }) => [file, { ...counts, failures }]));
  return { directory, path, stdout, outcomes, found };
}

test('each test file is reported as passed, failed, aborted, or failed after its tests', (t) => {
  const sources = {
    'well.test.mjs': `import test from 'node:test'; test('well', () => {}); test('later', { todo: true }, () => {});`,
    'wrong.test.mjs': `import test from 'node:test'; test('wrong', () => { throw new Error('x'); });`,
    'broken.test.mjs': `process.kill(process.pid, 'SIGKILL');`,
    'status.test.mjs': `import test from 'node:test'; test('well', () => {}); process.on('exit', () => process.exit(3));`,
  };
  const { directory, path, stdout, outcomes, found } = runSources(t, sources);
  const passed = { tests: 1, passed: 1, failures: [] };
  const expected = {
    'well.test.mjs': { ...passed, tests: 2, todo: 1 },
    'wrong.test.mjs': { tests: 1, passed: 0, failures: ['wrong'] },
    'broken.test.mjs': { tests: 1, passed: 0, failures: [join(directory, 'broken.test.mjs')] },
    'status.test.mjs': { tests: 2, passed: 1, failures: [join(directory, 'status.test.mjs')] },
  };
  for (const [name, counts] of Object.entries(expected)) assert.partialDeepStrictEqual(found[path(name)], counts, name);
  assert.match(stdout, /✔ well/);
  assert.match(stdout, /failing tests:[\s\S]*✖ wrong/);
  if (process.platform === 'linux') assert.ok(outcomes.some(({ cpuSeconds }) => cpuSeconds > 0));
});

function isRunning(pid: number): boolean {
  const { stdout } = spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' });
  return /^\s*[^Z\s]/.test(stdout);
}

test('a test file that misses its deadline is killed with its descendants, and counts as failed', async (t) => {
  const head = `import { spawn, spawnSync } from 'node:child_process'; import test from 'node:test';
    const sleeper = (name) => ['-c', 'sleep 1000 & echo $! > "$0"; ' + (name === 'orphan' ? '' : 'wait'), import.meta.dirname + '/' + name];`;
  const sources = {
    'leaks.test.mjs': `${head} test('leaks', () => { spawn('sh', sleeper('leaked')); throw new Error('x'); });`,
    'blocked.test.mjs': `${head} spawnSync('sh', sleeper('blocking'));`,
    'waits.test.mjs': `${head} test('first', () => {}); test('waits', () => new Promise(() => setInterval(() => {}, 1000)));`,
    'orphan.test.mjs': `${head} test('orphans', () => void spawnSync('sh', sleeper('orphan'), { stdio: 'inherit' }));`,
  };
  // On a busy machine the deadline may pass before the files hang; then it is doubled.
  for (let deadlineMs = 1000; ; deadlineMs *= 2) {
    const { directory, path, stdout, found } = runSources(t, sources, deadlineMs);
    const pidOf = (name: string): number =>
      existsSync(join(directory, name)) ? Number(readFileSync(join(directory, name), 'utf8')) : 0;
    const [orphan, ...descendants] = ['orphan', 'leaked', 'blocking'].map(pidOf);
    if (orphan && isRunning(orphan)) process.kill(orphan);
    const hasHung =
      [orphan, ...descendants].every(Boolean) &&
      [/✖ leaks/, /✔ orphans/, /✔ first/, /still running: waits/].every((line) => line.test(stdout));
    if (!hasHung && deadlineMs < 30_000) continue;
    assert.ok(hasHung, stdout);
    for (const name of Object.keys(sources)) {
      assert.equal(found[path(name)]!.failures.at(-1), join(directory, name));
      assert.ok(stdout.includes(`${path(name)} did not end within ${deadlineMs / 1000} s and was killed`), stdout);
    }
    assert.partialDeepStrictEqual(found[path('waits.test.mjs')], { tests: 2, passed: 1 });
    await until(() => !descendants.some(isRunning));
    return;
  }
});
