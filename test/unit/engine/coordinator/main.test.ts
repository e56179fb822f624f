// This file needs its own process, because it mocks timers and the environment while modules are being loaded.
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type MainOptions, main } from '#engine/coordinator/main.ts';
import { configOf } from '#engine/coordinator/settings.ts';

test('a node rotates a full server.log', async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'main-'));
  const [path, fullBytes] = [join(folder.path, 'server.log'), 100 * 1024 * 1024];
  writeFileSync(path, '');
  truncateSync(path, fullBytes);
  t.mock.property(process, 'env', { MILLRACE_LOG_FILE: path, MILLRACE_LOG_LEVEL: 'silent' });
  t.mock.timers.enable({ apis: ['setInterval'] });
  const properties = new Map([
    ['process.roles', 'controller'],
    ['node.id', '1'],
    ['listeners', 'CONTROLLER://127.0.0.1:9093'],
    ['controller.listener.names', 'CONTROLLER'],
    ['controller.quorum.voters', '1@127.0.0.1:9093'],
    ['log.dirs', join(folder.path, 'data')],
  ]);
  // The start ends here, before the node opens any directory or port.
  const loadCodec = () => Promise.reject(new Error('far enough'));
  const options = { settings: { properties, config: configOf(properties) }, missingNatives: [], loadCodec };
  await assert.rejects(main(options as unknown as MainOptions), /far enough/);
  t.mock.timers.tick(60_000);
  assert.deepEqual([statSync(path).size, statSync(`${path}.1`).size], [0, fullBytes]);
});
