import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { readSource, repositoryRoot } from '#tools/source-files.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const passing = (title: string): string => `import test from 'node:test';\ntest('${title}', () => {});\n`;

/** Copies the runner into a project with these files. Returns a function that runs it. */
function project(t: TestContext, files: Readonly<Record<string, string>>) {
  const root = tempDirFor(t, 'millrace-runner-');
  for (const path of ['tools/test', 'tools/source-files.ts']) {
    cpSync(join(repositoryRoot, path), join(root, path), { recursive: true });
  }
  for (const [path, text] of Object.entries({ 'package.json': '{ "type": "module" }', ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  const { NODE_TEST_CONTEXT: _, MILLRACE_LONG_TESTS: _long, ...env } = process.env;
  return (...parameters: string[]) =>
    spawnSync(process.execPath, [join(root, 'tools/test/main.ts'), ...parameters], { env, encoding: 'utf8' });
}

test('npm test reports what it runs and skips, and --rest runs exactly the skipped files', (t) => {
  const runner = project(t, {
    'test/support/nodes/skip.ts': 'export {};\n',
    'test/support/nodes/run-length.ts': readSource('test/support/nodes/run-length.ts'),
    'test/unit/quick.test.ts': passing('quick'),
    'test/clients/java.test.ts': `import '../support/nodes/skip.ts';\n${passing('with Java')}`,
    'test/crash/dear.test.ts': `import test from 'node:test';
      import { byLength } from '../support/nodes/run-length.ts';
      test(byLength('dear', 'long form'), () => {});`,
    'tools/test/file-costs.json': '{ "test/crash/dear.test.ts": [1200, 1200] }',
  });
  const run = (...parameters: string[]): { readonly titles: readonly string[]; readonly stdout: string } => {
    const { status, stdout, stderr } = runner(...parameters);
    assert.equal(status, 0, stdout + stderr);
    const titles = [...stdout.matchAll(/^✔ (.*) \(/gm)].map(([, title]) => title!).sort();
    assert.match(stdout, new RegExp(`\\nℹ tests ${titles.length}\\n(?:ℹ \\w+ \\d+\\n){6}$`));
    return { titles, stdout };
  };

  const short = run();
  assert.deepEqual(short.titles, ['quick']);
  assert.match(short.stdout, /^Runs 1 of 3 test files, .*: about 1 min on \d+ processors?\.\n/);
  assert.match(
    short.stdout,
    /Left to `npm run test:all`: .* \(1\), and long ones \(1\):\n {2}test\/crash\/dear\.test\.ts\n/,
  );
  assert.deepEqual(run('--all', '--rest').titles, ['dear', 'with Java']);
  assert.deepEqual(run('--all').titles, ['dear', 'quick', 'with Java']);
  assert.deepEqual(run('dear').titles, ['dear'], 'a filter takes long files, too');
  assert.deepEqual(run('--long').titles, ['long form']);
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
