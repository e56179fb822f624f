// This file needs its own process, because it mocks timers and the environment while modules are being loaded.
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type MainOptions, main } from '#engine/coordinator/main.ts';
import { Node } from '#engine/coordinator/node.ts';
import { configOf } from '#engine/coordinator/settings.ts';

function settingsIn(folder: string, more: Record<string, string> = {}) {
  const properties = new Map([
    ['process.roles', 'controller'],
    ['node.id', '1'],
    ['listeners', 'CONTROLLER://127.0.0.1:9093'],
    ['controller.listener.names', 'CONTROLLER'],
    ['controller.quorum.voters', '1@127.0.0.1:9093'],
    ['log.dirs', join(folder, 'data')],
    ...Object.entries(more),
  ]);
  return { properties, config: configOf(properties) };
}

test('a node rotates a full server.log', async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'main-'));
  const [path, fullBytes] = [join(folder.path, 'server.log'), 100 * 1024 * 1024];
  writeFileSync(path, '');
  truncateSync(path, fullBytes);
  t.mock.property(process, 'env', { MILLRACE_LOG_FILE: path, MILLRACE_LOG_LEVEL: 'silent' });
  t.mock.timers.enable({ apis: ['setInterval'] });
  // The start ends here, before the node opens any directory or port.
  const loadCodec = () => Promise.reject(new Error('far enough'));
  const options = { settings: settingsIn(folder.path), missingNatives: [], loadCodec };
  await assert.rejects(main(options as unknown as MainOptions), /far enough/);
  t.mock.timers.tick(60_000);
  assert.deepEqual([statSync(path).size, statSync(`${path}.1`).size], [0, fullBytes]);
});

/** Runs `main` with a node that opens nothing. `signal` returns what has happened to the node and its process so far. */
async function running(t: TestContext, timeoutMs: number, stopped = (): Promise<void> => Promise.resolve()) {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'main-'));
  const events: string[] = [];
  const wait = Promise.withResolvers<void>();
  const noting =
    <T>(event: string, run: () => T) =>
    (): T => {
      events.push(event);
      return run();
    };
  t.mock.property(process, 'env', { MILLRACE_LOG_LEVEL: 'silent' });
  t.mock.timers.enable({ apis: ['setInterval'] });
  t.mock.method(process, 'exit', (status: number) => void events.push(`exit ${status}`));
  t.mock.getter(Node.prototype, 'facts', () => ({ clusterId: 'test', shards: 0, directories: [] }));
  t.mock.method(Node.prototype, 'start', async () => {});
  t.mock.method(
    Node.prototype,
    'untilSafeToStop',
    noting('wait', () => wait.promise),
  );
  t.mock.method(Node.prototype, 'skipWait', noting('skip', wait.resolve));
  t.mock.method(Node.prototype, 'stop', noting('stop', stopped));
  const handOver = t.mock.fn((_stop: (signal: NodeJS.Signals) => void) => {});
  const settings = settingsIn(folder.path, { 'millrace.safe.shutdown.timeout.ms': String(timeoutMs) });
  await main({ settings, signals: { handOver }, missingNatives: [], loadCodec: async () => ({}) } as never);
  return async (): Promise<string> => {
    handOver.mock.calls[0].arguments[0]('SIGTERM');
    await nextTurn();
    return events.join(', ');
  };
}

test('after the first signal a node waits until it is safe to stop, and the second signal ends that wait', async (t) => {
  const signal = await running(t, 60_000);
  assert.equal(await signal(), 'wait');
  assert.equal(await signal(), 'wait, skip, stop, exit 0');
});

test('without a safe shutdown, a node stops at the first signal, and only once', async (t) => {
  const signal = await running(t, 0);
  assert.equal(await signal(), 'stop, exit 0');
  assert.equal(await signal(), 'stop, exit 0, skip');
});

test('a shutdown that was not clean ends the process with a failure', async (t) => {
  const signal = await running(t, 0, () => Promise.reject(new Error('a log could not be closed')));
  assert.match(await signal(), /^stop, exit [1-9]\d*$/);
});
