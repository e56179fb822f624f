/** Tests `millrace start --port 0 --json`, which test suites in other languages use to start a node. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import type { StartLine } from '#engine/coordinator/start-line.ts';
import { metadata } from '../support/clients/calls.ts';
import { killOnExit } from '../support/nodes/run-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const launcher = resolve(import.meta.dirname, '../../bin/millrace.js');

function start(...words: string[]): ChildProcess {
  const child = spawn(process.execPath, [launcher, ...words], { stdio: ['ignore', 'pipe', 'pipe'] });
  killOnExit(child);
  return child;
}

test("one line on standard output has the node's address, and logs go to standard error", async (t) => {
  const directory = join(tempDirFor(t), 'data');
  const child = start('start', '--port', '0', '--json', '--override', `log.dirs=${directory}`);
  t.after(() => child.kill('SIGKILL'));
  const printed: string[] = [];
  const logged: string[] = [];
  const output = createInterface({ input: child.stdout! }).on('line', (line) => printed.push(line));
  createInterface({ input: child.stderr! }).on('line', (line) => logged.push(line));
  await Promise.race([once(output, 'line'), once(child, 'exit')]);
  assert.equal(printed.length, 1, logged.join('\n'));
  const line = JSON.parse(printed[0]!) as StartLine;
  assert.deepEqual(Object.keys(line), ['bootstrap', 'port', 'pid', 'nodeId', 'clusterId', 'http', 'dataDirectory']);
  assert.equal(line.bootstrap, `127.0.0.1:${line.port}`);
  assert.deepEqual([line.pid, line.nodeId, line.dataDirectory], [child.pid, 1, directory]);
  const { clusterId, brokers } = await metadata(line.port);
  assert.equal(clusterId, line.clusterId);
  assert.deepEqual(
    brokers.map(({ port }) => port),
    [line.port],
  );
  assert.equal((await fetch(`${line.http}/healthz`)).status, 200);
  // An invalid frame length makes the shard log why it closes the connection.
  connect(line.port, '127.0.0.1')
    .on('error', () => {})
    .end(Buffer.alloc(4, 0xff));
  await until(() => logged.some((each) => each.includes('"thread":"shard-0"')), 'a shard logs to standard error');
  child.kill('SIGTERM');
  const [code] = await once(child, 'close');
  assert.equal(code, 0);
  assert.equal(printed.length, 1);
});

test('a first argument that matches a command is treated as that command', async () => {
  const child = start('cluster', '--help');
  const text = await child.stdout!.toArray();
  assert.match(Buffer.concat(text).toString(), /--controllers <count>/);
});
