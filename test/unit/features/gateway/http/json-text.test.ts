import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HttpError } from '#features/common/http-error.ts';
import { RawNumber, readJsonText, withPlainNumbers, writeJson } from '#features/gateway/http/json-text.ts';

test('numbers keep their original text', () => {
  const numbers = [
    '9007199254740993',
    '-9223372036854775808',
    '9007199254740991',
    '1.5',
    '1e20',
    '1.0',
    '-0.0',
    '1.50',
  ];
  const long = ['1e400', '1E-7', '0.10000000000000000001', '123456789.123456789', '18446744073709551616.5'];
  for (const number of [...numbers, ...long]) {
    for (const json of [number, `[${number}]`, `{"a":${number}}`, `{"a":"x","b":[1,${number},"9007199254740993"]}`])
      assert.equal(writeJson(readJsonText(json)), json);
    assert.equal(writeJson(readJsonText(` [ 1 , ${number} ] `)), `[1,${number}]`);
  }
});

test('numbers convert to number or bigint for arithmetic', () => {
  const value = readJsonText('{"a":[9007199254740993,1.0,1.5],"b":"1.0"}');
  assert.deepEqual(withPlainNumbers(value), { a: [9_007_199_254_740_993n, 1, 1.5], b: '1.0' });
  assert.throws(() => withPlainNumbers(readJsonText('[1e400]')), /the number 1e400 is too large/);
  assert.ok(new RawNumber('1.50') > new RawNumber('1.0'));
});

test('a million-digit number is written back without being evaluated', () => {
  const long = '9'.repeat(1_000_000);
  const value = readJsonText(long);
  assert.ok(value instanceof RawNumber);
  assert.equal(writeJson(value), long);
});

test('values can be pretty-printed', () => {
  assert.equal(
    writeJson(readJsonText('{"a":[1.0,9007199254740993]}'), 2),
    '{\n  "a": [\n    1.0,\n    9007199254740993\n  ]\n}',
  );
});

test('brackets inside strings do not count as nesting', () => {
  const text = JSON.stringify({ a: '['.repeat(2000), 'b\\': `\\"${'{'.repeat(2000)}`, c: '\\' });
  assert.equal(writeJson(readJsonText(text)), text);
  const deep = (levels: number) => `${'['.repeat(levels)}${']'.repeat(levels)}`;
  assert.equal(writeJson(readJsonText(deep(1000))), deep(1000));
  const isRefused = (error: unknown) => error instanceof HttpError && /more than 1000 levels/.test(error.message);
  assert.throws(() => readJsonText(deep(1001)), isRefused);
  assert.throws(() => readJsonText(`["\\\\",${deep(1000)}]`), isRefused);
  assert.throws(() => readJsonText(`"${'['.repeat(2000)}`), /the body is not JSON/);
});

test('a text with too many values is refused before it is parsed', (t) => {
  const nested = `${'['.repeat(50)}${']'.repeat(50)},`;
  const parse = t.mock.method(JSON, 'parse');
  assert.throws(() => readJsonText(`[${nested.repeat(150_000)}1.0]`), {
    code: 413,
    message: /more than 1000000 values/,
  });
  assert.equal(parse.mock.callCount(), 0);
  const counts: number[] = [];
  readJsonText(JSON.stringify([',[{'.repeat(1000), { a: 1, b: 2 }]), 'it', { counted: (count) => counts.push(count) });
  assert.deepEqual(counts, [5]);
});

test('numbers keep their form under any name, and strings that look like numbers stay strings', () => {
  const text = '{"__proto__":1.0,"a\\"1.0":["1.0",1e400,-9007199254740993,{"b":0.10}]}';
  assert.equal(writeJson(readJsonText(text)), text);
  for (const invalid of ['{1.0:2}', '[01.0]', '[1.0.0]']) assert.throws(() => readJsonText(invalid), { code: 400 });
});
