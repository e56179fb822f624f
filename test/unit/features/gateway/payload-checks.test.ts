import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SchemaType } from '#features/common/schemas/types.ts';
import { compileValidator } from '#features/gateway/payload-checks/compile.ts';
import { parseAvro } from '#features/gateway/registry/avro/format.ts';
import { parseProtobuf } from '#features/gateway/registry/protobuf/format.ts';
import type { Dependency } from '#features/gateway/registry/schema-format.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { AvroSchemas } from './avro-schemas.ts';

type Given = string | object;

const textOf = (schema: Given): string => (typeof schema === 'string' ? schema : JSON.stringify(schema));

/** Validates byte payloads against a schema. */
function mismatchesOf(schemaType: SchemaType, schema: Given, others: Readonly<Record<string, Given>> = {}) {
  const dependencies = Object.entries(others).map(
    ([name, text]): Dependency => ({ name, schemaType, schema: textOf(text), references: [] }),
  );
  const find = compileValidator({ schemaType, schema: textOf(schema), references: [] }, dependencies);
  return (content: Uint8Array | string, indexes: Buffer | null = null) => find(Buffer.from(content), indexes);
}

test('an Avro value with every type passes validation, and every truncation of it fails', () => {
  const schema = {
    type: 'record',
    name: 'All',
    fields: [
      { name: 'none', type: 'null' },
      { name: 'int', type: 'int' },
      { name: 'long', type: 'long' },
      { name: 'numbers', type: { type: 'array', items: ['float', 'double'] } },
      { name: 'yes', type: 'boolean' },
      { name: 'bytes', type: 'bytes' },
      { name: 'map', type: { type: 'map', values: 'string' } },
      { name: 'kind', type: { type: 'enum', name: 'Kind', symbols: ['A', 'B'] } },
      { name: 'four', type: { type: 'fixed', name: 'Four', size: 4 } },
      { name: 'next', type: ['null', 'All'], default: null },
    ],
  };
  const find = mismatchesOf('AVRO', schema);
  const value = {
    none: null,
    int: -(2 ** 31),
    long: 2n ** 63n - 1n,
    numbers: [{ float: 0.5 }, { double: 1e300 }],
    yes: true,
    bytes: '\u00ff',
    map: { a: 'ä'.repeat(50), b: 'x' },
    kind: 'B',
    four: 'abcd',
    next: null,
  };
  const bytes = parseAvro(JSON.stringify(schema), [], true).encode({ ...value, next: { All: value } });
  assert.equal(find(bytes), null);
  for (let end = 0; end < bytes.length; end++) assert.notEqual(find(bytes.subarray(0, end)), null, `${end} bytes`);
  assert.equal(find(Buffer.concat([bytes, Buffer.of(0)])), '1 bytes are left over');
});

test('an Avro validation error includes the path', () => {
  const inner = { type: 'record', name: 'Inner', fields: [{ name: 'size', type: 'int' }] };
  const field = (type: unknown) => ({ type: 'record', name: 'R', fields: [{ name: 'a', type }] });
  const cases: [unknown, readonly number[], string][] = [
    [inner, [0xff, 0xff, 0xff, 0xff, 0xff, 1], 'a.size: an int has more than 32 bits'],
    [['null', 'int'], [4], 'a: the schema has no branch 2'],
    [{ type: 'enum', name: 'E', symbols: ['A'] }, [1], 'a: the schema has no symbol -1'],
    ['string', [1], 'a: a length is negative'],
    ['string', [2, 0xff], 'a string is not valid UTF-8'],
    ['boolean', [2], 'a: a boolean is neither 0 nor 1'],
    [{ type: 'array', items: 'null' }, [0x80, 0x89, 0x7a, 0], 'a: it has 1000000 empty values'],
    ['long', Array(11).fill(0x80), 'a: a number is longer than 64 bits'],
  ];
  for (const [type, bytes, reason] of cases)
    assert.equal(mismatchesOf('AVRO', field(type))(Buffer.from(bytes)), reason);
  const tree = { type: 'record', name: 'T', fields: [{ name: 'next', type: ['null', 'T'] }] };
  assert.match(mismatchesOf('AVRO', tree)(new Uint8Array(100_000).fill(2))!, /it has more than 500 levels$/);
});

test('for any bytes, validation is at least as strict as the decoder', () => {
  const random = new SeededRandom(7);
  const schemas = new AvroSchemas(random);
  const stricter = /neither 0 nor 1|more than 32 bits|not valid UTF-8/;
  let fitting = 0;
  for (let round = 0; round < 50; round++) {
    const { writer } = schemas.pair();
    const parsed = tryOrUndefined(() => parseAvro(writer, [], false));
    if (parsed === undefined) continue;
    const find = mismatchesOf('AVRO', writer);
    for (let length = 0; length < 20; length++) {
      const bytes = Buffer.from(Array.from({ length }, () => random.below([1, 3, 256][length % 3]!)));
      const misfit = find(bytes);
      const isDecoded = tryOrUndefined(() => ({ value: parsed.decode(bytes) })) !== undefined;
      if (misfit === null) fitting++;
      assert.ok(isDecoded === (misfit === null) || (isDecoded && stricter.test(misfit!)), `${writer} ${misfit}`);
    }
  }
  assert.ok(fitting > 10, `${fitting} fit`);
});

function tryOrUndefined<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

test('plain Avro bytes have no length prefix, and Avro types may come from other schemas', () => {
  assert.equal(mismatchesOf('AVRO', '"bytes"')('anything'), null);
  const user = { type: 'record', name: 'a.User', fields: [{ name: 'name', type: 'string' }] };
  const find = mismatchesOf('AVRO', { type: 'array', items: 'a.User' }, { 'a.User': user });
  assert.equal(find(Buffer.from([2, 2, 0x78, 0])), null);
  assert.equal(find(Buffer.from([2, 6, 0x78, 0])), 'name: unexpected end of data');
});

const proto = `syntax = "proto3"; import "other.proto";
message A {
  string name = 1; int64 count = 2; repeated int32 list = 3; map<string, Other> others = 4; double part = 5;
  A next = 6; Kind kind = 7; repeated fixed32 fours = 8;
  message In { bool yes = 1; }
}
enum Kind { NONE = 0; SOME = 1; }
message B { A a = 1; }`;
const other = 'syntax = "proto3"; message Other { uint32 id = 1; }';

test('a Protobuf value of every type is valid, and a corrupt one is not', () => {
  const dependency: Dependency = { name: 'other.proto', schemaType: 'PROTOBUF', schema: other, references: [] };
  const find = mismatchesOf('PROTOBUF', proto, { 'other.proto': other });
  const value = { name: 'ä', count: '-5', list: [1, -2], others: { x: { id: 7 } }, part: 0.5, kind: 1, fours: [1, 2] };
  const bytes = parseProtobuf(proto, [dependency]).encode({ ...value, next: value });
  assert.equal(find(bytes), null);
  // The value ends with an eight-byte field.
  for (let length = 1; length < 10; length++)
    assert.equal(find(bytes.subarray(0, bytes.length - length)), 'unexpected end of data');
});

test('Protobuf message indexes precede the value or are in the header', () => {
  const find = mismatchesOf('PROTOBUF', proto, { 'other.proto': other });
  const yes = Buffer.from([8, 1]);
  assert.equal(find(Buffer.from([4, 0, 0, ...yes])), null);
  assert.equal(find(yes, Buffer.from([4, 0, 0])), null);
  assert.equal(find(yes, Buffer.alloc(0)), 'field name is encoded as another type');
  assert.equal(find(Buffer.from([2, 6, ...yes])), 'the schema has no message 3');
  assert.equal(find(Buffer.from([1])), 'its message index is negative');
});

test('a Protobuf value may have unknown fields, and must have the required ones', () => {
  const group =
    'syntax = "proto2"; message M { required int32 id = 1; optional group G = 2 { optional string s = 1; } }';
  const find = mismatchesOf('PROTOBUF', group);
  assert.equal(find(Buffer.from([0, 8, 1, 19, 10, 1, 0x78, 20])), null);
  assert.equal(find(Buffer.from([0, 8, 1, 19, 10, 1, 0x78])), 'unexpected end of data');
  assert.equal(find(Buffer.from([0, 19, 20])), 'the required field id is missing');
  const unknown = [0x50, 5, 0x59, 1, 2, 3, 4, 5, 6, 7, 8, 0x62, 1, 0, 0x6d, 1, 2, 3, 4, 0x73, 0x50, 5, 0x74];
  assert.equal(find(Buffer.from([0, 8, 1, ...unknown])), null);
  assert.equal(find(Buffer.from([0, 8, 1, 0x56])), 'field 10 has no valid encoding');
  assert.match(find(Buffer.from([0, 8, 1, ...Array(1000).fill(0x53)]))!, /more than 100 levels/);
});

test('JSON values are validated against their schema, with drafts and references', () => {
  const order = {
    $id: 'http://shop/schemas/order.json',
    type: 'object',
    properties: { total: { type: 'number', minimum: 0, exclusiveMinimum: true }, buyer: { $ref: 'user.json' } },
    required: ['total', 'toString'],
  };
  const user = { type: 'object', properties: { name: { type: 'string', pattern: '^[\\w\\-]+$' } } };
  const find = mismatchesOf('JSON', order, { 'user.json': user });
  assert.equal(find('{"total": 5, "toString": 1, "buyer": {"name": "a-b"}}'), null);
  assert.equal(find('{"total": 5}'), 'it must have the property toString');
  assert.equal(find('{"total": 0, "toString": 1}'), '/total must be > 0');
  assert.match(find('{"total": 5, "toString": 1, "buyer": {"name": "a b"}}')!, /^\/buyer\/name must match /);
  assert.match(find('{"total"')!, /^it is not JSON/);
  assert.match(find(Buffer.from([0x22, 0xff, 0x22]))!, /^it is not JSON/);
  const tuple = {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    prefixItems: [{ type: 'string' }],
    items: false,
  };
  assert.equal(mismatchesOf('JSON', tuple)('["a"]'), null);
  assert.equal(mismatchesOf('JSON', tuple)('["a", 1]'), '/1 must not be present');
});

test('JSON schemas may reference other schemas by URL, and themselves', () => {
  const tree = { $id: 'http://a/tree.json', type: 'object', properties: { next: { $ref: 'http://a/tree.json' } } };
  const find = mismatchesOf('JSON', { items: { $ref: 'http://a/tree.json#' } }, { 'tree.json': tree });
  assert.equal(find('[{"next": {"next": {}}}]'), null);
  assert.equal(find('[{"next": {"next": 5}}]'), '/0/next/next must be object');
  assert.throws(() => mismatchesOf('JSON', { $ref: 'nowhere.json' }), /there is no schema nowhere.json/);
});

test('each JSON Schema keyword has its own error message', () => {
  const cases: [object, string, string | null][] = [
    [{ enum: [1, { a: [1], b: 2 }] }, '{"b": 2.0, "a": [1]}', null],
    [{ const: 'a' }, '"b"', 'it must be the value in const'],
    [{ multipleOf: 0.01 }, '19.99', null],
    [{ multipleOf: 0.01 }, '19.995', 'it must be a multiple of 0.01'],
    [{ maxLength: 1 }, '"😀"', null],
    [{ uniqueItems: true }, '[{"a": 1, "b": 2}, {"b": 2, "a": 1}]', 'it must have no duplicate items'],
    [{ contains: { type: 'string' }, maxContains: 1 }, '["a", 1, "b"]', 'it must contain at most 1 matching items'],
    [{ dependentRequired: { a: ['b'] } }, '{"a": 1}', 'it must have the property b'],
    [{ propertyNames: { maxLength: 2 } }, '{"abc": 1}', '/abc must have at most 2 characters'],
    [{ anyOf: [{ items: { type: 'null' } }, false] }, '[[1]]', 'it must match any of 2 schemas'],
    [{ oneOf: [{ minimum: 1 }, { maximum: 1 }] }, '1', 'it must match only one of the schemas in oneOf'],
    [{ if: { minimum: 5 }, else: { not: { type: 'integer' } } }, '3', 'it must not match the schema in "not"'],
    [{ allOf: [{ properties: { a: true } }], unevaluatedProperties: false }, '{"a": 1}', null],
    [{ anyOf: [{ properties: { a: true } }], unevaluatedProperties: false }, '{"b": 1}', '/b must not be present'],
  ];
  for (const [schema, value, reason] of cases)
    assert.equal(mismatchesOf('JSON', { $schema: 'draft/2020-12', ...schema })(value), reason, JSON.stringify(schema));
});

test('an outer schema overrides the dynamic anchor of an inner one', () => {
  const tree = {
    $id: 'http://a/tree',
    $dynamicAnchor: 'node',
    properties: { next: { $dynamicRef: '#node' } },
  };
  const strict = {
    $schema: 'draft/2020-12',
    $dynamicAnchor: 'node',
    $ref: 'http://a/tree',
    unevaluatedProperties: false,
  };
  const find = mismatchesOf('JSON', strict, { tree });
  assert.equal(find('{"next": {"next": {}}}'), null);
  assert.equal(find('{"next": {"other": {}}}'), '/next/other must not be present');
});

test('a schema with very many properties is validated like any other', () => {
  const properties = Object.fromEntries(
    Array.from({ length: 10_000 }, (_, index) => [`f${index}`, { type: 'string' }]),
  );
  assert.equal(mismatchesOf('JSON', { properties })('{"f7": "", "f9999": 5}'), '/f9999 must be string');
});

test('fully encrypted payloads are accepted', () => {
  const encodingRules = [{ name: 'all', type: 'ENCRYPT_PAYLOAD' }];
  const content = { schemaType: 'AVRO', schema: '"int"', references: [], ruleSet: { encodingRules } } as const;
  assert.equal(compileValidator(content, [])(Buffer.from('secret'), null), null);
});
