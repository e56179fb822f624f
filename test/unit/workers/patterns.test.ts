import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClientPatterns, type PatternTask, tryPatterns } from '#workers/patterns.ts';
import { assertProportional } from '../../support/nodes/growth.ts';

test('an expression must match the whole text, and an invalid one gives its error', async () => {
  const names = ['abc', 'xabc', 'abcx'];
  const { faults, matches } = await tryPatterns({ patterns: ['a.c', 'a(', '.*x.*'], names });
  assert.deepEqual(faults, [null, 'missing closing )', null]);
  assert.deepEqual(matches, [['abc'], [], ['xabc', 'abcx']]);
  for (const pattern of ['(?=a)', '(a)\\1', '((a{100}){100}){100}']) {
    assert.equal(typeof (await tryPatterns({ patterns: [pattern], names: [] })).faults[0], 'string', pattern);
  }
});

test('a hostile expression runs in time linear in the text', async () => {
  const run = async (size: number): Promise<void> => {
    const { matches } = await tryPatterns({ patterns: ['(a|aa|a*)*b'], names: ['a'.repeat(size)] });
    assert.deepEqual(matches, [[]]);
  };
  await assertProportional(2000, run);
});

test("slow expressions do not run on a shard's thread", async () => {
  const given: PatternTask[] = [];
  const patterns = new ClientPatterns((task) => {
    given.push(task);
    return tryPatterns(task);
  });
  assert.deepEqual(await patterns.match(['a.*'], ['ab', 'b']), [['ab']]);
  assert.equal(await patterns.faultIn('a('), 'missing closing )');
  assert.equal(given.length, 0);
  const names = Array.from({ length: 1000 }, (_, index) => `a${index}`);
  assert.equal((await patterns.match(['a.*'], names))[0]!.length, 1000);
  assert.equal(await patterns.faultIn('\\pL{1000}'), null);
  assert.equal(await patterns.faultIn('a|'.repeat(1000)), null);
  assert.equal(given.length, 3);
});
