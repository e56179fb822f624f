import assert from 'node:assert/strict';
import { test } from 'node:test';
import { markerSpreadMs, OffsetBarrier, SourceSnapshot } from '#features/mirror/sync/offset-barrier.ts';

const input = (offset: number) => ({ topic: 'in', partition: 0, offset, metadata: '' });

/** Returns a function for one run, which gives the input offset that may be copied, or null. */
function runs() {
  const barrier = new OffsetBarrier();
  return (atMs: number, offset: number, outputEnd: number | null, highWatermark: number, stable = highWatermark) => {
    const ends = new Map(outputEnd === null ? [] : [['out-0', outputEnd]]);
    const fresh = new SourceSnapshot([['app', [input(offset)]]], ends, atMs);
    const arrived = barrier.pass(fresh, new Map([['out-0', { highWatermark, lastStableOffset: stable }]]));
    return arrived?.positionBefore('app', input(offset))?.offset ?? null;
  };
}

test('offsets advance in a mirror that always lags, but never beyond the output that has arrived', () => {
  for (const lag of [0, 1, 3, 20]) {
    const run = runs();
    let copied = 0;
    for (let offset = lag; offset < 200; offset++) {
      copied = run(1000 * offset, offset, offset, offset - lag) ?? copied;
      assert.ok(copied <= offset - lag && copied >= offset - 2 * lag, `${copied} at ${offset} with a lag of ${lag}`);
    }
  }
});

test('an offset waits for the marker of its transaction, but not for a transaction that stays open', () => {
  const committing = runs();
  assert.deepEqual([committing(0, 7, 10, 10, 5), committing(100, 7, 11, 10, 5)], [null, null]);
  assert.equal(committing(markerSpreadMs, 7, 11, 10, 5), null);
  assert.equal(committing(2 * markerSpreadMs, 7, 11, 11), 7);
  const hanging = runs();
  assert.deepEqual([hanging(0, 7, 10, 10, 5), hanging(markerSpreadMs, 8, 10, 10, 5)], [null, 7]);
});

test('an unknown end holds offsets back until it is known, or its partition is no longer copied', () => {
  const run = runs();
  assert.deepEqual([run(0, 1, Infinity, 10), run(markerSpreadMs, 2, Infinity, 10)], [null, null]);
  assert.deepEqual([run(6000, 3, 20, 10), run(7000, 4, 30, 20), run(8000, 5, null, 20)], [null, 1, 5]);
});

test('an offset from before a reset is not copied after it', () => {
  const run = runs();
  assert.deepEqual([run(0, 100, 10, 0), run(1000, 50, 20, 10)], [null, null]);
});
