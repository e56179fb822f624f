/** Runs the manual's examples for the schema registry and the REST proxy against a new broker. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startBroker } from '#features/embed/index.ts';
import { findProgram } from '../../support/nodes/find-program.ts';
import { freePort } from '../../support/nodes/free-port.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { untilResponds } from '../../support/nodes/until.ts';

const root = join(import.meta.dirname, '../../..');

test('the curl examples work', async (t) => {
  if (findProgram('curl') === null) return void skipForWant(t, 'curl');
  const page = ['docs/features/schema-registry.md', 'docs/features/rest-proxy.md']
    .map((path) => readFileSync(join(root, path), 'utf8'))
    .join('');
  const blocks = [...page.matchAll(/```sh\n(.*?)```/gs)].map(([, block]) => block!);
  const commands = blocks.flatMap((block) => block.replaceAll('\\\n', ' ').trim().split('\n'));
  assert.ok(commands.length >= 4);
  const port = await freePort();
  const address = `127.0.0.1:${port}`;
  await using broker = await startBroker({
    properties: { 'millrace.http.listeners': `http://${address}` },
  });
  await untilResponds(`http://${address}`);
  for (const command of commands) {
    // Streams end when their reader closes them.
    const run = command
      .replace('localhost:8081', address)
      .replace('curl -N', 'curl -N --max-time 3')
      .replace('npx millrace', `'${process.execPath}' bin/millrace.js --server ${broker.address}`);
    const { stdout } = await runCommand('sh', ['-c', run.replace('curl ', 'curl -sS ')], { cwd: root });
    assert.match(stdout, command.startsWith('curl') ? /[[{]/ : /orders/, command);
    assert.doesNotMatch(stdout, /"error_code":\d/, command);
  }
});
