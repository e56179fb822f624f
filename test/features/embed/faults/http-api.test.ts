/** `millrace start --faults`, as a program in another language uses it. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { runCommand } from '../../../support/nodes/run-command.ts';

const millrace = join(import.meta.dirname, '../../../../bin/millrace.js');

test('fault rules, actions and the clock are served on loopback, and bad requests get a clear error', async (t) => {
  const args = [millrace, 'start', '--faults', '--nodes', '2', '--port', '0', '--json'];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'ignore'] });
  t.after(() => child.kill('SIGKILL'));
  const [line] = await once(createInterface(child.stdout), 'line');
  const { bootstrap, faults } = JSON.parse(line) as Record<string, string>;
  assert.match(faults!, /^http:\/\/127\.0\.0\.1:\d+$/);
  const call = async (method: string, path: string, body?: unknown, headers = {}) => {
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    const response = await fetch(faults + path, { method, headers, ...(text && { body: text }) });
    return [response.status, await response.json()] as [number, Record<string, unknown>];
  };
  await using client = await connect({ bootstrap: bootstrap! });
  const rule = { api: 'CreateTopics', topic: 'orders', times: 1, effect: { error: 'POLICY_VIOLATION' } };
  assert.deepEqual(await call('POST', '/faults', rule), [201, { id: 1, count: 0 }]);
  const triggered = call('GET', '/faults/1/triggered');
  await assert.rejects(client.admin.createTopic({ name: 'orders' }), /injected by a fault rule/);
  assert.deepEqual(await triggered, [200, { id: 1, count: 1 }]);
  assert.deepEqual(await call('DELETE', '/faults/1'), [200, { id: 1, count: 1 }]);
  await client.admin.createTopic({ name: 'orders' });
  assert.deepEqual(await call('POST', '/move-leader', { topic: 'orders', partition: 0, to: 2 }), [200, { leader: 2 }]);
  assert.deepEqual(await call('POST', '/move-coordinator', { group: 'g', to: 1 }), [200, { coordinator: 1 }]);
  const [, { now }] = await call('POST', '/clock/advance', { ms: 86_400_000 });
  assert.equal(Math.round(((now as number) - Date.now()) / 86_400_000), 1);
  assert.deepEqual(
    [await call('POST', '/isolate', { nodeId: 2 }), await call('POST', '/heal')],
    [
      [200, {}],
      [200, {}],
    ],
  );

  const refused: [Promise<[number, Record<string, unknown>]>, number, RegExp][] = [
    [call('POST', '/faults', { ...rule, tims: 1 }), 400, /^tims: /],
    [call('POST', '/faults', '{'), 400, /not JSON/],
    [call('POST', '/faults', ' '.repeat(70_000)), 413, /larger than/],
    [call('POST', '/faults', rule, { origin: 'https://example.com' }), 403, /web pages/],
    [call('POST', '/expel', { group: 'none' }), 400, /^group: /],
    [call('POST', '/rebalance', {}), 400, /^group: /],
    [call('POST', '/fence-producer', { transactionalId: 'none' }), 400, /^transactionalId: /],
    [call('GET', '/faults/9'), 404, /no fault 9/],
    [call('GET', '/metrics'), 404, /no GET/],
  ];
  for (const [response, status, error] of refused) {
    assert.equal((await response)[0], status);
    assert.match(String((await response)[1].error), error);
  }
  child.kill('SIGTERM');
  assert.deepEqual(await once(child, 'exit'), [0, null]);
});

test('--faults refuses a properties file, so that it cannot be added to a production node', async () => {
  const { code, stderr } = await runCommand(process.execPath, [millrace, 'server.properties', '--faults']);
  assert.notEqual(code, 0);
  assert.match(stderr, /--faults takes no properties file/);
});
