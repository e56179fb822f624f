import assert from 'node:assert/strict';
import { test } from 'node:test';
import { markedList, markedRate } from '#features/balance/marked-throttle.ts';

test("a run adds and removes its own throttle entries, and keeps an operator's", () => {
  for (const own of ['', '*', '0:1,7:2']) {
    const first = markedList(own, ['0:1', '3:4']);
    const second = markedList(first, ['5:6']);
    assert.ok(!second.includes('3:4') && (own === '*' ? second === '*' : second.endsWith(',5:6')), second);
    assert.equal(new Set(first.split(',')).size, first.split(',').length);
    assert.equal(markedList(second, []), own);
  }
});

test('a marked throttle rate is close to the requested rate, and is never 0', () => {
  assert.deepEqual([62.5, 5e7, 1234567.8].map(markedRate), ['317', '50000317', '1234317']);
});
