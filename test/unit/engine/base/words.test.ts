import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getTime, putTime } from '#engine/base/words.ts';

test('a time stored in two words keeps its microseconds', () => {
  const words = [7, 7, 7, 7];
  for (const ms of [0, -51, 100.3, 4_294_967.296, 31_536_000_000.123]) {
    putTime(words, 1, ms);
    assert.ok(Math.abs(getTime(words, 1) - ms) <= 0.001, `${ms}`);
    assert.deepEqual([words[0], words[3]], [7, 7]);
  }
  putTime(words, 1, -51);
  assert.equal(getTime(words, 1), -51);
});
