import assert from 'node:assert/strict';
import { it } from 'node:test';
import { systemClock } from '#engine/io/clock.ts';

/** Returns the firing order and how long scheduling took, since each delay is relative to its own call. */
async function fireAll(): Promise<{ readonly fired: readonly string[]; readonly tookMs: number }> {
  const fired: string[] = [];
  const startMs = performance.now();
  let tookMs = 0;
  await new Promise<void>((resolve) => {
    systemClock.schedule(30, resolve);
    systemClock.schedule(10, () => fired.push('b'));
    systemClock.schedule(0, () => fired.push('a'));
    systemClock.schedule(5, () => fired.push('cancelled')).cancel();
    tookMs = performance.now() - startMs;
    assert.deepEqual(fired, [], 'never inside schedule');
  });
  return { fired, tookMs };
}

it('timers fire once, asynchronously and in deadline order, unless cancelled', async () => {
  let tried = await fireAll();
  // A pause between two calls makes the order meaningless, so retry.
  while (tried.tookMs > 5) tried = await fireAll();
  assert.deepEqual(tried.fired, ['a', 'b']);
});

it("supports delays beyond the maximum of Node's timers", async () => {
  let fired = false;
  const timer = systemClock.schedule(2 ** 40, () => {
    fired = true;
  });
  await new Promise((resolve) => setTimeout(resolve, 20));
  timer.cancel();
  assert.ok(!fired);
});

it('has a monotonic clock with fractions, and a wall clock in milliseconds', () => {
  const readings = Array.from({ length: 1000 }, () => systemClock.monotonicMs());
  assert.ok(readings.every((reading, index) => index === 0 || reading >= readings[index - 1]!));
  assert.ok(readings.some((reading) => !Number.isInteger(reading)));
  assert.ok(Number.isInteger(systemClock.wallMs()));
});
