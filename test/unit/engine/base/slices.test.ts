import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Slices } from '#engine/base/slices.ts';
import { turnLimits } from '#engine/base/turn-limits.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const steps = 1000;

test('long work yields after a few milliseconds and resumes later', () => {
  const clock = new SteppedClock();
  const waiting: (() => void)[] = [];
  const slices = new Slices({ clock, defer: (run) => waiting.push(run) });
  const heldMs: number[] = [];
  let isDone = false;
  let made = 0;
  slices.run(
    (function* work(): Generator<void> {
      for (; made < steps; made++) {
        clock.stall(0.1);
        yield;
      }
    })(),
    () => {
      isDone = true;
    },
  );
  for (let beforeMs = 0; !isDone; ) {
    heldMs.push(clock.monotonicMs() - beforeMs);
    beforeMs = clock.monotonicMs();
    assert.equal(waiting.length, 1);
    waiting.shift()!();
  }
  assert.equal(made, steps);
  assert.ok(heldMs.length > 20, `${heldMs.length} slices`);
  assert.ok(Math.max(...heldMs) < 5, `a slice of ${Math.max(...heldMs)} ms`);
});

test('a short job completes synchronously', () => {
  const slices = new Slices({ clock: new SteppedClock(), defer: () => assert.fail('nothing is left') });
  const seen: number[] = [];
  slices.run(
    (function* work(): Generator<void> {
      for (const n of [1, 2, 3]) {
        seen.push(n);
        yield;
      }
    })(),
    () => seen.push(4),
  );
  assert.deepEqual(seen, [1, 2, 3, 4]);
});

test('the clock is checked after each long step', () => {
  const clock = new SteppedClock();
  const waiting: (() => void)[] = [];
  const slices = new Slices({ clock, defer: (run) => waiting.push(run) });
  let made = 0;
  slices.run(
    (function* work(): Generator<void> {
      for (; made < 10; made++) {
        clock.stall(3);
        yield;
      }
    })(),
  );
  assert.equal(made, 0, 'the first step was long enough');
  assert.equal(waiting.length, 1);
});

test('a callback-based iteration yields to other events', () => {
  const clock = new SteppedClock();
  const waiting: (() => void)[] = [];
  const next = new Slices({ clock, defer: (run) => waiting.push(run) }).walk();
  let [made, turns] = [0, 1];
  const step = (): void => {
    clock.stall(0.1);
    made += 1;
    if (made < steps) next(step);
  };
  step();
  for (; waiting.length > 0; turns++) waiting.shift()!();
  assert.equal(made, steps);
  assert.ok(turns > 20, `${turns} turns`);
});

/** Runs endless jobs for 200 turns, with `otherMs` of other work between two slices. */
function runJobs(count: number, otherMs: number) {
  const clock = new SteppedClock();
  const waiting: (() => void)[] = [];
  const slices = new Slices({ clock, defer: (run) => waiting.push(run) });
  const stepsOfJobs: number[] = new Array(count).fill(0);
  function* job(index: number): Generator<void> {
    for (; ; stepsOfJobs[index]++) {
      clock.stall(0.125);
      yield;
    }
  }
  for (const index of stepsOfJobs.keys()) slices.run(job(index));
  const turnsMs = Array.from({ length: 200 }, () => {
    clock.stall(otherMs);
    const startMs = clock.monotonicMs();
    for (const run of waiting.splice(0)) run();
    return clock.monotonicMs() - startMs;
  });
  // The first slice also makes up for the time in which the jobs were started.
  return { stepsOfJobs: stepsOfJobs.slice(1), turnsMs: turnsMs.slice(1) };
}

test('concurrent jobs share one time slice per turn equally', () => {
  const { stepsOfJobs, turnsMs } = runJobs(50, 0);
  assert.deepEqual(new Set(turnsMs), new Set([turnLimits.sliceMs]));
  assert.equal(new Set(stepsOfJobs).size, 1);
});

test('the time slice grows with the load on the thread, up to a maximum', () => {
  assert.deepEqual(new Set(runJobs(2, 8).turnsMs), new Set([8 * turnLimits.sliceShare]));
  assert.deepEqual(new Set(runJobs(2, 1000).turnsMs), new Set([turnLimits.maxSliceMs]));
});
