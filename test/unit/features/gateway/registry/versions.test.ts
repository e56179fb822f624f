/** Tests the numbering, deletion and description of subject versions. */
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { registryOverHttp } from './memory-registry.ts';

let { ask, codeOf } = registryOverHttp();
beforeEach(() => {
  ({ ask, codeOf } = registryOverHttp());
});

const register = (body: object, subject = 's') => ask('POST', `/subjects/${subject}/versions`, body);
const idOf = async (body: object) => ((await register(body)) as { id: number }).id;
const schema = '{"type":"record","name":"R","fields":[{"name":"f","type":"string"}]}';

test('a request can specify its version number, which is recorded in the metadata', async () => {
  const noted = (version: string) => ({ schema, metadata: { properties: { 'confluent:version': version } } });
  // The requests in order, each with its expected ID. A version of -1 means the latest or the next one.
  const requests: [object, number][] = [
    [{ schema }, 1],
    [{ schema, version: -1 }, 1],
    [{ schema, version: 2 }, 2],
    [{ schema, version: -1 }, 2],
    [{ schema }, 1],
    [{ schema, version: 3 }, 3],
    [noted('2'), 2],
    [noted('-1'), 4],
    [{ schema, metadata: { properties: { owner: 'ada' } } }, 5],
    [{ schema, version: -1 }, 6],
  ];
  for (const [index, [body, id]] of requests.entries()) assert.equal(await idOf(body), id, `request ${index}`);
  const { metadata } = (await ask('GET', '/subjects/s/versions/latest')) as { metadata: object };
  assert.deepEqual(metadata, { properties: { owner: 'ada', 'confluent:version': '6' } });
  for (const version of [3, 8]) assert.equal(await codeOf('POST', '/subjects/s/versions', { schema, version }), 42201);
});

test('a deleted version is marked as deleted, and is superseded by a new version with the same schema', async () => {
  await register({ schema });
  await register({ schema: '"string"' }, 'other');
  await ask('DELETE', '/subjects/s/versions/1');
  const { deleted } = (await ask('GET', '/subjects/s/versions/1?deleted=true')) as { deleted: boolean };
  assert.equal(deleted, true);
  assert.deepEqual(await ask('GET', '/subjects/s/versions?deletedAsNegative=true'), [-1]);
  assert.equal(await codeOf('DELETE', '/subjects/s/versions/latest'), 40402);
  assert.equal(await idOf({ schema }), 1);
  assert.deepEqual(await ask('GET', '/subjects/s/versions?deleted=true'), [2]);
});

test("a subject's settings are kept until its last version is permanently deleted", async () => {
  for (const [subject, path] of Object.entries({ s: '/subjects/s', t: '/subjects/t/versions/1' })) {
    await register({ schema }, subject);
    await ask('PUT', `/config/${subject}`, { compatibility: 'FULL' });
    await ask('DELETE', path);
    assert.equal(await codeOf('GET', `/config/${subject}`), undefined);
    await ask('DELETE', `${path}?permanent=true`);
    assert.equal(await codeOf('GET', `/config/${subject}`), 40408, path);
  }
});

test('an import preserves versions and IDs, and never overwrites a schema with the same ID', async () => {
  await ask('PUT', '/mode', { mode: 'IMPORT' });
  const first = { schema, id: 7, version: 3 };
  assert.equal(await codeOf('POST', '/subjects/s/versions', { schema }), 42205);
  for (const body of [first, { ...first, version: 5 }, first]) assert.equal(await idOf(body), 7);
  assert.deepEqual(await ask('GET', '/subjects/s/versions'), [3, 5]);
  assert.equal(await codeOf('POST', '/subjects/t/versions', { ...first, schema: '"int"' }), 42205);
  // The responses of one registry can be sent to another.
  const response = (await ask('GET', '/subjects/s/versions/3')) as object;
  assert.equal(await codeOf('POST', '/subjects/copy/versions', response), undefined);
  await ask('PUT', '/mode', { mode: 'READWRITE' });
  assert.equal(await codeOf('POST', '/subjects/s/versions', { ...first, schema: '"int"' }), 42205);
});

test('force=true registers an incompatible schema', async () => {
  await register({ schema });
  assert.equal(await codeOf('POST', '/subjects/s/versions', { schema: '"int"' }), 409);
  assert.equal(await codeOf('POST', '/subjects/s/versions?force=true', { schema: '"int"' }), undefined);
});

test('normalized schemas are found whatever the order of their references', async () => {
  const part = (name: string) => `{"type":"record","name":"${name}","fields":[]}`;
  for (const name of ['A', 'B']) await register({ schema: part(name) }, name);
  const references = ['A', 'B'].map((name) => ({ name, subject: name, version: 1 }));
  const whole = '{"type":"record","name":"W","fields":[{"name":"a","type":"A"},{"name":"b","type":"B"}]}';
  const body = { schema: whole, references: references.toReversed() };
  assert.equal(await codeOf('POST', '/subjects/s/versions?normalize=true', body), undefined);
  const { references: stored } = (await ask('POST', '/subjects/s?normalize=true', { ...body, references })) as {
    references: object;
  };
  assert.deepEqual(stored, references);
});

test('invalid fields and invalid subject names are rejected', async () => {
  const rule = { name: 'r', type: 'ENCRYPT', mode: 'WRITEREAD' };
  const wrong: [object, number][] = [
    [{ ruleSet: { domainRules: [{ ...rule, mode: 'WRITREAD' }] } }, 400],
    [{ ruleSet: { domainRules: [{ ...rule, name: '1 r' }] } }, 42210],
    [{ ruleSet: { domainRules: [rule], encodingRules: [rule] } }, 42210],
    [{ ruleSet: { domainRules: [{ ...rule, mode: 'READ', onFailure: 'NONE,ERROR' }] } }, 42210],
    [{ schemaTagsToAdd: [{}] }, 422],
    [{ version: -2 }, 42202],
  ];
  for (const [fields, code] of wrong)
    assert.equal(await codeOf('POST', '/subjects/s/versions', { schema, ...fields }), code, JSON.stringify(fields));
  for (const subject of ['__GLOBAL', 'a%0Ab', ':.ctx:'])
    assert.equal(await codeOf('POST', `/subjects/${subject}/versions`, { schema }), 42208, subject);
});

test('a lookup by ID with a subject also returns the version', async () => {
  await register({ schema });
  const { subject, version } = (await ask('GET', '/schemas/ids/1?subject=s')) as Record<string, unknown>;
  assert.deepEqual([subject, version], ['s', 1]);
  assert.ok(!('subject' in ((await ask('GET', '/schemas/ids/1')) as object)));
});

test('unknown fields are ignored, as in Confluent’s registry', async () => {
  for (const path of ['/subjects/s/versions', '/subjects/s', '/compatibility/subjects/s/versions'])
    assert.equal(await codeOf('POST', path, { schema, comment: 'mine' }), undefined, path);
});

test('empty metadata matches a version whose metadata holds only its version number', async () => {
  assert.equal(await idOf({ schema, version: 1 }), 1);
  for (const metadata of [{}, { properties: {} }]) assert.equal(await idOf({ schema, metadata }), 1);
  assert.deepEqual(await ask('GET', '/subjects/s/versions'), [1]);
});

test("an import may reuse a deleted schema's ID with different metadata, but not with a different schema", async () => {
  for (const subject of ['s', 't']) await register({ schema }, subject);
  await ask('DELETE', '/subjects/s');
  await ask('PUT', '/mode?force=true', { mode: 'IMPORT' });
  const imported = { schema, id: 1, version: 1, metadata: { properties: { owner: 'ada' } } };
  assert.equal(await codeOf('POST', '/subjects/s/versions', imported), 42205);
  await ask('DELETE', '/subjects/t');
  assert.equal(await codeOf('POST', '/subjects/s/versions', { ...imported, schema: '"int"' }), 42205);
  assert.equal(await idOf(imported), 1);
  assert.deepEqual(((await ask('GET', '/schemas/ids/1')) as { metadata: object }).metadata, imported.metadata);
});

test('aliases=true lists the aliases of each schema, and includes the subjects they point to', async () => {
  for (const subject of ['s', 'also', ':.c:s']) await register({ schema }, subject);
  for (const alias of ['alias2', 'alias1', ':.c:alias3']) await ask('PUT', `/config/${alias}`, { alias: 's' });
  await ask('PUT', '/config/alien', { alias: 'missing' });
  const listed = async (query: string) => {
    const schemas = (await ask('GET', `/schemas?${query}`)) as { subject: string; aliases?: string[] }[];
    return schemas.map(({ subject, aliases = [] }) => [subject, ...aliases].join(' '));
  };
  assert.deepEqual(await listed('subjectPrefix=al'), ['also']);
  assert.deepEqual(await listed('subjectPrefix=al&aliases=true'), ['also', 's alias1 alias2']);
  assert.deepEqual(await listed('subjectPrefix=:*:&aliases=true'), [':.c:s :.c:alias3', 'also', 's alias1 alias2']);
});

test('contexts can also be listed and deleted under /contexts/NAME', async () => {
  await register({ schema }, ':.c:s');
  assert.deepEqual(await ask('GET', '/contexts/.other/contexts'), ['.', '.c']);
  assert.equal(await codeOf('DELETE', '/contexts/.other/contexts/.c'), 42211);
  for (const query of ['', '?permanent=true']) await ask('DELETE', `/subjects/:.c:s${query}`);
  await ask('DELETE', '/contexts/.other/contexts/.c');
  assert.deepEqual(await ask('GET', '/contexts'), ['.']);
});

test('a schema with an invalid Avro namespace can be registered only with validateNewSchemas=false', async () => {
  const body = { schema: schema.replace('"name":"R"', '"name":"R","namespace":"a-bad.namespace"') };
  assert.equal(await codeOf('POST', '/subjects/s/versions', body), 42201);
  await ask('PUT', '/config', { validateNewSchemas: false });
  assert.equal(await idOf(body), 1);
  await ask('DELETE', '/config');
  assert.equal(await idOf(body), 1);
  assert.equal(await idOf({ schema }), 2);
});
