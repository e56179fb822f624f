import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { type AclOperation, aclOperation } from '#engine/security/acl-codes.ts';
import { registryRoutes } from '#features/gateway/registry/routes.ts';
import { topicOfSubject } from '#features/gateway/registry/subject-access.ts';
import { TopicAccess } from '#features/gateway/registry/topic-access.ts';
import { Payloads } from '#features/gateway/shared/payloads.ts';
import { registryOverHttp } from './memory-registry.ts';

type Grants = Readonly<Record<string, readonly AclOperation[]>>;

const all = ['Read', 'Write', 'Delete', 'AlterConfigs'] as const;
const denied = 40301;
const record = (name: string, type = 'long') => JSON.stringify({ type: 'record', name, fields: [{ name: 'a', type }] });
const referring = (name: string, type: string, subject: string, version = 1) => ({
  schema: record(name, type),
  references: [{ name: type, subject, version }],
});

/** The caller is an administrator at first, and the subject `salaries-value` has the schema with ID 1. */
async function setUp() {
  let caller: Client;
  const requested: string[] = [];
  const actWith = (grants: Grants): void => {
    const describe = ({ name }: { name: string }) => {
      requested.push(name);
      const bits = (grants[name] ?? []).reduce((sum, each) => sum | (1 << aclOperation[each]), 0);
      return { name, errorCode: 0, topicAuthorizedOperations: bits };
    };
    const call = async (_: number, { topics }: { topics: { name: string }[] }) => ({ topics: topics.map(describe) });
    caller = { call } as unknown as Client;
  };
  const http = registryOverHttp(new TopicAccess('_schemas').subjectAcls(async () => caller));
  actWith({ _schemas: all });
  const register = (subject: string, body: object) => http.codeOf('POST', `/subjects/${subject}/versions`, body);
  const { guid } = (await http.ask('POST', '/subjects/salaries-value/versions', { schema: record('Secret') })) as {
    guid: string;
  };
  return { ...http, actWith, register, guid, requested };
}

test('each subject has the ACLs of one topic', () => {
  const expected = {
    'orders-eu-value': 'orders-eu',
    ':.west:orders-key': 'orders',
    'orders-com.example.Order': 'orders',
    'orders-archive': 'orders-archive',
    'com.example.Order': 'com.example.Order',
    'orders-types.proto': 'orders-types.proto',
    'example/money.proto': 'example.money.proto',
    '-value': '-value',
    ':.west:': null,
    ':.::.west:orders-key': null,
    ['x'.repeat(250)]: null,
  };
  for (const [subject, topic] of Object.entries(expected)) assert.equal(topicOfSubject(subject), topic, subject);
});

test("no route shows or changes another topic's subject, also through an alias", async () => {
  const { registry, ask, codeOf, actWith, guid } = await setUp();
  await ask('PUT', '/config/salaries-value', { compatibilityGroup: 'Secret' });
  actWith({ orders: all });
  assert.equal(await codeOf('PUT', '/config/orders-value', { alias: 'salaries-value' }), undefined);
  const open = new Set<string>();
  for (const subject of ['salaries-value', 'orders-value']) {
    const parts: Record<string, string> = { subject, guid, context: ':.:' };
    for (const { method, path, body } of registryRoutes(async () => registry)) {
      // The settings of the alias itself are the caller's.
      if (subject === 'orders-value' && /\/(config|mode)\/:subject/.test(path)) continue;
      const url =
        path.replaceAll(/:(\w+)/g, (_, name) => parts[name] ?? '1') +
        (path.endsWith('/schemas') ? '?aliases=true' : '');
      const response = await ask(method, url, body && { schema: '"int"', mode: 'READONLY', compatibility: 'NONE' });
      if ((response as { error_code?: number }).error_code === denied) continue;
      assert.doesNotMatch(JSON.stringify(response), /Secret|salaries|error_code/, url);
      open.add(`${method} ${path.replace('/contexts/:context', '').replace(/(?<=associations).*/, '')}`);
    }
  }
  const lists = ['associations', 'config', 'contexts', 'mode', 'schemas', 'schemas/types', 'subjects'];
  assert.deepEqual(
    [...open].sort(),
    lists.map((path) => `GET /${path}`),
  );
  const payloads = new Payloads(async () => registry);
  for (const choice of [{}, { id: 1 }, { schema: '"int"' }])
    await assert.rejects(payloads.choose({ subject: 'orders-value', ...choice }), { code: denied });
  const value = Uint8Array.of(0, 0, 0, 0, 1, 2);
  await assert.rejects(payloads.decode({ key: null, value, headers: [] }, 'value'), { code: denied });
});

test('each change needs its own operation', async () => {
  const { registry, codeOf, actWith } = await setUp();
  const schema = { schema: '"int"' };
  const changes: [Grants, ...Parameters<typeof codeOf>][] = [
    [{ orders: ['Write'] }, 'POST', '/subjects/orders-value/versions', schema],
    [{ orders: ['AlterConfigs'] }, 'POST', '/subjects/orders-value/versions?force=true', { schema: '"string"' }],
    [{ orders: ['AlterConfigs'] }, 'PUT', '/config/orders-value', { compatibility: 'NONE' }],
    [{ orders: ['Delete'] }, 'DELETE', '/subjects/orders-value/versions/1'],
    [{ orders: ['Delete'] }, 'DELETE', '/subjects/orders-value'],
    [{ _schemas: ['AlterConfigs'] }, 'PUT', '/mode/orders-key', { mode: 'IMPORT' }],
    [{ _schemas: ['AlterConfigs'] }, 'POST', '/subjects/orders-key/versions', { schema: '"bytes"', id: 77 }],
    [{ _schemas: ['AlterConfigs'] }, 'PUT', '/config/:.west:', { compatibility: 'NONE' }],
  ];
  for (const [needed, ...request] of changes) {
    actWith({ orders: all.filter((each) => !needed.orders?.includes(each)) });
    assert.equal(await codeOf(...request), denied, request[1]);
    actWith({ ...needed, orders: ['Write', ...(needed.orders ?? [])] });
    assert.equal(await codeOf(...request), undefined, request[1]);
  }
  actWith({ salaries: ['Write'] });
  assert.equal(await codeOf('PUT', '/config/salaries-value', { compatibility: 'BACKWARD' }), undefined);
  assert.equal(await codeOf('PUT', '/config/salaries-value', { compatibility: 'BACKWARD', alias: 'x' }), denied);
  assert.equal(registry.state.config('salaries-value'), undefined);
});

test('a reader gets the versions that its schemas reference, and nobody can reference what it may not read', async () => {
  const { codeOf, actWith, register } = await setUp();
  await register('Cent', { schema: record('Cent', 'int') });
  await register('Cent', { schema: record('Cent') });
  await register('Money', referring('Money', 'Cent', 'Cent'));
  await register('orders-value', referring('Order', 'Money', 'Money'));
  actWith({ orders: ['Write'] });
  assert.equal(await codeOf('GET', '/subjects/Cent/versions/1'), undefined);
  for (const version of [2, 3, 'latest'])
    assert.equal(await codeOf('GET', `/subjects/Cent/versions/${version}`), denied);
  assert.equal(await register('orders-key', referring('Key', 'Money', 'Money', -1)), denied);
  assert.equal(await register('orders-key', referring('Key', 'Money', 'Money')), undefined);
  for (const path of [
    '/subjects/orders-key',
    '/subjects/orders-key/versions',
    '/compatibility/subjects/orders-key/versions',
  ])
    assert.equal(await codeOf('POST', path, referring('Key', 'Secret', 'salaries-value')), denied, path);
});

test('a deleted reference does not reveal the same version in another context', async () => {
  const { codeOf, actWith, register } = await setUp();
  await register('Cent', { schema: record('Cent') });
  await register(':.other:Cent', { schema: record('Secret') });
  await register('orders-value', referring('Order', 'Cent', 'Cent'));
  assert.equal(await codeOf('DELETE', '/subjects/orders-value'), undefined);
  assert.equal(await codeOf('DELETE', '/subjects/Cent'), undefined);
  actWith({ orders: ['Read'] });
  assert.equal(await codeOf('GET', '/subjects/Cent/versions/1'), denied);
});

test('a shared ID names only readable subjects, and costs no request once it is known', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const { ask, actWith, register, requested } = await setUp();
  await register('orders-value', { schema: record('Secret') });
  actWith({ orders: ['Read'] });
  assert.deepEqual(await ask('GET', '/schemas/ids/1/subjects'), ['orders-value']);
  requested.length = 0;
  assert.partialDeepStrictEqual(await ask('GET', '/schemas/ids/1?subject=other'), { subject: 'orders-value' });
  assert.deepEqual(requested, []);
  nowMs = 10_001;
  await ask('GET', '/subjects/orders-value/versions');
  assert.deepEqual(requested, ['orders']);
});
