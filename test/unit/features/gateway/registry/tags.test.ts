/** Inline tags of records and fields: edited, copied to new versions, and listed. */
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import type { Metadata, RuleSet } from '#features/common/schemas/types.ts';
import type { SchemaTags } from '#features/gateway/registry/tags/entity.ts';
import { registryOverHttp, registryWith } from './memory-registry.ts';

let { ask, codeOf } = registryOverHttp();
beforeEach(() => {
  ({ ask, codeOf } = registryOverHttp());
});

interface Described {
  readonly version: number;
  readonly schema: string;
  readonly schemaTags?: SchemaTags[];
  readonly metadata?: Metadata;
  readonly ruleSet?: RuleSet;
}

const versions = '/subjects/s/versions';
const post = (body: object, path = versions) => ask('POST', path, body) as Promise<Described>;
const latest = (tag = '*') => ask('GET', `${versions}/latest?findTags=${tag}`) as Promise<Described>;
const onRecord = (entityPath: string, ...tags: string[]): SchemaTags => ({
  schemaEntity: { entityPath, entityType: 'sr_record' },
  tags,
});
const onField = (entityPath: string, ...tags: string[]): SchemaTags => ({
  schemaEntity: { entityPath, entityType: 'sr_field' },
  tags,
});
const avro = (...names: string[]) =>
  JSON.stringify({
    type: 'record',
    name: 'R',
    namespace: 'shop',
    fields: names.map((name) => ({ name, type: 'string', default: '' })),
  });

const object = (name: string) => ({ type: 'object', properties: { [name]: { type: 'string' } } });
const cases = [
  {
    schemaType: 'AVRO',
    schema: JSON.stringify({
      type: 'record',
      name: 'R',
      namespace: 'shop',
      fields: [{ name: 'f', type: ['null', { type: 'array', items: JSON.parse(avro('g').replace('"R"', '"In"')) }] }],
    }),
    tags: [onRecord('shop.R', 'A', 'B'), onField('shop.In.g', 'PII')],
    aliases: ['R', 'In.g'],
    written: '"default":"","confluent:tags":["PII"]',
  },
  {
    schemaType: 'JSON',
    schema: JSON.stringify({
      type: 'object',
      properties: {
        'a.b': object('x'),
        list: { type: ['null', 'array'], items: object('g') },
        either: { oneOf: [object('z'), object('y'), { type: 'null' }] },
      },
      $defs: { D: object('h') },
    }),
    tags: [
      onRecord('object', 'A', 'B'),
      onField('object.a.b', 'C'),
      onField('object.list.anyof.0.array.object.g', 'PII'),
      onField('object.either.oneof.2.object.z', 'D'),
      onField('object.$defs.D.object.h', 'E'),
    ],
    aliases: ['object', 'object.a.b', 'object.list.array.object.g'],
    written: '"g":{"type":"string","confluent:tags":["PII"]}',
  },
  {
    schemaType: 'PROTOBUF',
    schema: 'syntax = "proto3"; package shop; message R { message In { oneof o { string g = 1; } } }',
    tags: [onRecord('R', 'A', 'B'), onField('R.In.g', 'PII')],
    aliases: ['.R', 'R.In.o.g'],
    written: 'string g = 1 [(confluent.field_meta) = { tags: [ "PII" ] }];',
  },
];

for (const { schemaType, schema, tags, aliases, written } of cases) {
  test(`tags are added, listed and removed in ${schemaType}`, async () => {
    await post({ schemaType, schema });
    const plain = await latest();
    assert.deepEqual(plain.schemaTags, []);
    const added = await post({ schemaType, schema, schemaTagsToAdd: tags });
    assert.ok(added.schema.replace(/\s+/g, ' ').includes(written), added.schema);
    assert.deepEqual(added.metadata, { properties: { 'confluent:version': '2' } });
    assert.equal((await post({ schemaType, schema, schemaTagsToAdd: tags })).version, 2);
    assert.deepEqual((await latest()).schemaTags, tags);
    const personal = tags.filter((each) => each.tags.includes('PII'));
    assert.deepEqual((await latest('PII')).schemaTags, personal);
    assert.deepEqual(
      ((await ask('GET', '/schemas/ids/2?findTags=PII&findTags=none')) as Described).schemaTags,
      personal,
    );
    const tagsToRemove = tags.map(({ schemaEntity, tags: names }, index) => ({
      schemaEntity: { ...schemaEntity, entityPath: aliases[index] ?? schemaEntity.entityPath },
      tags: names,
    }));
    const removed = await post({ tagsToRemove }, `${versions}/latest/tags`);
    assert.deepEqual([removed.version, removed.schema], [3, plain.schema]);
    assert.equal(await codeOf('POST', versions, { schemaTagsToAdd: [onField('no.such', 'PII')] }), 42201);
  });
}

test('an edit keeps the other options of a Protobuf field, and the result compiles', async () => {
  const options = 'json_name = "x", (confluent.field_meta).doc = "d", (confluent.field_meta).tags = "OLD"';
  const schema = `syntax = "proto3"; import "confluent/meta.proto"; message R { string f = 1 [${options}]; }`;
  const edited = await post({ schemaType: 'PROTOBUF', schema, schemaTagsToAdd: [onField('R.f', 'NEW')] });
  assert.match(edited.schema.replace(/\s+/g, ' '), /= \{ doc: "d", tags: \[ "OLD", "NEW" \] \}, json_name = "x"/);
  const { schema: compiled } = (await ask('GET', '/schemas/ids/1?format=serialized')) as Described;
  assert.match(Buffer.from(compiled, 'base64').toString('latin1'), /OLD..NEW/s);
});

test('tags are copied to a new version on request, and none is lost silently', async () => {
  const tags = [onField('shop.R.f', 'PII')];
  await post({ schema: avro('f'), schemaTagsToAdd: tags, propagateSchemaTags: true });
  const next = await post({ schema: avro('f', 'g'), propagateSchemaTags: true });
  assert.match(next.schema, /PII/);
  assert.deepEqual((await latest()).schemaTags, tags);
  assert.equal((await post({ schema: avro('f', 'g'), propagateSchemaTags: true })).version, 2);
  assert.equal(await codeOf('POST', versions, { schema: avro('renamed'), propagateSchemaTags: true }), 42201);
  assert.equal(await codeOf('POST', '/subjects/s', { schema: avro('f'), schemaTagsToAdd: tags }), 42205);
});

test('the route for tags also merges and removes rules, and checks the new version number', async () => {
  const rules = (...names: string[]) => ({ domainRules: names.map((name) => ({ name, type: 'CEL' })) });
  await post({ schema: avro('f'), ruleSet: rules('a', 'b') });
  const path = `${versions}/1/tags`;
  const merged = await post({ newVersion: 2, rulesToMerge: rules('c'), rulesToRemove: ['a'] }, path);
  assert.deepEqual([merged.version, merged.ruleSet], [2, rules('b', 'c')]);
  assert.deepEqual((await post({ tagsToAdd: [onRecord('R', 'A')] }, path)).ruleSet, rules('b', 'c'));
  assert.equal(await codeOf('POST', path, { newVersion: 2 }), 42201);
  assert.equal(await codeOf('POST', path, { ruleSet: rules('d'), rulesToRemove: [] }), 42210);
  assert.equal(await codeOf('POST', '/subjects/none/versions/1/tags', {}), 40401);
});

test('the tags of a long schema are edited and listed in another process', async () => {
  const { registry, longTasks } = registryWith();
  const schema = avro(...Array.from({ length: 2000 }, (_, index) => `f${index}`));
  const add = [onField('shop.R.f1999', 'PII')];
  const content = { schemaType: 'AVRO', schema, references: [] } as const;
  const stored = await registry.register('s', { content, normalize: false, tagEdits: { add, remove: [] } });
  assert.deepEqual(await registry.tagged(stored, ['*']), add);
  const kinds = longTasks.map(({ kind }) => kind);
  assert.ok(kinds.includes('editTags') && kinds.includes('listTags'), kinds.join());
});
