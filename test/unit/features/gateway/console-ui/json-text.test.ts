import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readJson, writeJson } from '#features/gateway/console-ui/json-text.ts';

const numbers = [
  '9007199254740993',
  '-9223372036854775808',
  '1.0',
  '1.50',
  '1e400',
  '-0',
  '0.10000000000000000001',
  '12',
];

test('every number keeps its digits', () => {
  for (const number of numbers) {
    const text = `{"a":[${number},"${number}"],"1.0":${number}}`;
    assert.equal(writeJson(readJson(text)), text);
  }
  assert.equal(writeJson(readJson('[1.0]'), 2), '[\n  1.0\n]');
});

test('strings stay strings, whatever they look like', () => {
  const value = { 'a "b" 1.0': '\\"1.0, "2.0" \\', __proto__x: ['1e400', '"', '\\'], end: 1 };
  const text = `{"exact": 1.0, "value": ${JSON.stringify(value)}}`;
  assert.deepEqual((readJson(text) as Record<string, unknown>).value, value);
  assert.ok(Object.hasOwn(readJson('{"__proto__":1.0}') as object, '__proto__'));
});

test('invalid JSON is rejected', () => {
  for (const text of ['', '{1.0:2}', '01', '1.', '.5', '+1', '[1.0', '"a', "{'a':1}", '1.2.3', 'NaN'])
    assert.throws(() => readJson(text), SyntaxError, text);
});
