import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readJsonText } from '#features/gateway/http/json-text.ts';
import { parseFilter } from '#features/gateway/shared/filter.ts';

const record = {
  key: 'EU-17',
  value: {
    total: 120,
    items: [{ id: 'a' }],
    note: null,
    'odd name': true,
    big: 2n ** 60n,
    ...(readJsonText('{"exact":9007199254740993,"price":10.0}') as object),
  },
  partition: 3,
  headers: [{ name: 'trace-id', value: btoa('x') }],
};
const found: readonly [string, boolean][] = [
  ['value.total > 100', true],
  ['value.total > 100 && partition == 4', false],
  ['value.total > 500 || key ~ "eu-"', true],
  ['!(partition == 3)', false],
  ['value.items[0].id == "a"', true],
  ['value["odd name"]', true],
  ['value.note == null && value.missing == null', true],
  ['value.missing', false],
  ['headers.trace-id == "x"', true],
  ['value.total == "120"', true],
  ['value.big > 5', true],
  ['value ~ "odd"', true],
  ['value.exact == 9007199254740993', true],
  ['value.exact == 9007199254740992', false],
  ['value.exact > 9007199254740992', true],
  ['value.exact == "9007199254740993"', true],
  ['value.price == 10', true],
  ['value.price < 10.5 && value.price ~ "10.0"', true],
  ['value.price.text', false],
  ['value.constructor', false],
  ['value.__proto__', false],
  ["key != 'a' && true", true],
];

for (const [text, expected] of found)
  test(`the filter ${text} is evaluated correctly`, () => assert.equal(parseFilter(text)(record), expected));

test('a very long number is handled quickly', () => {
  const long = { value: '9'.repeat(1_000_000) };
  assert.equal(parseFilter('value > 5')(long), true);
  assert.equal(parseFilter('value == 5')(long), false);
});

test('an invalid filter is refused with the reason', () => {
  for (const text of ['', 'value.', 'a ==', '(a', 'a b', 'value[0', 'process.exit()', '`x`', '('.repeat(100)])
    assert.throws(() => parseFilter(text), /The filter is invalid/, text);
  assert.throws(() => parseFilter('a'.repeat(5000)), /at most/);
});
