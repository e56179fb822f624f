import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { run } from '#cli/millrace/main.ts';
import { millraceVersion } from '#engine/coordinator/version.ts';
import { sourceCommit } from '#engine/io/build-commit.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

const root = resolve(import.meta.dirname, '../../..');
const readText = (path: string): string => readFileSync(join(root, path), 'utf8');
const { version } = JSON.parse(readText('package.json')) as { version: string };

test('the package, its lock file, the examples, the command and the node agree on the version', async () => {
  const lock = JSON.parse(readText('package-lock.json'));
  assert.deepEqual([lock.version, lock.packages[''].version], [version, version]);
  // The node reports this version to clients, in the log and in `millrace_build_info`.
  assert.equal(millraceVersion(), version);
  assert.equal((await runOurs(run, ['--version'])).stdout, `${version}\n`);
  const examples = globSync('examples/*/package.json', { cwd: root });
  assert.ok(examples.length > 0);
  for (const path of examples) assert.equal(JSON.parse(readText(path)).devDependencies.millrace, `^${version}`, path);
});

test('the changelog starts with this version or with unreleased changes', () => {
  const [newest, ...older] = [...readText('CHANGELOG.md').matchAll(/^## (\S+)/gm)].map(([, heading]) => heading);
  if (newest === 'Unreleased') {
    assert.ok(older.includes(version), `${version} is not released yet: "## Unreleased" must become "## ${version}"`);
  } else assert.equal(newest, version);
});

test('--version prints the commit of the checkout on standard error', async () => {
  const head = execFileSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' });
  assert.equal((await runOurs(run, ['--version'])).stderr, `commit ${head.slice(0, 12)}\n`);
});

test('the commit is found with loose and packed refs, a detached HEAD and a worktree', (t) => {
  const cwd = tempDirFor(t);
  const git = (line: string) => execFileSync('git', line.split(' '), { cwd, encoding: 'utf8', stdio: 'pipe' });
  assert.equal(sourceCommit(cwd), null);
  git('init');
  assert.equal(sourceCommit(cwd), null);
  git('-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit --allow-empty -m first');
  const commit = git('rev-parse HEAD').slice(0, 12);
  for (const line of ['worktree add other', 'pack-refs --all', 'checkout --detach']) {
    git(line);
    assert.deepEqual([sourceCommit(cwd), sourceCommit(join(cwd, 'other'))], [commit, commit], line);
  }
});
