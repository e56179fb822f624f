import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lineFormat, recordOf } from '#cli/kafka/console-producer/line-reader.ts';

const keyed = lineFormat(new Map([['parse.key', 'true']]));

test('invalid UTF-8 reaches the record unchanged', () => {
  const line = Buffer.from([0xff, 0x09, 0xfe, 0x00, 0x80]).toString('latin1');
  const { key, value } = recordOf('t', line, 1, keyed);
  assert.deepEqual(key, Buffer.from([0xff]));
  assert.deepEqual(value, Buffer.from([0xfe, 0x00, 0x80]));
});

test('separators and markers may hold any characters', () => {
  const format = lineFormat(
    new Map([
      ['parse.key', 'true'],
      ['parse.headers', 'TRUE'],
      ['key.separator', '€'],
      ['headers.delimiter', 'ü'],
      ['headers.key.separator', '=>'],
      ['null.marker', '∅'],
    ]),
  );
  const record = recordOf('t', Buffer.from('a=>1,ß=>∅ü∅€v').toString('latin1'), 1, format);
  assert.equal(record.key, null);
  assert.deepEqual(record.value, Buffer.from('v'));
  assert.deepEqual(record.headers, [
    { key: 'a', value: Buffer.from('1') },
    { key: 'ß', value: null },
  ]);
});
