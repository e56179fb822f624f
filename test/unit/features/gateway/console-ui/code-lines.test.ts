import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { blockEnds, tokensOf } from '#features/gateway/console-ui/code-lines.ts';

const options = { seed: Number(process.env.MILLRACE_SEED ?? 1), numRuns: 300 };

test('keys, strings, numbers, keywords and comments are distinguished', () => {
  const kindsOf = (line: string) =>
    tokensOf(line).flatMap(({ kind, text }) => (kind === 'plain' ? [] : `${kind} ${text}`));
  assert.deepEqual(kindsOf('"a\\":": ["//", -1.5e3, null]'), [
    'key "a\\":"',
    'string "//"',
    'number -1.5e3',
    'keyword null',
  ]);
  assert.deepEqual(kindsOf('repeated int64 id = 1; // "x"'), ['keyword repeated', 'number 1', 'comment // "x"']);
});

test('highlighting never changes the text', () => {
  const lines = fc.string({ unit: fc.constantFrom(...'"\\:/-1e. {', 'null') });
  fc.assert(
    fc.property(
      lines,
      (line) =>
        tokensOf(line)
          .map(({ text }) => text)
          .join('') === line,
    ),
    options,
  );
});

test('each block of indented JSON spans exactly one value', () => {
  const isEachAValue = (value: unknown): void => {
    const lines = JSON.stringify([value], null, 2).split('\n');
    const ends = blockEnds(lines);
    assert.equal(ends.get(0), lines.length - 1);
    for (const [start, end] of ends)
      JSON.parse([lines[start].at(-1), ...lines.slice(start + 1, end + 1)].join('').replace(/,$/, ''));
  };
  fc.assert(fc.property(fc.jsonValue(), isEachAValue), options);
});
