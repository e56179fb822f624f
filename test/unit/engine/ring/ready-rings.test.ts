import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createDoorbells } from '#engine/ring/doorbell.ts';
import { ReadyRings } from '#engine/ring/ready-rings.ts';

function threads(count: number): ReadyRings[] {
  const doorbells = new Int32Array(createDoorbells(count));
  return Array.from({ length: count }, (_, thread) => new ReadyRings(doorbells, thread));
}

test('a thread polls all rings once, and afterwards only the rings marked as ready', () => {
  const [first, second, , fourth] = threads(4);
  assert.equal(first.take(), -1);
  assert.equal(first.hasAny, false);
  second.announce(0);
  fourth.announce(0);
  fourth.announce(1);
  assert.equal(first.hasAny, true);
  assert.equal(first.take(), 0b1010);
  assert.equal(first.take(), 0);
});

test('a partly read ring stays ready, and threads whose IDs differ by 32 share a ready bit', () => {
  const all = threads(64);
  all[0].take();
  all[0].keep(2);
  all[33].announce(0);
  assert.equal(all[0].take(), 0b110);
  assert.equal(all[0].hasAny, false);
});
