/** Schemas with references are found in any form, and referenced schemas are kept while records may need them. */
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import type { Reference, SchemaContent } from '#features/common/schemas/types.ts';
import type { Registry } from '#features/gateway/registry/registry.ts';
import { registryWith } from './memory-registry.ts';

const isReferenced = { code: 42206 };
let registry: Registry;

beforeEach(async () => {
  ({ registry } = registryWith());
  await register('part', '{"type":"enum","name":"Part","symbols":["A"]}');
});

const avro = (schema: string, references: readonly Reference[] = []): SchemaContent => ({
  schemaType: 'AVRO',
  schema,
  references,
});
const register = (subject: string, schema: string, references?: readonly Reference[]) =>
  registry.register(subject, { content: avro(schema, references), normalize: false });
const part = { name: 'Part', subject: 'part', version: 1 };
const whole = '{"type":"record","name":"Whole","fields":[{"name":"part","type":"Part"}]}';

test('a schema is kept while a soft-deleted schema references it', async () => {
  await register('whole', whole, [part]);
  await assert.rejects(registry.deleteSubject('part', false), isReferenced);
  await registry.deleteSubject('whole', false);
  await registry.deleteSubject('part', false);
  await assert.rejects(registry.deleteSubject('part', true), isReferenced);
  await assert.rejects(registry.deleteVersion('part', 1, true), isReferenced);
  await registry.deleteSubject('whole', true);
  assert.deepEqual(await registry.deleteSubject('part', true), [1]);
});

test('a subject whose versions refer to each other can be deleted', async () => {
  await registry.setConfig('part', { compatibilityLevel: 'NONE' });
  await register('part', whole, [part]);
  await assert.rejects(registry.deleteVersion('part', 1, false), isReferenced);
  assert.deepEqual(await registry.deleteSubject('part', false), [1, 2]);
  assert.deepEqual(await registry.deleteSubject('part', true), [1, 2]);
});

test('a schema is found when its references are inlined, or point to the latest version', async () => {
  const stored = await register('whole', whole, [part]);
  const newest = [{ ...part, version: -1 }];
  const writtenOut = whole.replace('"type":"Part"', '"type":{"type":"enum","name":"Part","symbols":["A"]}');
  for (const content of [avro(whole, newest), avro(writtenOut), avro(` ${writtenOut}`)]) {
    assert.equal(await registry.find('whole', content, false, 'without'), stored);
    assert.equal(await registry.register('whole', { content, normalize: false }), stored);
  }
  const other = avro(writtenOut.replace('"A"', '"A","B"'));
  await assert.rejects(registry.find('whole', other, false, 'without'), { code: 40403 });
});

test('a new schema cannot reference a soft-deleted one, but a stored schema that does stays usable', async () => {
  await registry.deleteSubject('part', false);
  for (const version of [1, -1])
    await assert.rejects(register('whole', whole, [{ ...part, version }]), { code: 42201, message: /is deleted/ });
  const value = { ...avro(whole, [part]), subject: 'whole', version: 1, id: 2, deleted: false };
  registry.state.apply({ kind: 'schema', subject: 'whole', version: 1, value });
  assert.equal((await register('whole', whole, [part])).id, 2);
  assert.deepEqual([...registry.parsed(value).encode({ part: 'A' })], [0]);
});

test('validateFields demands that a Protobuf schema imports the references whose types it uses', async () => {
  const proto = (subject: string, text: string, ...names: string[]) => {
    const references = names.map((name) => ({ name, subject: name, version: 1 }));
    const content = { schemaType: 'PROTOBUF', schema: `syntax = "proto3"; ${text}`, references } as const;
    return registry.register(subject, { content, normalize: false });
  };
  const user = 'message User { map<string, Part> parts = 1; }';
  await proto('a.proto', 'message Part {}');
  await proto('public.proto', 'import public "a.proto";', 'a.proto');
  await proto('private.proto', 'import "a.proto";', 'a.proto');
  const earlier = await proto('earlier', user, 'a.proto');
  await registry.setConfig('', { validateFields: true });
  const isMissing = { code: 42201, message: /an import is missing.*Part/ };
  await assert.rejects(proto('s', user, 'a.proto'), isMissing);
  await assert.rejects(proto('s', `import "private.proto"; ${user}`, 'private.proto'), isMissing);
  for (const name of ['a.proto', 'public.proto']) await proto(`of-${name}`, `import "${name}"; ${user}`, name);
  assert.equal((await proto('earlier', user, 'a.proto')).id, earlier.id);
});
