import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAvro } from '#features/gateway/registry/avro/format.ts';
import { parseJsonSchema } from '#features/gateway/registry/json/format.ts';
import { parseProtobuf } from '#features/gateway/registry/protobuf/format.ts';

const avro = (schema: unknown) => parseAvro(JSON.stringify(schema), [], true);

const everything = avro({
  type: 'record',
  name: 'All',
  namespace: 'a',
  fields: [
    { name: 'whole', type: 'long' },
    { name: 'fraction', type: 'double' },
    { name: 'yes', type: 'boolean' },
    { name: 'text', type: 'string' },
    { name: 'bytes', type: 'bytes' },
    { name: 'list', type: { type: 'array', items: 'int' } },
    { name: 'map', type: { type: 'map', values: 'string' } },
    { name: 'kind', type: { type: 'enum', name: 'Kind', symbols: ['A', 'B'] } },
    { name: 'four', type: { type: 'fixed', name: 'Four', size: 4 } },
    { name: 'next', type: ['null', 'All'], default: null },
  ],
});
const value = {
  whole: 9_007_199_254_740_993n,
  fraction: 1.5,
  yes: true,
  text: 'ä',
  bytes: '\u00ff\u0000',
  list: [1, -2],
  map: { a: 'b' },
  kind: 'B',
  four: 'abcd',
  next: null,
};

test('a value of every Avro type round-trips', () => {
  const nested = { ...value, next: { 'a.All': value } };
  assert.deepEqual(everything.decode(everything.encode(nested)), nested);
});

test("the encoding is Avro's, with zigzag varints and defaults for missing fields", () => {
  const schema = avro({
    type: 'record',
    name: 'R',
    fields: [
      { name: 'a', type: 'int' },
      { name: 'b', type: 'string' },
      { name: 'c', type: ['null', 'string'], default: null },
    ],
  });
  assert.deepEqual([...schema.encode({ a: -3, b: 'hi' })], [5, 4, 104, 105, 0]);
});

test('values that do not match their schema are rejected with their path', () => {
  assert.throws(() => everything.encode({ ...value, list: [1, 'x'] }), /\/list\/1 is not a whole number/);
  assert.throws(() => everything.encode({ ...value, whole: 2n ** 63n }), /\/whole is not a number of type long/);
  assert.throws(() => everything.encode({}), /\/whole is missing/);
  assert.throws(() => everything.encode({ ...value, next: value }), /\/next is not \{"TYPE": value\}/);
});

test('decoding rejects truncated data, huge declared counts and excessive nesting', () => {
  const good = everything.encode(value);
  for (let end = 0; end < good.length; end++) assert.throws(() => everything.decode(good.subarray(0, end)));
  const empties = avro({ type: 'array', items: 'null' });
  // A block that declares 2^62 zero-length values.
  const claim = [...Array(8).fill(0xff), 0x7f, 0];
  assert.throws(() => empties.decode(Uint8Array.from(claim)), /too many empty values/);
  const tree = avro({ type: 'record', name: 'T', fields: [{ name: 'next', type: ['null', 'T'] }] });
  assert.throws(() => tree.decode(new Uint8Array(100_000).fill(2)), /more than 500 levels/);
});

test('a Protobuf value is prefixed with its message indexes', () => {
  const schema = parseProtobuf(
    'syntax = "proto3"; message A { string name = 1; int64 count = 2; message In { int32 id = 1; } } message B { bool yes = 1; }',
    [],
  );
  const bytes = schema.encode({ name: 'x', count: '5' });
  assert.deepEqual([...bytes], [0, 10, 1, 120, 16, 5]);
  assert.deepEqual(schema.decode(bytes), { name: 'x', count: '5' });
  assert.deepEqual(schema.decode(Uint8Array.of(2, 2, 8, 1)), { yes: true });
  assert.deepEqual(schema.decode(Uint8Array.of(4, 0, 0, 8, 7)), { id: 7 });
  assert.throws(() => schema.decode(Uint8Array.of(2, 20, 8, 1)), /has no message 10/);
  assert.throws(() => schema.encode(5), /not an object/);
});

test('JSON keeps the digits of large numbers', () => {
  const schema = parseJsonSchema('{}', [], true);
  const text = '{"a":123456789012345678901}';
  assert.equal(Buffer.from(schema.encode(schema.decode(Buffer.from(text)))).toString(), text);
});

test('JSON Schema validation terminates for any schema', () => {
  const encode = (schema: object, value: unknown) => parseJsonSchema(JSON.stringify(schema), [], false).encode(value);
  assert.throws(() => encode({ pattern: '^(a+)+\\1$' }, `${'a'.repeat(60)}b`), {
    code: 42203,
    message: /takes more than/,
  });
  assert.throws(() => encode({ properties: { a: { minimum: 2 } } }, { a: 1 }), { code: 42203, message: /\/a must/ });
});
