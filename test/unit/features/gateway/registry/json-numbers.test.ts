import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readJsonText } from '#features/gateway/http/json-text.ts';
import {
  compareNumbers,
  isInteger,
  isMultiple,
  type JsonNumber,
  numberText,
} from '#features/gateway/registry/json/numbers.ts';

const read = (text: string) => readJsonText(text) as JsonNumber;

test('numbers are compared by all of their digits', () => {
  const ascending = [
    '-1e400',
    '-9223372036854775808',
    '-9223372036854775807',
    '-1.50',
    '-1e-400',
    '0.0',
    '1e-400',
    '0.1',
    '0.10000000000000000001',
    '1.0',
    '10.5',
    '9223372036854775806',
    '9223372036854775807',
    '1e400',
  ].map(read);
  for (const [place, a] of ascending.entries())
    for (const [other, b] of ascending.entries())
      assert.equal(Math.sign(compareNumbers(a, b)), Math.sign(place - other), `${a} and ${b}`);
});

test('equal numbers have the same text, and others do not', () => {
  const equal = [
    ['1', '1.0', '10e-1', '0.01E2'],
    ['0', '0.0', '-0.0', '0e9'],
    ['9007199254740993', '9007199254740993.0'],
    ['1e400', '10e399'],
  ];
  const texts = equal.map((numbers) => new Set(numbers.map((each) => numberText(read(each)))));
  for (const each of texts) assert.equal(each.size, 1, [...each].join());
  assert.equal(new Set(texts.flatMap((each) => [...each])).size, equal.length);
});

test('multiples are exact, whatever the size of the numbers', () => {
  const multiples: [string, string, boolean][] = [
    ['19.99', '0.01', true],
    ['19.995', '0.01', false],
    ['0', '7', true],
    ['7', '0.0', false],
    ['9223372036854775807', '7', true],
    ['9223372036854775806', '7', false],
    ['1e400', '1e-400', true],
    ['1e400', '3', false],
    ['1e999999999', '7', false],
  ];
  for (const [value, unit, expected] of multiples) assert.equal(isMultiple(read(value), read(unit)), expected, value);
  assert.deepEqual(
    ['1.0', '1e3', '15e-1', '1e-400', '9223372036854775807'].map((each) => isInteger(read(each))),
    [true, true, false, false, true],
  );
});
