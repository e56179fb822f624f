import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { WaitingAppends } from '#engine/replica/leading/waiting-appends.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

test('each append times out independently of earlier ones', () => {
  const clock = new SteppedClock();
  const waiting = new WaitingAppends(clock);
  const ends: [number, number, number][] = [];
  const sink = appendSink((timeoutMs, code) => ends.push([timeoutMs, code, clock.monotonicMs()]));
  const add = (timeoutMs: number): void => {
    const append = new Append(new Uint8Array(0), 0, 0, -1, sink, timeoutMs, timeoutMs);
    append.endOffset = 10;
    waiting.add(append);
  };
  for (const timeoutMs of [30_000, 1000, 5000, 200]) add(timeoutMs);
  clock.advance(6000);
  const over = errorCode.REQUEST_TIMED_OUT;
  assert.deepEqual(ends, [
    [200, over, 200],
    [1000, over, 1000],
    [5000, over, 5000],
  ]);
  waiting.reached(10, 0);
  assert.deepEqual(ends.at(-1), [30_000, 0, 6000]);
  // The timer of earlier appends does not delay a later one.
  add(1000);
  clock.advance(1000);
  assert.deepEqual(ends.at(-1), [1000, over, 7000]);
});

test('a retried batch does not wait behind newer ones', () => {
  const waiting = new WaitingAppends(new SteppedClock());
  const responded: number[] = [];
  const sink = appendSink((endOffset) => responded.push(endOffset));
  for (const endOffset of [110, 120, 100, 115]) {
    const append = new Append(new Uint8Array(0), 0, 0, -1, sink, endOffset);
    append.endOffset = endOffset;
    waiting.add(append);
  }
  waiting.reached(100, 0);
  assert.deepEqual(responded, [100]);
  waiting.reached(120, 0);
  assert.deepEqual(responded, [100, 110, 115, 120]);
});
