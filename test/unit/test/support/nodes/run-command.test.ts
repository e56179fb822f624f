import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommand } from '../../../../support/nodes/run-command.ts';

test('a command that times out is rejected, even if its child process keeps the output pipes open', async () => {
  await assert.rejects(runCommand('sh', ['-c', 'sleep 1000 & wait'], { timeoutMs: 200 }), /killed after 200 ms/);
});

test('a command that times out is killed and reported', async () => {
  await assert.rejects(runCommand('sleep', ['30'], { timeoutMs: 50 }), /killed after 50 ms/);
});
