import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SchemaType } from '#features/common/schemas/types.ts';
import { parseAvro } from '#features/gateway/registry/avro/format.ts';
import { InvalidSchema } from '#features/gateway/registry/schema-format.ts';
import { registryWith } from './memory-registry.ts';

const record = (...fields: string[]) => `{"type":"record","name":"R","fields":[${fields.join()}]}`;
const field = (type: string, fallback: string) => `{"name":"f","type":${type},"default":${fallback}}`;
const canonical = (schema: string) => parseAvro(schema, [], true).canonical;

test('the defaults of an Avro schema keep their digits', () => {
  const defaults: [string, string][] = [
    ['"long"', '9223372036854775807'],
    ['"long"', '-9223372036854775808'],
    ['"long"', '900000000000000001'],
    ['"double"', '0.0'],
    ['"double"', '1.0E10'],
    ['"double"', '"NaN"'],
    ['"float"', '"-Infinity"'],
    ['{"type":"map","values":"double"}', '{"a":1.0}'],
  ];
  for (const [type, value] of defaults)
    assert.equal(canonical(record(field(type, value))), record(field(type, value)), value);
  for (const [type, value] of [
    ['"long"', '9223372036854775808'],
    ['"int"', '1.0'],
    ['"double"', '"nan"'],
  ] as const)
    assert.throws(() => canonical(record(field(type, value))), InvalidSchema, value);
});

test('an Avro schema may start with a licence comment and a BOM', () => {
  const schema = '\uFEFF/* Licensed {\r\n */\r\n{"type": "int", // "a" \r\n "doc": "http://x /* */"}';
  assert.equal(canonical(schema), '"int"');
  assert.throws(() => canonical(`${'/*'.repeat(100_000)}`), InvalidSchema);
});

test('a type may be defined twice in the same way, and used before its definition', () => {
  const inner = (size: number) => `{"type":"fixed","name":"F","size":${size}}`;
  const two = (one: string, other: string) => record(`{"name":"a","type":${one}}`, `{"name":"b","type":${other}}`);
  const once = two(inner(4), '"F"');
  assert.equal(canonical(two(inner(4), inner(4))), once);
  assert.equal(canonical(two('"F"', inner(4))), once);
  assert.throws(() => canonical(two(inner(4), inner(5))), /cannot define F again/);
  const node = (type: string) => `{"type":"record","name":"N","fields":[{"name":"next","type":["null",${type}]}]}`;
  assert.equal(canonical(two(node('"N"'), node('"N"'))), two(node('"N"'), '"N"'));
  assert.throws(() => canonical(two(node('"N"'), node('"R"'))), /cannot define N again/);
});

/** Equivalent spellings of one schema. */
const same: readonly (readonly [what: string, stored: string, sent: string])[] = [
  ['a different attribute order', '{"type":"int","x":1,"y":2}', '{"type":"int","y":2,"x":1}'],
  ['a name on a primitive type', '"int"', '{"type":"int","name":"x"}'],
  ['numbers that were stored with fewer digits', record(field('"double"', '1')), record(field('"double"', '1.0'))],
  [
    'a long number that was stored with other digits',
    record(field('"long"', '9223372036854776000')),
    record(field('"long"', '9223372036854775807')),
  ],
];

for (const [what, stored, sent] of same) {
  test(`an Avro schema keeps its ID despite ${what}`, async () => {
    const { registry } = registryWith();
    const value = { schemaType: 'AVRO' as SchemaType, schema: stored, references: [], deleted: false, id: 7 };
    registry.state.apply({ kind: 'schema', subject: 's', version: 1, value: { ...value, subject: 's', version: 1 } });
    const content = { schemaType: 'AVRO' as SchemaType, schema: sent, references: [] };
    for (const normalize of [false, true]) {
      assert.equal((await registry.find('s', content, normalize, 'without')).id, 7);
      assert.equal((await registry.register('s', { content, normalize })).id, 7);
    }
  });
}
