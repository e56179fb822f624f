/** Deleted records never reappear. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { NodeClient } from '../support/clients/calls.ts';
import { startMillrace } from '../support/nodes/millrace.ts';

test('records stay deleted after kill -9 once DeleteRecords has responded', async (t) => {
  const node = await startMillrace({}, t);
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('t', 2);
  for (const partition of [0, 1]) assert.equal((await client.produce('t', partition, { count: 10 })).errorCode, 0);
  assert.deepEqual(await client.deleteRecords('t', 0, 7), { code: 0, low: 7 });
  assert.deepEqual(await client.deleteRecords('t', 1, -1), { code: 0, low: 10 });
  await node.kill();
  await node.restart();
  const again = await NodeClient.connect(node.port, t);
  assert.equal(await again.offset('t', 0, -2), 7);
  assert.equal(await again.offset('t', 1, -2), 10);
  assert.equal((await again.produce('t', 1)).errorCode, 0);
  assert.equal(await again.offset('t', 1, -1), 11);
});

test('DeleteRecords works unless the topic is compact-only, even if the topic otherwise retains everything', async (t) => {
  const node = await startMillrace({}, t);
  const client = await NodeClient.connect(node.port, t);
  const codes = [];
  for (const [index, policy] of ['delete', 'compact,delete', '', 'compact'].entries()) {
    await client.createTopic(`t${index}`, 1, { configs: { 'cleanup.policy': policy } });
    codes.push((await client.deleteRecords(`t${index}`, 0, -1)).code);
  }
  assert.deepEqual(codes, [0, 0, 0, errorCode.POLICY_VIOLATION]);
});
