import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AdvancedClock } from '#features/embed/faults/node/advanced-clock.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const step = fc.tuple(
  fc.constantFrom('schedule', 'schedule', 'cancel', 'pass', 'jump'),
  fc.integer({ min: 1, max: 50 }),
);

test('a timer fires exactly once when the clock reaches or jumps past it, unless it is cancelled', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const below = new SteppedClock();
      const clock = new AdvancedClock(below);
      const timers: { dueMs: number; fired: number; isCancelled: boolean; cancel(): void }[] = [];
      const startMs = clock.wallMs();
      let [nowMs, offsetMs] = [0, 0];
      for (const [action, ms] of steps) {
        if (action === 'schedule') {
          const timer = { dueMs: nowMs + ms, fired: 0, isCancelled: false, ...clock.schedule(ms, () => timer.fired++) };
          timers.push(timer);
        } else if (action === 'cancel') {
          const timer = timers[ms % timers.length];
          if (timer?.fired === 0) timer.isCancelled = true;
          timer?.cancel();
        } else {
          nowMs += ms;
          if (action === 'jump') offsetMs += ms;
          if (action === 'jump') clock.advanceTo(offsetMs);
          else below.advance(ms);
        }
        assert.equal(clock.wallMs() - startMs, nowMs);
        for (const { dueMs, fired, isCancelled } of timers) assert.equal(fired, Number(dueMs <= nowMs && !isCancelled));
      }
    }),
  );
});
