/** Expensive schemas are parsed and compared in another process, while the registry keeps serving. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SchemaType } from '#features/common/schemas/types.ts';
import { elsewhere, registryWith } from './memory-registry.ts';

const names = (count: number) => Array.from({ length: count }, (_, index) => `field_${index}`);

/** Builds a schema of each type with the given number of fields. */
const schemas: Readonly<Record<SchemaType, (fields: number) => string>> = {
  AVRO: (fields) =>
    JSON.stringify({
      type: 'record',
      name: 'Wide',
      fields: names(fields).map((name) => ({ name, type: 'string', default: '' })),
    }),
  JSON: (fields) =>
    JSON.stringify({
      type: 'object',
      properties: Object.fromEntries(names(fields).map((name) => [name, { type: 'string' }])),
      additionalProperties: false,
    }),
  PROTOBUF: (fields) =>
    `syntax = "proto3";\nmessage Wide {\n${names(fields)
      .map((name, index) => `  string ${name} = ${index + 1};\n`)
      .join('')}}\n`,
};

for (const schemaType of ['AVRO', 'JSON', 'PROTOBUF'] as const) {
  test(`only long schemas that are not yet known are offloaded: ${schemaType}`, async () => {
    const { registry, register, longTasks } = registryWith();
    const schema = schemas[schemaType];
    assert.equal(await register('short', schemaType, schema(20)), 1);
    assert.equal(await register('short', schemaType, schema(21)), 2);
    assert.equal(longTasks.length, 0);
    assert.equal(await register('long', schemaType, schema(3000)), 3);
    assert.equal(await register('long', schemaType, schema(3001)), 4);
    assert.deepEqual([...new Set(longTasks.map(({ kind }) => kind))], ['canonical', 'compare']);
    const sent = longTasks.length;
    assert.equal(await register('long', schemaType, schema(3000)), 3);
    assert.equal(registry.byId(4).schema, registry.version('long', 'latest').schema);
    const content = { schemaType, schema: schema(3001), references: [] };
    assert.equal((await registry.find('long', content, false, 'without')).id, 4);
    assert.equal(longTasks.length, sent);
  });
}

test('parsing a long schema blocks no other registration, and is shared by clients that send the same schema', async () => {
  const reads = Promise.withResolvers<void>();
  const { register, longTasks } = registryWith(async (task) => {
    await reads.promise;
    return elsewhere(task);
  });
  const long = [1, 2, 3].map(() => register('long', 'AVRO', schemas.AVRO(3000)));
  assert.equal(await register('short', 'AVRO', '"string"'), 1);
  reads.resolve();
  assert.deepEqual(await Promise.all(long), [2, 2, 2]);
  assert.equal(longTasks.filter(({ kind }) => kind === 'canonical').length, 1);
});

test('short schemas with very many pairs of alternatives are offloaded', async () => {
  const { register, longTasks } = registryWith();
  const texts = names(80).map((_, index) => ({ type: 'string', maxLength: index }));
  const wide = (type: 'AVRO' | 'JSON', name: string) =>
    JSON.stringify(
      type === 'AVRO'
        ? names(300).map((each) => ({ type: 'record', name: `${each}.${name}`, fields: [] }))
        : {
            anyOf: [
              ...texts.slice(name === 'a' ? 0 : 1),
              ...names(name === 'a' ? 0 : 80).map((title) => ({ type: 'number', title })),
            ],
          },
    );
  for (const type of ['AVRO', 'JSON'] as const) {
    await register(type, type, wide(type, 'a'));
    assert.equal(longTasks.length, 0);
    await assert.rejects(register(type, type, wide(type, 'b')), /incompatible/);
    assert.deepEqual(
      longTasks.splice(0).map(({ kind }) => kind),
      ['compare'],
    );
  }
});

test('a lookup finds a schema that another registry stored with different formatting', async () => {
  const { registry, register } = registryWith();
  const stored = { schemaType: 'AVRO', schema: '{ "type": "string" }', references: [], deleted: false } as const;
  registry.state.apply({
    kind: 'schema',
    subject: 's',
    version: 1,
    value: { ...stored, subject: 's', version: 1, id: 7 },
  });
  assert.equal(await register('s', 'AVRO', '{"type":  "string"}'), 7);
  assert.equal(await register('s', 'JSON', '{ "type": "string" }').catch(() => 'another type'), 'another type');
});

test('looking up an inlined schema among many long versions needs only a few offloaded tasks', async () => {
  const { registry, register, longTasks } = registryWith();
  await register('part', 'AVRO', '{"type":"enum","name":"Part","symbols":["A"]}');
  const references = [{ name: 'Part', subject: 'part', version: 1 }];
  const long = (count: number, part: unknown) =>
    JSON.stringify({
      type: 'record',
      name: 'Long',
      doc: '-'.repeat(70_000),
      fields: [{ name: 'part', type: part }, ...names(count).map((name) => ({ name, type: 'string', default: '' }))],
    });
  const content = (schema: string) => ({ schemaType: 'AVRO' as const, schema, references: [] });
  for (let count = 1; count <= 25; count++)
    await registry.register('long', { content: { ...content(long(count, 'Part')), references }, normalize: false });
  longTasks.length = 0;
  const part = { type: 'enum', name: 'Part', symbols: ['A'] };
  assert.equal((await registry.find('long', content(long(7, part)), false, 'without')).version, 7);
  await assert.rejects(registry.find('long', content(long(30, part)), false, 'without'), { code: 40403 });
  assert.ok(longTasks.length <= 6, `${longTasks.length} tasks`);
});
