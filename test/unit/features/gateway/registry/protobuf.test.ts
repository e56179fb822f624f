import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { parseProtobuf } from '#features/gateway/registry/protobuf/format.ts';
import { type Dependency, InvalidSchema } from '#features/gateway/registry/schema-format.ts';

const message = (fields: string, more = '') => `syntax = "proto3"; package shop; message Order { ${fields} } ${more}`;
const reasons = (before: string, after: string, [old, now]: Dependency[][] = [[], []]) =>
  parseProtobuf(after, now!)
    .unreadable(parseProtobuf(before, old!))
    .map(({ errorType }) => errorType);

const follows: readonly [string, string, string, string[]][] = [
  ['adding a field', 'string a = 1;', 'string a = 1; int32 b = 2;', []],
  ['removing a field', 'string a = 1; int32 b = 2;', 'string a = 1;', []],
  ['changing int32 to int64', 'int32 a = 1;', 'int64 a = 1;', []],
  ['changing int32 to sint32', 'int32 a = 1;', 'sint32 a = 1;', ['FIELD_SCALAR_KIND_CHANGED']],
  ['making an unlabelled numeric field repeated', 'int32 a = 1;', 'repeated int32 a = 1;', []],
  [
    'making an optional numeric field repeated',
    'optional int32 a = 1;',
    'repeated int32 a = 1;',
    ['FIELD_NUMERIC_LABEL_CHANGED'],
  ],
  ['making a string field repeated', 'string a = 1;', 'repeated string a = 1;', []],
  ['moving one field into a new oneof', 'string a = 1;', 'oneof x { string a = 1; int32 b = 2; }', []],
  [
    'moving two fields into a oneof',
    'string a = 1; int32 b = 2;',
    'oneof x { string a = 1; int32 b = 2; }',
    ['MULTIPLE_FIELDS_MOVED_TO_ONEOF'],
  ],
  [
    'removing a field from a oneof',
    'oneof x { string a = 1; int32 b = 2; }',
    'oneof x { string a = 1; }',
    ['ONEOF_FIELD_REMOVED'],
  ],
  ['marking fields as optional', 'string a = 1; string b = 2;', 'optional string a = 1; optional string b = 2;', []],
  [
    'changing the value type of a map',
    'map<string, int32> a = 1;',
    'map<string, string> a = 1;',
    ['FIELD_SCALAR_KIND_CHANGED'],
  ],
];

for (const [what, before, after, expected] of follows) {
  test(`Protobuf compatibility: ${what}`, () => assert.deepEqual(reasons(message(before), message(after)), expected));
}

test('changes to required fields are reported as in Confluent’s registry', () => {
  const old = (field: string) => `syntax = "proto2"; message Order { ${field} }`;
  const change = ['FIELD_NUMERIC_LABEL_CHANGED'];
  assert.deepEqual(reasons(old('optional int32 a = 1;'), old('required int32 a = 1;')), change);
  assert.deepEqual(reasons(old('required int32 a = 1;'), old('optional int32 a = 1;')), change);
  assert.deepEqual(reasons(old('optional string a = 1;'), old('required string a = 1;')), []);
  assert.deepEqual(reasons(old(''), old('required string a = 1;')), ['REQUIRED_FIELD_ADDED']);
  assert.deepEqual(reasons(old('required string a = 1;'), old('')), ['REQUIRED_FIELD_REMOVED']);
});

test('missing messages and packages are reported', () => {
  assert.deepEqual(reasons(message('', 'message Other {}'), message('')), ['MESSAGE_REMOVED']);
  assert.deepEqual(reasons(message(''), message('').replace('shop', 'store')), ['PACKAGE_CHANGED']);
});

test('the compatibility check includes types from referenced schemas', () => {
  const other = (type: string): Dependency[] => [
    {
      name: 'item.proto',
      schemaType: 'PROTOBUF',
      references: [],
      schema: `syntax = "proto3"; package shop; message Item { ${type} id = 1; }`,
    },
  ];
  const order = 'syntax = "proto3"; package shop; import "item.proto"; message Order { repeated Item items = 1; }';
  assert.deepEqual(reasons(order, order, [other('int32'), other('uint32')]), []);
  assert.deepEqual(reasons(order, order, [other('int32'), other('string')]), ['FIELD_SCALAR_KIND_CHANGED']);
  assert.throws(() => parseProtobuf(order, []), /imports item\.proto, which is not one of its references/);
});

test('well-known types need no reference', () => {
  const schema =
    'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message A { google.protobuf.Timestamp at = 1; }';
  assert.deepEqual(reasons(schema, schema), []);
});

test('whitespace and comments are ignored', () => {
  const short = 'syntax="proto3";message A{string a=1;/* one */ map<string,int32> b=2 [deprecated=true];}';
  const long = `// People write it
syntax = "proto3";\r\n
message A {
  string a = 1; // a text
  map<string, int32> b = 2 [deprecated = true];
}
`;
  assert.equal(parseProtobuf(short, []).canonical, parseProtobuf(long, []).canonical);
});

test('a compiled file is the same schema as its text', () => {
  const text = message(
    'repeated Item items = 1; map<string, int64> counts = 2; optional string note = 3; oneof by { string name = 4; Kind kind = 5; } message Item { bytes id = 1; } reserved 9;',
    'enum Kind { NONE = 0; SOME = 1; }',
  );
  const compiled = parseProtobuf(text, []).formatted('serialized');
  assert.match(compiled, /^[A-Za-z0-9+/]+=*$/);
  const again = parseProtobuf(compiled, []);
  assert.deepEqual(again.unreadable(parseProtobuf(text, [])), []);
  assert.deepEqual(parseProtobuf(text, []).unreadable(again), []);
  assert.equal(again.formatted('serialized'), compiled);
});

test('an invalid schema is refused with the reason', () => {
  for (const text of ['message', 'syntax = "proto3"; message A { Unknown a = 1; }', 'AAAA'])
    assert.throws(() => parseProtobuf(text, []), InvalidSchema, text);
});

test('deeply nested schemas and compiled files with invalid names are rejected', () => {
  const deep = `syntax = "proto3"; ${'message A { '.repeat(90_000)}${'}'.repeat(90_000)}`;
  const lists = `syntax = "proto3"; option (a) = ${'['.repeat(90_000)};`;
  const parts = `syntax = "proto3"; package ${'a.'.repeat(90_000)}a;`;
  for (const text of [deep, lists, parts]) assert.throws(() => parseProtobuf(text, []), /more than 200/);
  const names = create(FileDescriptorProtoSchema, { messageType: [{ name: 'A; B' }] });
  const schema = Buffer.from(toBinary(FileDescriptorProtoSchema, names)).toString('base64');
  assert.throws(() => parseProtobuf(schema, []), InvalidSchema);
});

test('unusable schemas are rejected on registration, but still load if already stored', () => {
  const unusable = [
    'int32 a = 1; int32 b = 1;',
    'int32 a = 1; string a = 2;',
    'int32 a = 19000;',
    'reserved 5 to 7; int32 a = 6;',
    'reserved "a"; int32 a = 6;',
  ];
  for (const fields of unusable) {
    assert.throws(() => parseProtobuf(message(fields), [], true), InvalidSchema, fields);
    assert.ok(parseProtobuf(message(fields), []).canonical.includes('message Order'));
  }
});
