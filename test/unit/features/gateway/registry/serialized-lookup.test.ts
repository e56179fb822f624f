/** A Protobuf schema that was fetched with `format=serialized` is the same schema when a client sends it back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { registryOverHttp } from './memory-registry.ts';

const proto3 = (text: string): string => `syntax = "proto3";\n${text}`;
const bodyOf = (schema: string) => ({ schemaType: 'PROTOBUF', schema });
type Found = { readonly id: number; readonly schema: string };

const plain = proto3('message Parcel { string tracking_code = 1; }');
const schemas = {
  'a field whose JSON name differs': plain,
  'a stated JSON name': proto3('message A { string a_b = 1 [json_name = "aB"]; string c = 2 [json_name = "x"]; }'),
  'relative type names': proto3('package shop; message A { B b = 1; message B { E e = 1; } } enum E { X = 0; }'),
  'a map and a oneof': proto3(
    'message A { map<string, A> by_name = 1; oneof o { int32 x = 3; } optional int32 y = 2; }',
  ),
  'a known import': proto3('import "google/protobuf/timestamp.proto"; message A { google.protobuf.Timestamp t = 1; }'),
  'defaults and reservations': 'message A { reserved 4, 6 to 9; optional double d = 1 [default = 1.50]; }',
};

for (const [title, text] of Object.entries(schemas)) {
  test(`the descriptor of a schema with ${title} is found again, and gets no new ID`, async () => {
    const { ask } = registryOverHttp();
    const { id } = (await ask('POST', '/subjects/s/versions', bodyOf(text))) as Found;
    const { schema } = (await ask('GET', `/schemas/ids/${id}?format=serialized`)) as Found;
    for (const path of ['/subjects/s', '/subjects/s?normalize=true', '/subjects/s/versions'])
      assert.equal(((await ask('POST', path, bodyOf(schema))) as Found).id, id, path);
    assert.deepEqual(await ask('GET', '/subjects/s/versions'), [1]);
  });
}
