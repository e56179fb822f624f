import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TailRing } from '#engine/log/tail/tail-ring.ts';

const bytes = Uint8Array.from({ length: 100 }, (_, at) => at);

function contentsOf(ring: TailRing): number[] {
  const target = new Uint8Array(ring.end - ring.start);
  ring.copy(ring.start, target.length, target, 0);
  return [...target];
}

test('the ring is reallocated only when its unexpired bytes do not fit', () => {
  const ring = new TailRing(1000);
  ring.append(bytes, 0, 10);
  ring.append(bytes, 10, 10);
  assert.equal(ring.allocatedBytes, 20);
  ring.expireBefore(15);
  ring.append(bytes, 20, 10);
  assert.deepEqual([ring.allocatedBytes, contentsOf(ring)], [20, [...bytes.subarray(15, 30)]]);
  ring.append(bytes, 30, 6);
  assert.deepEqual([ring.allocatedBytes, contentsOf(ring)], [42, [...bytes.subarray(15, 36)]]);
});

test('at its maximum size, the ring replaces its oldest bytes', () => {
  const ring = new TailRing(25);
  for (let at = 0; at < 60; at += 10) ring.append(bytes, at, 10);
  assert.deepEqual([ring.allocatedBytes, contentsOf(ring)], [25, [...bytes.subarray(35, 60)]]);
});
