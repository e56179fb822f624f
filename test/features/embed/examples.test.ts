/** Runs the examples as a user would, with their own test runners and the packed Millrace package. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { before, test } from 'node:test';
import { lockedPackages } from '../../support/clients/npm-packages.ts';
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

let packages = '';
let millraceFolder = '';
before(async () => {
  packages = await lockedPackages(examples);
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
