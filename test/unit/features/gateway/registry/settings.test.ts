/** Settings and modes of the registry, and what they change. */
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { registryOverHttp } from './memory-registry.ts';

let { ask, codeOf } = registryOverHttp();
beforeEach(() => {
  ({ ask, codeOf } = registryOverHttp());
});

const record = (...fields: object[]) => JSON.stringify({ type: 'record', name: 'R', fields });
const f = { name: 'f', type: 'string' };
const g = { name: 'g', type: 'string', default: 'd' };

test('global settings can be reset even if none was set', async () => {
  assert.deepEqual(await ask('DELETE', '/config'), { compatibilityLevel: 'BACKWARD' });
  assert.deepEqual(await ask('DELETE', '/mode'), { mode: 'READWRITE' });
  for (const path of ['/config/none', '/mode/none']) assert.equal(await codeOf('DELETE', path), 40401);
  assert.deepEqual([await codeOf('GET', '/config/none'), await codeOf('GET', '/mode/none')], [40408, 40409]);
});

test('a settings update keeps the other settings, and null removes one', async () => {
  await ask('PUT', '/config/s', { compatibility: 'full', normalize: true, compatibilityGroup: 'major' });
  const after = await ask('PUT', '/config/s', { normalize: null, alias: 'a' });
  assert.deepEqual(after, { compatibility: 'FULL', compatibilityGroup: 'major', alias: 'a' });
  const { compatibility: compatibilityLevel, ...others } = after as Record<string, string>;
  assert.deepEqual(await ask('GET', '/config/s'), { compatibilityLevel, ...others });
  assert.deepEqual(
    await ask('PUT', '/config/s', { compatibilityLevel: 'NONE', alias: null, compatibilityGroup: null }),
    {
      compatibility: 'NONE',
    },
  );
  await ask('PUT', '/config', { compatibility: 'FORWARD' });
  await ask('PUT', '/config/s', { compatibility: null, normalize: true });
  assert.deepEqual(await ask('GET', '/config/s'), { compatibilityLevel: 'FORWARD', normalize: true });
});

test('invalid or unsupported settings are rejected', async () => {
  const errors: [object, number][] = [
    [{ normalize: 'yes' }, 400],
    [{ compatibility: 'SOME' }, 42203],
    [{ compatibilityPolicy: 'LOGICAL' }, 42203],
    [{ validateRules: true }, 42205],
    [{ aliasForDeks: 'a' }, 42205],
    [{ defaultRuleSet: { domainRules: [{ name: 'r', type: 'CEL', mode: 'UPGRADE' }] } }, 42210],
  ];
  for (const [body, code] of errors) assert.equal(await codeOf('PUT', '/config/s', body), code, JSON.stringify(body));
  assert.equal(await codeOf('PUT', '/config/__EMPTY', {}), 42208);
  assert.equal(await codeOf('PUT', '/config/s', { validateRules: false, aliasForDeks: null }), undefined);
});

test('with validateFields, fields must not have names that the metadata reserves', async () => {
  const reserving = (names: string) => ({ properties: { 'confluent:reserved': names } });
  await ask('PUT', '/config', { validateFields: true });
  const first = { schema: record(f, g), metadata: reserving('h, f') };
  const error = (await ask('POST', '/subjects/s/versions', first)) as { error_code: number; message: string };
  assert.equal(error.error_code, 409);
  assert.match(
    error.message,
    /conflicts with the reserved field f\.,.*validateFields: 'true', compatibility: 'BACKWARD'/,
  );
  assert.equal(await codeOf('POST', '/subjects/s/versions', { ...first, metadata: reserving('h') }), undefined);
  const lost = { schema: record(f), metadata: reserving('i') };
  assert.match(JSON.stringify(await ask('POST', '/subjects/s/versions', lost)), /reserved field h removed/);
  const others = [
    ['JSON', '{"type":"object","properties":{"f":{}}}'],
    ['PROTOBUF', 'syntax = "proto3"; message A { message Within { int32 x = 1; } } message B { int32 f = 1; }'],
  ];
  for (const [schemaType, schema] of others) {
    const body = { schemaType, schema, metadata: reserving('x') };
    assert.equal(await codeOf('POST', `/subjects/${schemaType}/versions`, body), undefined);
    assert.equal(
      await codeOf('POST', `/subjects/f-${schemaType}/versions`, { ...body, metadata: reserving('f') }),
      409,
    );
  }
  const own = { schemaType: 'JSON', schema: '{"type":"object","properties":{"$$f":{}}}' };
  assert.equal(await codeOf('POST', '/subjects/own/versions', own), 42201);
  await ask('PUT', '/config/s', { validateFields: false });
  assert.equal(await codeOf('POST', '/subjects/s/versions', lost), undefined);
});

test('with validateNewSchemas=false, a subject accepts an Avro default of the wrong type', async () => {
  const schema = record({ ...f, default: null });
  assert.equal(await codeOf('POST', '/subjects/s/versions', { schema }), 42201);
  await ask('PUT', '/config/s', { validateNewSchemas: false });
  assert.equal(await codeOf('POST', '/subjects/s/versions', { schema }), undefined);
  await ask('DELETE', '/config/s');
  assert.equal(await codeOf('POST', '/subjects/s/versions', { schema }), undefined);
});

test('a read-only subject keeps its schemas and settings', async () => {
  await ask('POST', '/subjects/s/versions', { schema: '"int"' });
  await ask('PUT', '/mode/s', { mode: 'READONLY' });
  assert.equal(await codeOf('POST', '/subjects/s/versions', { schema: '"int"' }), undefined);
  assert.equal(await codeOf('POST', '/subjects/s/versions', { schema: '"long"' }), 42205);
  assert.equal(await codeOf('DELETE', '/subjects/s'), 42205);
  assert.equal(await codeOf('PUT', '/config/s', { compatibility: 'NONE' }), 42205);
  assert.equal(await codeOf('DELETE', '/subjects/none'), 40401);
  assert.deepEqual(await ask('PUT', '/mode/s', { mode: null }), { mode: null });
  assert.equal(await codeOf('POST', '/subjects/s/versions', { schema: '"long"' }), undefined);
});

test('the modes of all subjects in a context can be reset at once', async () => {
  for (const scope of ['a', 'b', ':.ctx:', ':.ctx:a']) await ask('PUT', `/mode/${scope}`, { mode: 'READONLY' });
  assert.deepEqual(await ask('DELETE', '/mode?recursive=true'), { mode: 'READWRITE' });
  assert.deepEqual([await codeOf('GET', '/mode/a'), await codeOf('GET', '/mode/:.ctx:a')], [40409, undefined]);
  assert.deepEqual(await ask('DELETE', '/mode/:.ctx:?recursive=true'), { mode: 'READONLY' });
  assert.equal(await codeOf('GET', '/mode/:.ctx:a'), 40409);
  assert.equal(await codeOf('PUT', '/mode/a', { mode: 'FORWARD' }), 42204);
  assert.equal(await codeOf('PUT', '/mode/:.__GLOBAL:', { mode: 'FORWARD' }), undefined);
});

test('a verbose compatibility check also explains why a schema is invalid', async () => {
  await ask('POST', '/subjects/a/versions', { schema: '"int"' });
  const check = '/compatibility/subjects/a/versions';
  const { is_compatible: isCompatible, messages } = (await ask('POST', `${check}?verbose=true`, { schema: '{' })) as {
    is_compatible: boolean;
    messages: string[];
  };
  assert.equal(isCompatible, false);
  assert.match(messages.join(), /^Invalid schema: /);
  assert.equal(await codeOf('POST', check, { schema: '{' }), 42201);
  assert.equal(await codeOf('POST', '/compatibility/subjects/none/versions/1', { schema: '"int"' }), 40402);
  assert.equal(await codeOf('POST', `${check}/earliest`, { schema: '"int"' }), 42202);
  assert.deepEqual(await ask('POST', '/compatibility/subjects/none/versions/latest', { schema: '"int"' }), {
    is_compatible: true,
  });
});
