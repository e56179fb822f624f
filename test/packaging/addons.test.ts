import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repositoryRoot } from '#tools/source-files.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { hasKdc } from '../support/nodes/kdc.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { skipForWant } from '../support/nodes/skip.ts';

async function outputOf(...parameters: string[]): Promise<string> {
  const options = { cwd: repositoryRoot, timeoutMs: 1_500_000 };
  const { code, stdout, stderr } = await runCommand(process.execPath, parameters, options);
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

test('every prebuilt addon equals a fresh build of its source', async (t) => {
  if (findProgram('python3') === null) return void skipForWant(t, 'Python');
  assert.match(await outputOf('native-bindings/build.ts', '--verify'), /^([1-9]\d*) of \1 prebuilt binaries equal/m);
});

test("the addons' tests pass under AddressSanitizer and UndefinedBehaviorSanitizer", async (t) => {
  if (findProgram('gcc') === null || !hasKdc()) return void skipForWant(t, 'gcc or MIT Kerberos');
  assert.match(await outputOf('tools/sanitizers/main.ts'), /^[1-9]\d* tests passed with \d+ instrumented addons/m);
});
