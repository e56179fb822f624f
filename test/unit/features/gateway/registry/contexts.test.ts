/** Alternative subject names: contexts in the registry URL, and aliases. */
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { decodeRecord, encodeRecord, type StoredRecord } from '#features/common/schemas/stored-records.ts';
import { registryOverHttp } from './memory-registry.ts';

let { registry, ask, codeOf } = registryOverHttp();
beforeEach(() => {
  ({ registry, ask, codeOf } = registryOverHttp());
});

test('routes under /contexts/NAME use the subjects, IDs and settings of that context', async () => {
  await ask('POST', '/subjects/a/versions', { schema: '"int"' });
  for (const context of ['.ctx', ':.ctx:', 'ctx', '%3A.ctx%3A']) {
    const at = `/contexts/${context}`;
    await ask('POST', `${at}/subjects/b/versions`, { schema: '"string"' });
    assert.deepEqual(await ask('GET', `${at}/subjects`), [':.ctx:b']);
    assert.deepEqual(await ask('GET', `${at}/subjects/b/versions`), [1]);
    assert.equal(await ask('GET', `${at}/schemas/ids/1/schema`), 'string');
    assert.deepEqual(await ask('PUT', `${at}/config`, { compatibility: 'NONE' }), { compatibility: 'NONE' });
    assert.deepEqual(await ask('GET', `${at}/config/b?defaultToGlobal=true`), { compatibilityLevel: 'NONE' });
  }
  assert.deepEqual(await ask('GET', '/config'), { compatibilityLevel: 'BACKWARD' });
  assert.deepEqual(await ask('GET', '/contexts/:.:/subjects'), ['a']);
  assert.deepEqual(await ask('GET', '/subjects?subjectPrefix='), ['a']);
  assert.deepEqual(await ask('GET', '/subjects'), [':.ctx:b', 'a']);
  assert.equal(await ask('GET', '/schemas/ids/1/schema'), 'int');
  assert.deepEqual(await ask('GET', '/contexts/a%3Ab/subjects'), {
    error_code: 400,
    message: "Context name '.a:b' cannot contain a colon",
  });
});

test('an alias resolves to its subject', async () => {
  for (const at of ['', '/contexts/.other']) {
    await ask('PUT', `${at}/config/old`, { alias: 'new', compatibilityLevel: 'BACKWARD' });
    await ask('POST', `${at}/subjects/old/versions`, { schema: '"long"' });
    const { subject, version } = (await ask('GET', `${at}/subjects/old/versions/latest`)) as Record<string, unknown>;
    assert.deepEqual([subject, version], [at === '' ? 'new' : ':.other:new', 1]);
    assert.deepEqual(await ask('GET', `${at}/subjects/new/versions`), [1]);
    const check = `${at}/compatibility/subjects/old/versions/latest`;
    assert.deepEqual(await ask('POST', check, { schema: '"string"' }), { is_compatible: false });
    assert.deepEqual(await ask('GET', `${at}/config/old`), { alias: 'new', compatibilityLevel: 'BACKWARD' });
    assert.deepEqual(await ask('DELETE', `${at}/subjects/old`), [1]);
  }
});

test('a context is listed from its first schema until it is deleted', async () => {
  for (const context of ['b', 'a']) await ask('POST', `/subjects/:.${context}:s/versions`, { schema: '"int"' });
  assert.deepEqual(await ask('GET', '/contexts'), ['.', '.a', '.b']);
  assert.deepEqual(await ask('GET', '/contexts?contextPrefix=.&offset=1&limit=1'), ['.a']);
  assert.equal(await codeOf('DELETE', '/contexts/.a'), 42211);
  for (const query of ['', '?permanent=true']) await ask('DELETE', `/subjects/:.a:s${query}`);
  assert.deepEqual(await ask('GET', '/contexts?contextPrefix=.a'), ['.a']);
  assert.equal(await codeOf('DELETE', '/contexts/:.a:'), undefined);
  assert.deepEqual(await ask('GET', '/contexts'), ['.', '.b']);
});

test('global settings apply to the default context, and those of `:.__GLOBAL:` to all contexts', async () => {
  for (const subject of ['s', ':.ctx:s']) await ask('POST', `/subjects/${subject}/versions`, { schema: '"string"' });
  const codes = () => Promise.all(['s', ':.ctx:s'].map((each) => codeOf('POST', `/subjects/${each}/versions`, int)));
  const int = { schema: '"int"' };
  await ask('PUT', '/mode', { mode: 'READONLY' });
  assert.deepEqual(await codes(), [42205, 409]);
  await ask('DELETE', '/mode');
  await ask('PUT', '/config/:.__GLOBAL:', { compatibility: 'NONE' });
  assert.deepEqual(await codes(), [undefined, undefined]);
});

test('a context-unaware client finds subjects in all contexts, preferring its own', async () => {
  await ask('POST', '/subjects/:.ctx:there/versions', { schema: '"string"' });
  await ask('POST', '/subjects/here/versions', { schema: '"int"' });
  assert.equal(await ask('GET', '/schemas/ids/1/schema?subject=there'), 'string');
  assert.equal(await ask('GET', '/schemas/ids/1/schema?subject=neither'), 'int');
  assert.equal(await ask('GET', '/subjects/there/versions/1/schema'), 'string');
  const found = (await ask('POST', '/subjects/there', { schema: '"string"' })) as { subject: string };
  assert.equal(found.subject, ':.ctx:there');
  assert.deepEqual(await ask('GET', '/subjects?subjectPrefix=:*:t'), [':.ctx:there']);
  const schemas = (path: string) => ask('GET', path) as Promise<{ subject: string }[]>;
  assert.deepEqual(
    (await schemas('/schemas')).map(({ subject }) => subject),
    ['here'],
  );
});

test('referenceFormat=qualified returns references with their context', async () => {
  await ask('POST', '/subjects/:.ctx:part/versions', { schema: '{"type":"record","name":"Part","fields":[]}' });
  const whole = { schema: '["Part"]', references: [{ name: 'Part', subject: 'part', version: 1 }] };
  await ask('POST', '/subjects/:.ctx:whole/versions', whole);
  const referred = async (path: string) => ((await ask('GET', path)) as typeof whole).references[0]!.subject;
  assert.equal(await referred('/subjects/:.ctx:whole/versions/1'), 'part');
  assert.equal(await referred('/subjects/:.ctx:whole/versions/1?referenceFormat=qualified'), ':.ctx:part');
  assert.equal(await referred('/schemas/ids/2?subject=:.ctx:&referenceFormat=qualified'), ':.ctx:part');
});

test('each context is stored as one CONTEXT record, so other registries can find it', async () => {
  const records: StoredRecord[] = [];
  const { apply } = registry.state;
  registry.state.apply = (record) => {
    records.push(record);
    apply.call(registry.state, record);
  };
  for (const type of ['int', 'long']) await ask('POST', '/subjects/:.ctx:s/versions', { schema: `"${type}"` });
  const contexts = records.filter(({ kind }) => kind === 'context').map(encodeRecord);
  const names = '"tenant":"default","context":".ctx"';
  assert.deepEqual(contexts, [{ key: `{"keytype":"CONTEXT",${names},"magic":0}`, value: `{${names}}` }]);
  const { key, value } = contexts[0]!;
  assert.deepEqual(decodeRecord(key, value), { kind: 'context', context: '.ctx', isThere: true });
});

test('the associations route returns an empty list', async () => {
  assert.deepEqual(await ask('GET', '/associations/resources/-/orders?resourceType=topic&associationType=value'), []);
});
