import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as v from 'valibot';
import { fields, finite, mapOf, readShape, type Shape, whole } from '#engine/base/json-shapes.ts';

test('a fault has its path and what the value must be, but never the value', () => {
  const shape = fields<{ all: { id: number }[] }>({ all: v.array(fields({ id: whole(1, 9) })) });
  const cases: [Shape<unknown>, string, string, string][] = [
    [shape, '{"all": [{"id": 1}, {"id": "secret"}]}', '/all/1/id', 'must be a whole number from 1 to 9'],
    [shape, '{}', '/all', 'must be a list'],
    [fields<object>({}), '[]', '', 'must be an object'],
    [mapOf(finite), '{"rate": 1e999}', '/rate', 'must be a number'],
  ];
  for (const [each, json, path, message] of cases)
    assert.throws(() => readShape(each, JSON.parse(json)), { path, message });
});

test('a map keeps the keys that objects inherit', () => {
  const value = JSON.parse('{"constructor": "a", "prototype": "b", "__proto__": "c"}');
  assert.deepEqual(readShape(mapOf(v.string()), value), value);
});

test('nothing is checked after the first fault', () => {
  let checkCount = 0;
  assert.throws(() => readShape(v.array(v.custom(() => ++checkCount < 3)), Array(1000).fill(0)), { path: '/2' });
  assert.equal(checkCount, 3);
});
