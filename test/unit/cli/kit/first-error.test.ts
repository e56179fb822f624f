import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { runCommand } from '#cli/kit/run-command.ts';
import { CommandError } from '#features/common/command-error.ts';

test('a command whose cleanup fails too reports the first error', async () => {
  const streams = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() };
  const command = async (): Promise<number> => {
    await using _reader = { [Symbol.asyncDispose]: () => Promise.reject(new Error('cannot commit')) };
    throw new CommandError('cannot fetch');
  };
  assert.equal(await runCommand(command, [], streams), 1);
  assert.equal(String(streams.stderr.read()), 'cannot fetch\n');
});
