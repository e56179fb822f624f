import assert from 'node:assert/strict';
import { test } from 'node:test';
import { plainRecordWalk } from '#engine/log/validation/walk-records.ts';

/** Walks one record with these bytes after its attributes. Numbers are in zig-zag form, so 2 is 1 and 1 is -1. */
function faultOf(...fields: number[]): string | null {
  const record = [2 * (fields.length + 1), 0, ...fields];
  // As in a request, other bytes follow the record.
  return plainRecordWalk.walk(Uint8Array.of(...record, 0, 0, 0, 0), 0, record.length, 1);
}

test('the smallest records are valid, with null, empty and one-byte keys and values', () => {
  for (const key of [[1], [0], [2, 9]])
    for (const value of [[1], [0], [2, 9]]) assert.equal(faultOf(0, 0, ...key, ...value, 0), null);
});

test('a malformed record is rejected with the name of the field that leaves no room for the others', () => {
  const cases: [string, ...number[]][] = [
    ['record length', 0, 0, 1, 1],
    ['timestamp delta', 0x80, 0, 0, 1, 1],
    ['offset delta', 0, 0x80, 0, 1, 1],
    ['offset delta', 0, 2, 1, 1, 0],
    ['key length', 0, 0, 0x80, 0, 1],
    ['key length', 0, 0, 3, 1, 0],
    ['key length', 0, 0, 2, 9, 1],
    ['key length', 0, 0, 120, 1, 0],
    ['value length', 0, 0, 1, 0x80, 0],
    ['value length', 0, 0, 1, 3, 0],
    ['value length', 0, 0, 1, 2, 9],
    ['record length', 0, 0, 1, 1, 2],
    ['record length', 0, 0, 1, 1, 0, 0],
  ];
  for (const [fault, ...fields] of cases) assert.equal(faultOf(...fields), fault, fields.join());
});
