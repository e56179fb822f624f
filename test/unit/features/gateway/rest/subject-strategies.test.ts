import assert from 'node:assert/strict';
import { test } from 'node:test';
import { subjectBy } from '#features/gateway/rest/v3/subject-strategies.ts';

const of = { topic: 'orders', part: 'value' } as const;

test('a subject is named after the topic, the record type, or both', () => {
  const avro = JSON.stringify({ type: 'record', name: 'Order', namespace: 'shop', fields: [] });
  assert.equal(subjectBy('TOPIC_NAME', of, undefined, 'AVRO'), 'orders-value');
  assert.equal(subjectBy('RECORD_NAME', of, avro, 'AVRO'), 'shop.Order');
  assert.equal(subjectBy('TOPIC_RECORD_NAME', of, avro, 'AVRO'), 'orders-shop.Order');
  assert.equal(subjectBy('RECORD_NAME', of, '{"title":"Order"}', 'JSON'), 'Order');
  const proto =
    '/* message Old {} */\nsyntax = "proto3"; // message Other {}\npackage shop.v1;\nmessage Order {}\nmessage Item {}';
  assert.equal(subjectBy('RECORD_NAME', of, proto, 'PROTOBUF'), 'shop.v1.Order');
});

test('a schema without a name is refused', () => {
  for (const schema of ['"string"', '{"type":"string"}', '{', undefined])
    assert.throws(() => subjectBy('RECORD_NAME', of, schema, 'AVRO'), { code: 400 });
  assert.throws(() => subjectBy('RECORD_NAME', of, '/* '.repeat(300_000), 'PROTOBUF'), { code: 400 });
});
