import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DeserializeError, deserializerOf } from '#cli/kafka/console-consumer/deserializers.ts';

const read = (name: string, hex: string) =>
  deserializerOf(`org.apache.kafka.common.serialization.${name}Deserializer`)(Buffer.from(hex, 'hex'));

test('values are shown as Java shows them', () => {
  const shown: readonly (readonly [string, string, string])[] = [
    ['Short', 'fffe', '-2'],
    ['Integer', '80000000', '-2147483648'],
    ['Long', '7fffffffffffffff', '9223372036854775807'],
    ['Float', '3dcccccd', '0.1'],
    ['Float', '4b800000', '1.6777216E7'],
    ['Double', '3ff0000000000000', '1.0'],
    ['Boolean', '01', 'true'],
    ['Bytes', '41005cff', 'A\\x00\\x5C\\xFF'],
    [
      'UUID',
      Buffer.from('01234567-89AB-cdef-0123-456789abcdef').toString('hex'),
      '01234567-89ab-cdef-0123-456789abcdef',
    ],
  ];
  for (const [name, hex, text] of shown) assert.equal(read(name, hex), text, name);
  assert.deepEqual(read('ByteArray', 'ff00'), Buffer.from([0xff, 0]));
});

test('values of the wrong size and unknown classes are rejected', () => {
  for (const name of ['Short', 'Integer', 'Long', 'Float', 'Double', 'Boolean', 'UUID', 'Void']) {
    assert.throws(() => read(name, '010203'), DeserializeError, name);
  }
  assert.throws(() => deserializerOf('com.example.Mine'), /com\.example\.Mine/);
  assert.throws(() => deserializerOf('org.apache.kafka.common.serialization.constructor'), /constructor/);
});
