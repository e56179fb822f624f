/**
 * A Protobuf schema may arrive as source, as a compiled descriptor, or as source printed from that. All are equivalent.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary, toBinary } from '@bufbuild/protobuf';
import { type FileDescriptorProto, FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { compile } from '#features/gateway/registry/protobuf/compile.ts';
import { parseProtobuf } from '#features/gateway/registry/protobuf/format.ts';
import { knownFiles } from '#features/gateway/registry/protobuf/known-files.ts';
import { readSchema } from '#features/gateway/registry/protobuf/read-schema.ts';
import type { Dependency } from '#features/gateway/registry/schema-format.ts';
import { registryWith } from './memory-registry.ts';

const compiled = (schema: string, dependencies: readonly Dependency[] = []): FileDescriptorProto =>
  fromBinary(
    FileDescriptorProtoSchema,
    Buffer.from(parseProtobuf(schema, dependencies).formatted('serialized'), 'base64'),
  );

const dependency = (name: string, schema: string): Dependency => ({
  name,
  schema,
  schemaType: 'PROTOBUF',
  references: [],
});

/** Formatted as Confluent's registry returns it, with an entry in every section. */
const wellLaidOut = `syntax = "proto3";
package shop;

import "google/protobuf/descriptor.proto";
import public "google/protobuf/timestamp.proto";

option java_package = "org.example";
option (owner) = {
  name: "Ada \\"the first\\"",
  teams: [
    "a",
    "b"
  ]
};

message Order {
  reserved 9, 20 to 30, 1000 to max;
  reserved "gone";

  option deprecated = true;

  string id = 1 [json_name = "ID"];
  map<string, Part> parts = 2 [
    deprecated = true,
    (owner).name = "Bob"
  ];

  oneof price {
    double limit = 3;
    int64 tick = 4;
  }

  message Part {
    google.protobuf.Timestamp at = 1;
  
    enum Kind {
      NONE = 0;
    }
  }
}
enum Side {
  option allow_alias = true;
  NONE = 0;
  EMPTY = 0;
}

extend google.protobuf.FileOptions {
  Owner owner = 50001;
}

service Calls {
  rpc Get (Order) returns (stream Order) {
    option idempotency_level = NO_SIDE_EFFECTS;
  };
}
`.replace('message Order {', 'message Owner {\n  string name = 1;\n  repeated string teams = 2;\n}\nmessage Order {');

test('a schema formatted as by Confluent’s registry is returned unchanged', () =>
  assert.equal(parseProtobuf(wellLaidOut, [], true).canonical, wellLaidOut));

test('a compiled file lists the synthetic oneofs of optional fields last, and represents maps as repeated messages', () => {
  const [order] = compiled(
    'syntax = "proto3"; message Order { optional string id = 1; oneof price { double limit = 2; int64 tick = 3; } map<string, Price> price_by_day = 4; message Price {} }',
  ).messageType;
  assert.deepEqual(
    order!.oneofDecl.map(({ name }) => name),
    ['price', '_id'],
  );
  const places = order!.field.map(({ name, oneofIndex }) => [name, oneofIndex]);
  assert.deepEqual(places, [
    ['id', 1],
    ['price_by_day', 0],
    ['limit', 0],
    ['tick', 0],
  ]);
  assert.deepEqual(
    order!.nestedType.map(({ name }) => name),
    ['Price', 'PriceByDayEntry'],
  );
  assert.equal(order!.nestedType[1]!.options?.mapEntry, true);
  assert.equal(order!.field[1]!.typeName, '.Order.PriceByDayEntry');
});

test('custom options round-trip through the compiled file', () => {
  const schema = `syntax = "proto3"; package shop; import "google/protobuf/descriptor.proto";
    extend google.protobuf.FieldOptions { string note = 50001; repeated Owner owners = 50002; bytes raw = 50003; }
    message Owner { string name = 1; sint64 level = 2; }
    message A { string a = 1 [(note) = "x", (owners) = { name: "Ada" level: -5 }, (owners) = { name: "Bob" }, (raw) = "\\377"]; }`;
  const options = compiled(schema).messageType[1]!.field[0]!.options!;
  const fields = options.$unknown!.map(({ no, data }) => [no, Buffer.from(data).toString('latin1')]);
  assert.deepEqual(fields, [
    [50001, '\x01x'],
    [50002, '\x07\n\x03Ada\x10\t'],
    [50002, '\x05\n\x03Bob'],
    [50003, '\x01\xff'],
  ]);
  const again = parseProtobuf(parseProtobuf(schema, []).formatted('serialized'), []);
  assert.equal(again.normalized(), parseProtobuf(schema, []).normalized());
});

test('undefined custom options stay in the schema text, as in Confluent’s registry', () => {
  const schema =
    'syntax = "proto3"; import "google/api/http.proto"; message A { string a = 1 [(unknown.rule).len = 5]; }';
  assert.match(parseProtobuf(schema, [], true).canonical, /\[\(unknown\.rule\)\.len = 5\]/);
  assert.deepEqual(compiled(schema).dependency, []);
});

test('all files that clients treat as well-known can be imported', () => {
  const names = [...knownFiles().files.keys()];
  assert.equal(names.length, 30);
  const imports = names.map((name) => `import "${name}";`).join(' ');
  const schema = `syntax = "proto3"; ${imports} message A { google.type.Money m = 1 [(confluent.field_meta).tags = "PII"]; }`;
  const parsed = parseProtobuf(schema, [], true);
  const value = { m: { currency_code: 'EUR', units: '5', nanos: 0 } };
  assert.deepEqual(parsed.decode(parsed.encode(value)), value);
});

const shop = `syntax = "proto3"; package shop; option java_package = "org.example"; option java_multiple_files = true;
  enum Side { SIDE_UNKNOWN = 0; SIDE_BUY = 1; }
  message Order { Side side = 2; string id = 1; map<string, Line> lines = 3; message Line { int32 n = 1; } }`;
const sameShop = `syntax = "proto3"; package shop; option java_multiple_files = true; option java_package = "org.example";
  message Order { repeated .shop.Order.LinesEntry lines = 3; string id = 1 [json_name = "id"]; .shop.Side side = 2;
    message Line { int32 n = 1; } message LinesEntry { option map_entry = true; string key = 1; .shop.Order.Line value = 2; } }
  enum Side { SIDE_BUY = 1; SIDE_UNKNOWN = 0; }`;

test('a schema has one normal form, however it is written', () => {
  const { canonical } = parseProtobuf(shop, []);
  const normal = parseProtobuf(shop, []).normalized();
  assert.notEqual(parseProtobuf(sameShop, []).canonical, canonical);
  assert.equal(parseProtobuf(sameShop, []).normalized(), normal);
  assert.equal(parseProtobuf(parseProtobuf(shop, []).formatted('serialized'), []).normalized(), normal);
  assert.equal(parseProtobuf(normal, []).normalized(), normal);
});

test('a map is compatible with its compiled list of entries, in both directions', () => {
  const [now, before] = [parseProtobuf(shop, []), parseProtobuf(sameShop, [])];
  assert.deepEqual([now.unreadable(before), before.unreadable(now)], [[], []]);
  const other = parseProtobuf(shop.replace('map<string, Line>', 'map<int32, Line>'), []);
  assert.deepEqual(
    other.unreadable(before).map(({ errorType }) => errorType),
    ['FIELD_SCALAR_KIND_CHANGED'],
  );
});

test('types are resolved through public imports, even in a file that defines no messages', () => {
  const inner = dependency('inner.proto', 'syntax = "proto3"; package a; message In { int32 n = 1; }');
  const outer = dependency('outer.proto', 'syntax = "proto3"; import public "inner.proto";');
  const schema = 'syntax = "proto3"; package a; import "outer.proto"; message Out { In in = 1; }';
  const parsed = parseProtobuf(schema, [inner, outer], true);
  assert.deepEqual(parsed.decode(parsed.encode({ in: { n: 5 } })), { in: { n: 5 } });
  assert.deepEqual(compiled(schema, [inner, outer]).dependency, ['outer.proto']);
  assert.deepEqual(parseProtobuf(outer.schema, [inner]).decode(Uint8Array.of(0, 8, 7)), { n: 7 });
});

test('groups, defaults and editions are compiled', () => {
  const [message] = compiled(`syntax = "proto2"; message M { optional group Result = 1 { required string url = 2; }
    optional bytes raw = 3 [default = "\\001\\xffx"]; optional int32 n = 4 [default = -0x10]; optional float f = 5 [default = inf]; }`).messageType;
  assert.deepEqual(
    message!.field.map(({ name, defaultValue }) => [name, defaultValue]),
    [
      ['raw', '\\001\\377x'],
      ['n', '-16'],
      ['f', 'inf'],
      ['result', ''],
    ],
  );
  const schema = `edition = "2023"; message M { M m = 1 [features.message_encoding = DELIMITED]; int32 n = 2; }`;
  const parsed = parseProtobuf(schema, [], true);
  assert.match(parsed.canonical, /^edition = "2023";\n/);
  assert.deepEqual([...parsed.encode({ m: { n: 5 } })], [0, 11, 16, 5, 12]);
});

test('an Any value of an unknown type is shown by its type name', () => {
  const parsed = parseProtobuf(
    'syntax = "proto3"; import "google/protobuf/any.proto"; message A { google.protobuf.Any any = 1; }',
    [],
  );
  const any = Buffer.concat([Buffer.from([10, 3]), Buffer.from('x/B'), Buffer.from([18, 2, 8, 1])]);
  assert.deepEqual(parsed.decode(Buffer.concat([Buffer.of(0, 10, any.length), any])), { any: { '@type': 'x/B' } });
});

test("values use Protobuf's JSON mapping", () => {
  const schema = `syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/struct.proto";
    message A { google.protobuf.Timestamp at = 1; google.protobuf.Struct any = 2; int64 n = 3; map<string, google.protobuf.Timestamp> more = 4; }`;
  const parsed = parseProtobuf(schema, []);
  const value = {
    at: '1970-01-01T00:00:05Z',
    any: { a: [1, null] },
    n: '9223372036854775807',
    more: { x: '1970-01-01T00:00:05Z' },
  };
  assert.deepEqual(parsed.decode(parsed.encode(value)), value);
  assert.deepEqual(parsed.decode(parsed.encode({ ...value, n: 9223372036854775807n })), value);
  assert.throws(() => parsed.encode({ at: { seconds: 5 } }), /google.protobuf.Timestamp/);
  assert.throws(() => parsed.encode({ misspelt: 5 }), /"misspelt" is unknown/);
});

test('a normalized lookup by compiled file finds a schema that was registered as text', async () => {
  const { registry, register } = registryWith();
  const id = await register('orders', 'PROTOBUF', shop);
  // Like protoc, this gives every field a JSON name.
  const definitions = readSchema(shop, []);
  const compiled = toBinary(FileDescriptorProtoSchema, compile(definitions.file, 'shop.proto', definitions));
  const schema = Buffer.from(compiled).toString('base64');
  const content = { schemaType: 'PROTOBUF', schema, references: [] } as const;
  assert.equal((await registry.find('orders', content, true, 'without')).id, id);
  await assert.rejects(registry.find('orders', content, false, 'without'), { code: 40403 });
});

test('a compiled file is found even if Confluent’s registry stored it without its custom options', async () => {
  const { registry, register } = registryWith();
  const schema = (option: string) =>
    `syntax = "proto3"; package shop; import "rules.proto"; message A { string a = 1${option}; }`;
  const rules =
    'syntax = "proto3"; import "google/protobuf/descriptor.proto"; extend google.protobuf.FieldOptions { int32 most = 50001; }';
  await register('rules', 'PROTOBUF', rules);
  const references = [{ name: 'rules.proto', subject: 'rules', version: 1 }];
  const stored = { schemaType: 'PROTOBUF', schema: parseProtobuf(schema(''), []).canonical, references } as const;
  const { id } = await registry.register('a', { content: stored, normalize: false });
  const sent = parseProtobuf(schema(' [(most) = 5]'), [dependency('rules.proto', rules)]).formatted('serialized');
  const found = await registry.find('a', { ...stored, schema: sent }, true, 'without');
  assert.equal(found.id, id);
});

test('a schema that an earlier release stored in its own layout is found and keeps its id', async () => {
  const { registry, register } = registryWith();
  const schema = 'syntax = "proto3";\npackage shop;\nenum Kind {\n  NONE = 0;\n}\nmessage A {\n  Kind kind = 1;\n}\n';
  const stored = { schemaType: 'PROTOBUF', schema, references: [], deleted: false } as const;
  const value = { ...stored, subject: 's', version: 1, id: 7 };
  registry.state.apply({ kind: 'schema', subject: 's', version: 1, value });
  assert.notEqual(parseProtobuf(schema, []).canonical, schema);
  assert.equal(await register('s', 'PROTOBUF', schema.replaceAll('\n', ' ')), 7);
  assert.equal(await register('t', 'PROTOBUF', `${schema} // the same`), 7);
  assert.equal(registry.byId(7).schema, schema);
});
