import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as v from 'valibot';
import { readJsonText } from '#features/gateway/http/json-text.ts';
import {
  anything,
  flag,
  int32,
  integer,
  listOf,
  mapOf,
  object,
  oneOf,
  optional,
  readValue,
  type Shape,
  scalar,
  settable,
  text,
  time,
} from '#features/gateway/http/shapes.ts';

const read = (shape: Shape<unknown>, json: string) => readValue(shape, readJsonText(json), 'it');

test('an optional field may also be null, which is how Java clients write unset fields', () => {
  const shape = object({ a: optional(text), b: settable(int32), c: settable(int32) });
  assert.deepEqual(read(shape, '{"a": null, "b": null}'), { a: undefined, b: null, c: undefined });
});

test('values of other types are refused with 400, and missing ones with 422', () => {
  const cases: [Shape<unknown>, string, number, RegExp][] = [
    [text, '5', 400, /it must be a text, not 5/],
    [text, 'null', 422, /it is missing/],
    [flag, '"true"', 400, /true or false/],
    [int32, '2147483648', 400, /a whole number from -2147483648 to 2147483647, not 2147483648/],
    [int32, '"1"', 400, /a whole number/],
    [int32, '1.5', 400, /a whole number/],
    [integer(0), '9007199254740993', 400, /from 0 on, not 9007199254740993/],
    [oneOf('SET', 'DELETE'), '"delete"', 400, /one of SET, DELETE, not "delete"/],
    [listOf(text, 1), '[]', 422, /it must have/],
    [listOf(text), '{}', 400, /a list/],
    [object({}), '[]', 400, /an object/],
    [object({}), '1.0', 400, /an object/],
    [object({ a: anything }), '{}', 422, /a is missing/],
    [mapOf(text), '{"b": 1}', 400, /b must be a text/],
    [time, '"2026-12-24T03:30"', 400, /a time such as/],
    [time, '"-1"', 400, /a time such as/],
  ];
  for (const [shape, json, code, message] of cases) assert.throws(() => read(shape, json), { code, message });
});

test('values are converted to the type that their shape declares', () => {
  assert.equal(read(int32, '5.0'), 5);
  assert.deepEqual(
    ['5000', '1.50', 'true', '"a"'].map((json) => read(scalar, json)),
    ['5000', '1.50', 'true', 'a'],
  );
  assert.deepEqual(
    read(mapOf(v.nullable(text)), '{"a": null, "__proto__": "b"}'),
    JSON.parse('{"a": null, "__proto__": "b"}'),
  );
  assert.equal(read(time, '"2026-12-24T03:30:00+01:00"'), Date.UTC(2026, 11, 24, 2, 30));
});
