/** Runs the examples as a user would, with their own test runners and the packed Millrace package. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { before, test } from 'node:test';
import { installPackage, packedPackage } from '../../support/nodes/packed-package.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

const root = resolve(import.meta.dirname, '../../..');
const examples = join(root, 'examples');
/** Each runner's expected summary, and the flags that extend its timeout for a busy machine. */
const runners = [
  { name: 'node-test', result: /pass 1\n/, flags: [] },
  { name: 'faults', result: /pass 10\n/, flags: [] },
  { name: 'vitest', result: /Tests +3 passed/, flags: ['--testTimeout=600000', '--hookTimeout=600000'] },
  { name: 'jest', result: /Tests: +2 passed/, flags: ['--testTimeout=600000'] },
];

type Manifest = Readonly<Record<'dependencies' | 'devDependencies', Readonly<Record<string, string>> | undefined>>;
const manifestOf = (folder: string) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;

/** The packages of all examples, installed once for each lock file. */
async function installPackages(): Promise<string> {
  const lock = readFileSync(join(examples, 'package-lock.json'));
  const installed = join(root, '.cache', `examples-${createHash('sha1').update(lock).digest('hex').slice(0, 12)}`);
  if (existsSync(installed)) return installed;
  const partial = `${installed}.${process.pid}`;
  mkdirSync(partial, { recursive: true });
  for (const file of ['package.json', 'package-lock.json']) cpSync(join(examples, file), join(partial, file));
  const args = ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline'];
  const { code, stdout, stderr } = await runCommand('npm', args, { cwd: partial });
  assert.equal(code, 0, stdout + stderr);
  renameSync(partial, installed);
  return installed;
}

let packages = '';
let millraceFolder = '';
before(async () => {
  packages = await installPackages();
  const { directory } = installPackage(packedPackage(), process.execPath);
  millraceFolder = join(directory, 'node_modules/millrace');
});

for (const { name, result, flags } of runners) {
  test(`the example ${name} passes`, async (t) => {
    const source = join(examples, name);
    const { dependencies, devDependencies } = manifestOf(source);
    const { millrace, ...others } = { ...dependencies, ...devDependencies };
    const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
    assert.equal(millrace, `^${version}`);
    const shared = manifestOf(examples).devDependencies!;
    for (const [dependency, wanted] of Object.entries(others)) assert.equal(shared[dependency], wanted, dependency);
    const folder = join(tempDirFor(t), name);
    cpSync(source, folder, { recursive: true });
    mkdirSync(join(folder, 'node_modules'));
    for (const dependency of Object.keys(others)) {
      const link = join(folder, 'node_modules', dependency);
      mkdirSync(join(link, '..'), { recursive: true });
      symlinkSync(join(packages, 'node_modules', dependency), link);
    }
    symlinkSync(millraceFolder, join(folder, 'node_modules/millrace'));
    symlinkSync(join(packages, 'node_modules/.bin'), join(folder, 'node_modules/.bin'));
    // Otherwise node:test would treat the child as part of this run.
    const command = ['-u', 'NODE_TEST_CONTEXT', 'npm', 'test', '--', ...flags];
    const { code, stdout, stderr } = await runCommand('env', command, { cwd: folder, env: { NO_COLOR: '1' } });
    assert.equal(code, 0, stdout + stderr);
    assert.match(stdout + stderr, result);
  });
}
