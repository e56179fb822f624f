import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import * as v from 'valibot';
import { RegistryState } from '#features/common/schemas/state.ts';
import type { Config, SchemaVersion } from '#features/common/schemas/types.ts';
import { Findings } from '#features/mirror/sync/findings.ts';
import { RegistryClient } from '#features/mirror/sync/registry-client.ts';
import { planSchemas } from '#features/mirror/sync/schema-plan.ts';
import { portableProperties, registryUserKey } from '#features/mirror/sync/source-connection.ts';
import { SourceSchemas } from '#features/mirror/sync/source-schemas.ts';
import { TestCertificates } from '../../../../support/nodes/test-certificates.ts';

function schema(subject: string, version: number, id: number, more: Partial<SchemaVersion> = {}): SchemaVersion {
  return { subject, version, id, schemaType: 'AVRO', schema: `"type ${id}"`, references: [], deleted: false, ...more };
}

function stateWith(...versions: SchemaVersion[]): RegistryState {
  const state = new RegistryState();
  for (const value of versions) state.apply({ kind: 'schema', subject: value.subject, version: value.version, value });
  return state;
}

async function serve(t: TestContext, listener: RequestListener, tls?: { key: string; cert: string }): Promise<string> {
  const server = (tls ? createSecureServer(tls, listener) : createServer(listener)).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http${tls ? 's' : ''}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('the plan copies versions, soft deletions, contexts and settings once, and deletes no schema', () => {
  const state = stateWith(schema('a', 1, 1), schema('gone', 1, 9));
  state.apply({ kind: 'config', subject: 'a', value: { compatibilityLevel: 'NONE' } });
  const configs = new Map<string, Config | null>([
    ['', { compatibilityLevel: 'BACKWARD' }],
    ['a', null],
    ['b', { compatibilityLevel: 'FULL' }],
  ]);
  const versions = [
    schema('b', 3, 7),
    schema('a', 1, 1, { deleted: true }),
    schema(':.eu:a', 1, 1, { schema: '"int"' }),
  ];
  const { records, conflicts } = planSchemas(state, { versions, configs });
  assert.equal(records.map(({ kind }) => kind).join(), 'idRange,context,schema,schema,schema,config,config');
  assert.equal(conflicts.size, 0);
  for (const record of records) state.apply(record);
  assert.deepEqual(state.subjects, [':.eu:a', 'a', 'b', 'gone']);
  assert.deepEqual(
    [state.version('a', 1)?.deleted, state.version('b', 3)?.id, state.config('a')],
    [true, 7, undefined],
  );
  assert.deepEqual(planSchemas(state, { versions, configs }).records, []);
});

test('a conflicting ID or version is not overwritten, and schemas that refer to it are not copied', () => {
  const state = stateWith(schema('mine', 1, 1, { schema: '"string"' }), schema('shared', 1, 50));
  const using = (subject: string) => ({ references: [{ name: 'n', subject, version: 1 }] });
  const versions = [
    schema('far', 1, 4, using('near')),
    schema('near', 1, 3, using('shared')),
    schema('shared', 1, 2),
    schema('theirs', 1, 1),
    schema('fine', 1, 5),
  ];
  const configs = new Map<string, Config>([['shared', { compatibilityLevel: 'NONE' }]]);
  const { records, conflicts } = planSchemas(state, { versions, configs });
  assert.deepEqual(records, [
    { kind: 'idRange', start: 10_000_000 },
    { kind: 'schema', subject: 'fine', version: 1, value: versions[4] },
  ]);
  assert.deepEqual(
    [...conflicts].map(([{ subject }, reason]) => `${subject}: ${reason}`),
    [
      'shared: it has the ID 50 here, and 2 at the source',
      'theirs: its ID 1 belongs to another schema here, in subject mine',
      'near: it refers to version 1 of subject shared',
      'far: it refers to version 1 of subject near',
    ],
  );
});

test('known versions are not read again, unless the subject was deleted and registered anew', async (t) => {
  const path = '/api/subjects/a%2Fb/versions';
  const fields = (version: number, id: number) => ({ subject: 'a/b', version, id, schema: `"type ${id}"` });
  const responses: Record<string, unknown> = {
    '/api/subjects?deleted=true': ['a/b'],
    [`${path}?deleted=true`]: [1, 2, 3],
    [path]: [2, 3],
    [`${path}/1?deleted=true`]: fields(1, 11),
    [`${path}/2?deleted=true`]: fields(2, 12),
    [`${path}/3?deleted=true`]: { ...fields(3, 13), schemaType: 'XML' },
  };
  const requested: string[] = [];
  const url = await serve(t, ({ url = '' }, response) => {
    requested.push(url);
    response.writeHead(url in responses ? 200 : 404).end(JSON.stringify(responses[url] ?? {}));
  });
  using registry = await RegistryClient.open(`${url}/api/`, {}, t.signal);
  const [source, findings] = [new SourceSchemas(), new Findings()];
  const read = async () => (await source.read(registry, findings)).versions.map((v) => `${v.id} ${v.deleted}`);
  assert.deepEqual(await read(), ['12 false', '11 true']);
  assert.deepEqual(findings.blockers, ['Version 3 of subject a/b is not copied: unknown value: "XML".']);
  assert.deepEqual(await read(), ['12 false', '11 true']);
  assert.equal(requested.filter((each) => each.includes('/1?')).length, 1);
  Object.assign(responses, { [`${path}/1?deleted=true`]: fields(1, 21), [`${path}/2?deleted=true`]: fields(2, 22) });
  assert.deepEqual(await read(), ['22 false', '21 true']);
});

test('a registry is read over TLS with a password, and failures give clear errors without secrets', async (t) => {
  const certificates = new TestCertificates();
  const { key, chain } = certificates.material('registry', ['127.0.0.1']);
  let throttledCount = 0;
  const listener: RequestListener = ({ url, headers }, response) => {
    if (headers.authorization !== `Basic ${btoa('me:hunter2')}`) response.writeHead(401).end();
    else if (url === '/throttled') response.writeHead(throttledCount++ === 0 ? 429 : 200).end('["ok"]');
    else if (url === '/moved') response.writeHead(302, { location: '/throttled' }).end('hunter2');
    else if (url === '/huge') response.end(Buffer.alloc(17 << 20, ' '));
    else if (url !== '/hanging') response.end(url === '/html' ? '<p>hunter2' : '[1]');
  };
  const url = await serve(t, listener, { key: key!, cert: chain! });
  const given = { [registryUserKey]: 'me:hunter2', 'schema.registry.ssl.truststore.location': certificates.trustStore };
  const abort = new AbortController();
  using registry = await RegistryClient.open(url, await portableProperties(given), abort.signal);
  const get = (path: string, client = registry) => client.get(path, v.array(v.string()));
  assert.deepEqual(await get('/throttled'), ['ok']);
  await assert.rejects(get('/moved'), /: the response has status 302$/);
  await assert.rejects(get('/huge'), /: the response has more than 16777216 bytes$/);
  await assert.rejects(get('/html'), /: the response is not JSON$/);
  await assert.rejects(get('/numbers'), /: \/0 must be text$/);
  using untrusting = await RegistryClient.open(url, {}, t.signal);
  await assert.rejects(get('/throttled', untrusting), /certificate/);
  const hanging = get('/hanging');
  abort.abort();
  await assert.rejects(hanging, /aborted/);
});
