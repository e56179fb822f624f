// This file needs its own process, because it would otherwise start last, and prolong the run while a core is idle.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { type TestContext, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { repositoryRoot } from '#tools/source-files.ts';
import type { Outcome } from '#tools/test/outcome.ts';
import type { RunOptions } from '#tools/test/run-files.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { until } from '../../../support/nodes/until.ts';

const tools = join(repositoryRoot, 'tools/test');

/** Writes test files and runs them: all at once in their own processes, or in order in a shared one. */
function runSources(
  t: TestContext,
  sources: Readonly<Record<string, string>>,
  isShared = false,
  deadlineMs = 600_000,
  options: Partial<RunOptions> = {},
) {
  const directory = tempDirFor(t, 'millrace-outcomes-');
  const path = (name: string): string => relative(repositoryRoot, join(directory, name));
  for (const [name, source] of Object.entries(sources)) writeFileSync(join(directory, name), source);
  const program = `
    import { runFiles } from ${JSON.stringify(join(tools, 'run-files.ts'))};
    import { Schedule } from ${JSON.stringify(join(tools, 'schedule.ts'))};
    const files = ${JSON.stringify(Object.keys(sources).map(path))};
    const schedule = new Schedule(files, new Set(${isShared} ? files : []), new Map(), 8, ${isShared ? 1 : 8});
    const outcomes = await runFiles(schedule, { deadlineMsOf: () => ${deadlineMs}, keepsGoing: true, ...${JSON.stringify(options)} });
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
  const { path, stdout, outcomes, found } = runSources(t, sources);
  const passed = { tests: 1, passed: 1, failures: [] };
  const expected = {
    'well.test.mjs': { ...passed, tests: 2, todo: 1 },
    'wrong.test.mjs': { tests: 1, passed: 0, failures: ['wrong'] },
    'broken.test.mjs': { tests: 1, passed: 0, failures: [path('broken.test.mjs')] },
    'status.test.mjs': { tests: 2, passed: 1, failures: [path('status.test.mjs')] },
  };
  for (const [name, counts] of Object.entries(expected)) assert.partialDeepStrictEqual(found[path(name)], counts, name);
  assert.match(stdout, /✔ well/);
  assert.match(stdout, /failing tests:[\s\S]*✖ wrong/);
  if (process.platform === 'linux') assert.ok(outcomes.some(({ cpuSeconds }) => cpuSeconds > 0));
});

const imports = `import assert from 'node:assert'; import os, { hostname } from 'node:os';
  import { syncBuiltinESMExports } from 'node:module';
  import { after, afterEach, beforeEach, mock, suite, test } from 'node:test';`;

test('in a shared process, each kind of failure belongs to its file, and the next file still runs', (t) => {
  // Each row has the source, the failed titles (null for the file itself), and what the report must say.
  const cases: Readonly<Record<string, readonly [string, readonly (string | null)[], RegExp]>> = {
    assertion: [`test('wrong', () => assert.equal(1, 2));`, ['wrong'], /✖ wrong.*\n.*1 == 2[\s\S]*expected: 2/],
    uncaught: [
      `test('throws', () => new Promise(() => setImmediate(() => { throw new Error('in a callback'); })));`,
      ['throws'],
      /in a callback/,
    ],
    late: [`test('ends', () => void setTimeout(() => { throw new Error('too late'); }, 20));`, [null], /too late/],
    rejection: [
      `test('ends', () => void setTimeout(() => Promise.reject(new Error('unheard')), 20));`,
      [null],
      /unheard/,
    ],
    syntax: ['test(;', [null], /syntax\.test\.mjs could not be imported: .*SyntaxError/s],
    halfway: [`test('first', () => {}); throw new Error('halfway');`, [null], /could not be imported: Error: halfway/],
    exit: [`test('exits', () => process.exit(0));`, [null], /exit\.test\.mjs did not finish, .* ended with 0/],
    code: [`test('sets', () => { process.exitCode = 2; });`, [null], /code\.test\.mjs failed outside its tests/],
    hook: [`after(() => { throw new Error('in a hook'); }); test('well', () => {});`, [null], /in a hook/],
    empty: ['', [null], /empty\.test\.mjs declares no tests\n\s*Its process had already run \S+before-empty/],
  };
  const well = `${imports} suite('suite', () => { test('well', () => {}); test('skipped', { skip: true }); });`;
  const sources = Object.entries(cases).flatMap(([name, [source]]) => [
    [`before-${name}.test.mjs`, well],
    [`${name}.test.mjs`, `${imports} ${source}`],
  ]);
  const { path, stdout, found } = runSources(t, Object.fromEntries(sources), true);
  for (const [name, [, titles, report]] of Object.entries(cases)) {
    const file = path(`${name}.test.mjs`);
    const failures = titles.map((title) => title ?? file);
    assert.deepEqual(found[file]!.failures, failures, stdout);
    assert.match(stdout, report);
    const counts = { tests: 2, suites: 1, passed: 1, cancelled: 0, skipped: 1, todo: 0, failures: [] };
    assert.deepEqual(found[path(`before-${name}.test.mjs`)], counts, name);
  }
});

test('hooks, mocks, variables and the working directory of one file do not reach the next', (t) => {
  const sources = {
    'first.test.mjs': `${imports} const calls = (process.calls = []);
      beforeEach(() => calls.push('before each')); afterEach(() => calls.push('after each')); after(() => calls.push('after'));
      mock.method(os, 'hostname', () => 'mocked'); syncBuiltinESMExports(); mock.timers.enable({ apis: ['Date'] });
      test('first', () => assert.deepEqual([hostname(), Date.now()], ['mocked', 0]));`,
    'second.test.mjs': `${imports} await new Promise(setImmediate);
      test('shares the process', () => assert.deepEqual(process.calls, ['before each', 'after each', 'after']));
      test('has no mocks', () => assert.ok(hostname() !== 'mocked' && Date.now() > 0));
      test('sets a variable', () => { process.env.LEFT_OVER = '1'; });`,
    'third.test.mjs': `${imports} test('third', () => { assert.ok(!process.env.LEFT_OVER); process.chdir(os.tmpdir()); });`,
    'fourth.test.mjs': `${imports} test('fourth', () => { assert.notEqual(process.cwd(), os.tmpdir()); globalThis.left = 1; });`,
    'fifth.test.mjs': `${imports} test('fifth', () => assert.ok(!globalThis.left));`,
  };
  const { stdout, outcomes } = runSources(t, sources, true);
  assert.deepEqual(
    outcomes.map(({ counts, failures }) => [counts.passed, ...failures]),
    [[1], [3], [1], [1], [1]],
    stdout,
  );
});

test('a file that leaks a handle in a shared process misses its deadline, and the next file still runs', (t) => {
  const well = `${imports} test('well', () => {});`;
  const leaks = `${imports} test('leaks', () => void setInterval(() => {}, 1000));`;
  const sources = { 'first.test.mjs': well, 'leaks.test.mjs': leaks, 'last.test.mjs': well };
  // On a busy machine the deadline may pass before a test has run; then it is doubled.
  for (let deadlineMs = 1000; ; deadlineMs *= 2) {
    const { path, stdout, outcomes } = runSources(t, sources, true, deadlineMs);
    const results = outcomes.map(({ counts, failures }) => [counts.passed, ...failures]);
    const expected = [[1], [1, path('leaks.test.mjs')], [1]];
    if (!isDeepStrictEqual(results, expected) && deadlineMs < 30_000) continue;
    assert.deepEqual(results, expected, stdout);
    assert.match(stdout, /leaks\.test\.mjs did not end within .* look for an open handle/);
    return;
  }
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
    const { directory, path, stdout, found } = runSources(t, sources, false, deadlineMs);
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
      assert.equal(found[path(name)]!.failures.at(-1), path(name));
      assert.ok(stdout.includes(`${path(name)} did not end within ${deadlineMs / 1000} s and was killed`), stdout);
    }
    assert.partialDeepStrictEqual(found[path('waits.test.mjs')], { tests: 2, passed: 1 });
    await until(() => !descendants.some(isRunning));
    return;
  }
});

test('the first failure ends the run with its output, stops the running files, and starts no others', (t) => {
  const forever = 'new Promise(() => setInterval(() => {}, 1000))';
  const sources = {
    'waits.test.mjs': `${imports} import { writeFileSync } from 'node:fs';
      process.on('exit', () => writeFileSync(import.meta.dirname + '/cleaned', ''));
      test('waits', () => { writeFileSync(import.meta.dirname + '/waiting', ''); return ${forever}; });`,
    'fails.test.mjs': `${imports} import { existsSync } from 'node:fs'; import { setTimeout } from 'node:timers/promises';
      test('wrong', async () => {
        while (!existsSync(import.meta.dirname + '/waiting')) await setTimeout(10);
        throw new Error('the cause');
      });
      test('hangs', () => ${forever});`,
  };
  const options = { keepsGoing: false, graceMs: 10, progressIntervalMs: 1 };
  const { directory, path, stdout, found } = runSources(t, sources, false, undefined, options);
  assert.deepEqual(Object.keys(found), [path('fails.test.mjs')], stdout);
  assert.equal(found[path('fails.test.mjs')].failures[0], 'wrong');
  assert.match(stdout, /failing tests:[\s\S]*✖ wrong[\s\S]*the cause[\s\S]*had a failure and was stopped/);
  assert.match(stdout, /^\[0:\d\d\] 0 of 2 files done; running \S+waits\.test\.mjs \S+fails\.test\.mjs$/m);
  assert.ok(existsSync(join(directory, 'cleaned')), 'the stopped file ran its exit listeners');

  const inOrder = {
    'first.test.mjs': `${imports} test('wrong', () => assert.fail());`,
    'second.test.mjs': `${imports} test('well', () => {});`,
  };
  assert.equal(runSources(t, inOrder, true, undefined, { keepsGoing: false }).outcomes.length, 1);
});
