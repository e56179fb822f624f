/**
 * Runs the portable mode for macOS and Windows on Linux: no native code, one listening thread, no Linux-only features.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { TestConnection } from '../support/clients/test-connection.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { runCommand } from '../support/nodes/run-command.ts';

const env = { MILLRACE_PORTABLE: '1' };

/** A subset of the other tests, which must also pass in this mode. */
const share = [
  'clients/kafkajs.test.ts',
  'cluster/cluster.test.ts',
  'unit/engine/io/directory-lock.test.ts',
  'unit/engine/io/disk/disk-contract.test.ts',
  'unit/engine/io/disk/real-disk.test.ts',
].map((file) => resolve(import.meta.dirname, '..', file));

test('clients, clusters and disks work in the portable mode', async () => {
  // `node --test` ignores a path that matches nothing.
  for (const file of share) assert.ok(existsSync(file), file);
  // With this variable, the runner would treat itself as a child of another run, and run nothing.
  const runner = ['-u', 'NODE_TEST_CONTEXT', process.execPath, '--test', '--test-concurrency=2'];
  const run = await runCommand('env', [...runner, ...share], { env });
  assert.equal(run.code, 0, run.stdout);
  assert.match(run.stdout, /pass [1-9]\d/);
});

test('the accepting thread distributes connections evenly, even if they arrive one by one', async (t) => {
  const node = await startMillrace({ env }, t);
  const connections: TestConnection[] = [];
  for (let count = 0; count < 8; count++) {
    const connection = await TestConnection.connect(node.port);
    connections.push(connection);
    await connection.call(apiKey.Metadata, 12, { topics: null, allowAutoTopicCreation: false });
  }
  await node.stop();
  const [, spread] = /"connectionsByShard":\[([\d,]+)\]/.exec(node.output()) ?? [];
  assert.equal(spread, '4,4');
  for (const connection of connections) connection.close();
});
