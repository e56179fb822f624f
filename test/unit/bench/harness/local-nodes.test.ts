/** Starts shell scripts in place of brokers. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { LocalNodes, startScriptOf } from '#bench/harness/cluster/local-nodes.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const timeoutMs = 300_000;

/** One node that has not been started yet. It runs the script, and then waits. */
async function nodeWith(t: TestContext, script: string): Promise<LocalNodes> {
  const home = tempDirFor(t);
  mkdirSync(join(home, 'bin'));
  writeFileSync(startScriptOf(home), `#!/bin/sh\n${script}\nexec sleep 600\n`, { mode: 0o755 });
  const nodes = await LocalNodes.start({ count: 1, later: [1], parent: home, properties: {}, home, timeoutMs });
  t.mock.timers.enable({ apis: ['setTimeout'] });
  return nodes;
}

test('a node that never serves clients fails its start', async (t) => {
  await using nodes = await nodeWith(t, '');
  const starting = nodes.start([1]);
  t.mock.timers.tick(timeoutMs);
  await assert.rejects(starting, /node 1 did not start within 300000 ms/);
});

test('a node that ignores SIGTERM fails its stop, and is killed', async (t) => {
  await using nodes = await nodeWith(t, "trap '' TERM; echo Kafka Server started");
  await nodes.start([1]);
  const stopping = nodes.stop([1], 'SIGTERM');
  t.mock.timers.tick(timeoutMs);
  await assert.rejects(stopping, /node 1 did not stop within 300000 ms/);
  await nodes.stop([1], 'SIGTERM');
});

test("the user's log level does not hide that a node serves clients", async (t) => {
  t.mock.property(process, 'env', { ...process.env, MILLRACE_LOG_LEVEL: 'warn' });
  await using nodes = await nodeWith(t, '[ "$MILLRACE_LOG_LEVEL" = info ] || exit 1; echo Kafka Server started');
  await assert.doesNotReject(nodes.start([1]));
});
