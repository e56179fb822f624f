import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Registry } from '#features/declare/registry.ts';

test("the cluster's password goes only to a registry that asks for a Kafka user", async (t) => {
  let realm = 'SchemaRegistry';
  t.mock.method(globalThis, 'fetch', async (_url: string, { headers }: { headers: object }) =>
    'authorization' in headers
      ? Response.json([])
      : Response.json({}, { status: 401, headers: { 'www-authenticate': `Basic realm="${realm}"` } }),
  );
  const list = () => new Registry('https://localhost:8081', 'admin:secret').call('GET', '/subjects');
  await assert.rejects(list(), /status 401/);
  realm = 'Kafka';
  assert.deepEqual(await list(), []);
});
