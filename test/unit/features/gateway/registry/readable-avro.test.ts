import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAvroSchema } from '#features/gateway/registry/avro/read-schema.ts';
import { readableAvro } from '#features/gateway/registry/avro/readable.ts';

const shown = (schema: object, value: unknown): unknown =>
  readableAvro(readAvroSchema(JSON.stringify(schema), new Map()), value);

test('decimals, times and UUIDs are shown in readable form', () => {
  const decimal = { type: 'bytes', logicalType: 'decimal', precision: 10, scale: 2 };
  assert.equal(shown(decimal, '\u0004\u00d2'), '12.34');
  assert.equal(shown(decimal, '\u00ff'), '-0.01');
  assert.equal(shown({ ...decimal, scale: 0 }, '\u0000'), '0');
  assert.equal(shown({ type: 'int', logicalType: 'date' }, 20_446), '2025-12-24');
  assert.equal(shown({ type: 'int', logicalType: 'time-millis' }, 11_400_123), '03:10:00.123');
  assert.equal(shown({ type: 'long', logicalType: 'timestamp-millis' }, 1_766_545_800_123), '2025-12-24T03:10:00.123Z');
  assert.equal(shown({ type: 'long', logicalType: 'timestamp-micros' }, -1), '1969-12-31T23:59:59.999999Z');
  assert.equal(
    shown({ type: 'long', logicalType: 'local-timestamp-nanos' }, 1_766_545_800_123_456_789n),
    '2025-12-24T03:10:00.123456789',
  );
  const uuid = { type: 'fixed', name: 'id', size: 16, logicalType: 'uuid' };
  assert.equal(shown(uuid, '\u0001'.repeat(16)), '01010101-0101-0101-0101-010101010101');
});

test('a value is readable within records, lists, maps and unions', () => {
  const date = { type: 'int', logicalType: 'date' };
  const fields = [
    { name: 'days', type: { type: 'array', items: ['null', date] } },
    { name: 'byName', type: { type: 'map', values: date } },
    { name: 'plain', type: 'int' },
  ];
  assert.deepEqual(
    shown({ type: 'record', name: 'r', fields }, { days: [null, { int: 0 }], byName: { a: 1 }, plain: 2 }),
    {
      days: [null, { int: '1970-01-01' }],
      byName: { a: '1970-01-02' },
      plain: 2,
    },
  );
});

test('a value that is invalid for its logical type is left unchanged', () => {
  assert.equal(shown({ type: 'bytes', logicalType: 'decimal', precision: 4 }, ''), '');
  assert.equal(shown({ type: 'string', logicalType: 'decimal' }, 'a'), 'a');
  assert.equal(shown({ type: 'int', logicalType: 'time-millis' }, -5), -5);
  assert.equal(shown({ type: 'long', logicalType: 'timestamp-millis' }, 2n ** 62n), 2n ** 62n);
  assert.equal(shown({ type: 'double', logicalType: 'date' }, 1.5), 1.5);
  assert.equal(shown({ type: 'int', logicalType: 'constructor' }, 1), 1);
});
