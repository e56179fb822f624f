import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CleanerThrottle } from '#engine/log/compaction/throttle.ts';
import { ManualClock } from '../../../../support/worlds/log-fixture.ts';

/** How long the throttle blocks after `bytes`. */
async function waitMs(throttle: CleanerThrottle, clock: ManualClock, bytes: number): Promise<number> {
  const startedMs = clock.nowMs;
  for (let wait = throttle.used(bytes); wait !== null; wait = throttle.used(0)) {
    const over = wait.then(() => true);
    while (!(await Promise.race([over, Promise.resolve(false)]))) clock.advance(1);
  }
  return clock.nowMs - startedMs;
}

test('the throttle limits the byte rate for any chunk size', async () => {
  const clock = new ManualClock();
  const throttle = new CleanerThrottle(clock, 10_000);
  let waited = 0;
  for (let piece = 0; piece < 100; piece++) waited += await waitMs(throttle, clock, 100);
  waited += await waitMs(throttle, clock, 20_000);
  assert.ok(waited >= 2990 && waited <= 3300, `${waited} ms for 30,000 bytes`);
  assert.equal(await waitMs(new CleanerThrottle(clock, Number.MAX_VALUE), clock, 1e9), 0);
});
