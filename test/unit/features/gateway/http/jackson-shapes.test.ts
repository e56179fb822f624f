import assert from 'node:assert/strict';
import { test } from 'node:test';
import { flag, int32, integer, oneOf, text, time } from '#features/gateway/http/jackson-shapes.ts';
import { readJsonText } from '#features/gateway/http/json-text.ts';
import { optional, readValue, type Shape, settable } from '#features/gateway/http/shapes.ts';

const read = (shape: Shape<unknown>, json: string) => readValue(shape, readJsonText(json), 'it');
const operation = oneOf('SET', 'DELETE');

test('values are coerced as Jackson coerces them', () => {
  const cases: [Shape<unknown>, unknown, ...string[]][] = [
    [int32, 7, '7', '"7"', '" 7 "', '"+7"', '"007"', '7.0', '7.9', '0.7e1'],
    [int32, 0, '"-0"', '-0.5'],
    [int32, -1, '"-1"', '-1.5'],
    [integer(0), 2 ** 40, '"1099511627776"'],
    [text, '5', '5', '"5"'],
    [text, '1.50', '1.50'],
    [text, 'true', 'true'],
    [optional(text), '', '""'],
    [flag, true, 'true', '"true"', '"True"', '" TRUE "', '1', '-2'],
    [flag, false, 'false', '"false"', '"False"', '0'],
    [operation, 'DELETE', '"DELETE"', '" DELETE "', '1', '"1"'],
    [time, 1_700_000_000_000, '1700000000', '"1700000000"', '" 2023-11-14T22:13:20Z "'],
    [time, 1_700_000_000_001, '1700000000.001', '"1700000000.001900"', '1700000000.001000000'],
    [optional(int32), undefined, 'null', '""', '" "', '"null"'],
    [optional(flag), undefined, '""'],
    [optional(time), undefined, '""'],
    [settable(flag), null, '""'],
  ];
  for (const [shape, wanted, ...texts] of cases)
    for (const json of texts) assert.equal(read(shape, json), wanted, json);
});

test('values that Jackson refuses get 400', () => {
  const cases: [Shape<unknown>, ...string[]][] = [
    [int32, '"1.0"', '"1e3"', '"0x10"', '"one"', '""', 'true', '[1]', '{}', '"2147483648"', '1e400'],
    [integer(0), '"-1"', '"9007199254740993"', `"${'9'.repeat(1000)}"`],
    [text, '{}', '["a"]'],
    [flag, '"yes"', '"1"', '"tRUE"', '1.5', '[]'],
    [optional(operation), '"delete"', '2', '""', 'true'],
    [time, '"soon"', '-1', '1e300', 'true'],
  ];
  for (const [shape, ...texts] of cases)
    for (const json of texts) assert.throws(() => read(shape, json), { code: 400 }, json);
});
