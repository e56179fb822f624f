import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LineSplitter } from '#cli/kit/line-splitter.ts';

function split(chunks: readonly Buffer[]): string[] {
  const splitter = new LineSplitter();
  const lines = chunks.flatMap((chunk) => splitter.push(chunk));
  return [...lines, ...splitter.end()].map((line) => Buffer.from(line, 'latin1').toString());
}

const text = 'one\ntwo\r\nthree\rfour\n\n\r\r\nü€😀\nlast';
const lines = ['one', 'two', 'three', 'four', '', '', '', 'ü€😀', 'last'];

test('lines end at \\n, \\r\\n and \\r, wherever the input is split into chunks', () => {
  const bytes = Buffer.from(text);
  assert.deepEqual(split([bytes]), lines);
  for (let at = 0; at <= bytes.length; at++) {
    assert.deepEqual(split([bytes.subarray(0, at), bytes.subarray(at)]), lines, `split at ${at}`);
  }
  assert.deepEqual(split(Array.from(bytes, (byte) => Buffer.from([byte]))), lines);
});

test('a trailing newline does not start another line', () => {
  assert.deepEqual(split([Buffer.from('a\n')]), ['a']);
  assert.deepEqual(split([Buffer.from('a\r')]), ['a']);
  assert.deepEqual(split([]), []);
});

test('a line that spans many chunks is concatenated once', () => {
  const chunk = Buffer.alloc(65_536, 'x');
  const splitter = new LineSplitter();
  for (let count = 0; count < 320; count++) assert.deepEqual(splitter.push(chunk), []);
  assert.equal(splitter.push(Buffer.from('\n'))[0]!.length, 320 * 65_536);
});
