import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { readSource, repositoryRoot } from '#tools/source-files.ts';
import { endToEndFiles } from '#tools/test/selection.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const passing = (title: string): string => `import test from 'node:test';\ntest('${title}', () => {});\n`;

const named = Object.fromEntries(endToEndFiles.map((file) => [file, passing('named')]));

/** Copies the runner into a project with these files. Returns a function that runs it. */
function project(t: TestContext, files: Readonly<Record<string, string>>) {
  const root = tempDirFor(t, 'millrace-runner-');
  for (const path of ['tools/test', 'tools/source-files.ts']) {
    cpSync(join(repositoryRoot, path), join(root, path), { recursive: true });
  }
  for (const [path, text] of Object.entries({ 'package.json': readSource('package.json'), ...named, ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  const { NODE_TEST_CONTEXT: _, MILLRACE_LONG_TESTS: _long, ...env } = process.env;
  const run = (...parameters: string[]) =>
    spawnSync(process.execPath, [join(root, 'tools/test/main.ts'), ...parameters], { env, encoding: 'utf8' });
  return Object.assign(run, { read: (path: string) => readFileSync(join(root, path), 'utf8') });
}

test('npm test runs the unit files and the named ones, and the flags and filters choose others', (t) => {
  const runner = project(t, {
    'test/support/nodes/run-length.ts': readSource('test/support/nodes/run-length.ts'),
    'test/unit/quick.test.ts': passing('quick'),
    'test/unit/slow.test.ts': passing('slow'),
    'test/crash/dear.test.ts': `import test from 'node:test';
      import { byLength } from '../support/nodes/run-length.ts';
      test(byLength('dear', 'long form'), () => {});`,
    'tools/test/file-costs.json': '{ "test/unit/slow.test.ts": [1200, 1200] }',
  });
  const run = (...parameters: string[]): { readonly titles: readonly string[]; readonly stdout: string } => {
    const { status, stdout, stderr } = runner(...parameters);
    assert.equal(status, 0, stdout + stderr);
    const titles = [...stdout.matchAll(/^✔ (.*) \(/gm)].map(([, title]) => title!).sort();
    assert.match(stdout, new RegExp(`\\nℹ tests ${titles.length}\\n(?:ℹ \\w+ \\d+\\n){6}$`));
    return { titles, stdout };
  };
  const namedTitles = endToEndFiles.map(() => 'named');

  const short = run();
  assert.deepEqual(short.titles, [...namedTitles, 'quick', 'slow']);
  const { length } = short.titles;
  assert.match(short.stdout, new RegExp(`^Runs ${length} of ${length + 1} test files: about \\d+ min on .* --rest`));
  assert.deepEqual(run('--all', '--rest').titles, ['dear']);
  assert.deepEqual(run('--all').titles, ['dear', ...short.titles]);
  assert.deepEqual(run('dear').titles, ['dear']);
  assert.deepEqual(run('--long').titles, ['long form']);
  assert.deepEqual(run('quick').titles, ['quick']);
  run('--record', 'dear');
  assert.match(runner.read('tools/test/file-costs.json'), /"test\/crash\/dear\.test\.ts": \[[\d.]+, [\d.]+\]/);
});

test('unit files share processes, unless a file asks for its own or --isolate is given', (t) => {
  const printing = (name: string): string => `import test from 'node:test'; test('${name} ' + process.pid, () => {});`;
  // The runner starts at most two processes for each core.
  const names = Array.from({ length: 2 * availableParallelism() + 1 }, (_, index) => `shared${index}`);
  const runner = project(t, {
    ...Object.fromEntries(names.map((name) => [`test/unit/${name}.test.ts`, printing('shared')])),
    'test/unit/zone.test.ts': `// This file needs its own process, because it is an example.\n${printing('own')}`,
  });
  const pids = (stdout: string, name: string): Set<string> =>
    new Set([...stdout.matchAll(new RegExp(`^✔ ${name} (\\d+)`, 'gm'))].map(([, pid]) => pid!));
  const { stdout } = runner('unit');
  assert.ok(pids(stdout, 'shared').size < names.length, stdout);
  assert.equal(pids(stdout, 'own').difference(pids(stdout, 'shared')).size, 1, stdout);
  assert.equal(pids(runner('--isolate', 'shared').stdout, 'shared').size, names.length);
});

test('a test that passes only in the second run is called flaky, and fails the run', (t) => {
  const runner = project(t, {
    'test/unit/flaky.test.ts': `import { existsSync, writeFileSync } from 'node:fs';
      import test from 'node:test';
      test('races', () => {
        if (existsSync('ran')) return;
        writeFileSync('ran', '');
        throw new Error('lost the race');
      });`,
  });
  const { status, stdout } = runner();
  assert.match(stdout, /flaky, passed only when alone: test\/unit\/flaky\.test\.ts: races\n/);
  assert.match(stdout, /\nℹ fail 1\n(?:ℹ \w+ \d+\n){3}$/);
  assert.equal(status, 1);
});
