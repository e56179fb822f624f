import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RateLimiter } from '#engine/base/rate-limiter.ts';

function limited(rate: number) {
  const state = { nowMs: 0, rate };
  return { state, limiter: new RateLimiter({ monotonicMs: () => state.nowMs }, () => state.rate, 1000) };
}

test('usage stays within the rate, and a new rate applies immediately', () => {
  const { state, limiter } = limited(1000);
  let usedBytes = 0;
  assert.equal(limiter.waitMs(), 0);
  while (state.nowMs < 10_000) {
    const waitMs = limiter.waitMs();
    if (waitMs > 0) state.nowMs += Math.ceil(waitMs);
    else {
      limiter.record(700);
      usedBytes += 700;
    }
  }
  assert.ok(usedBytes >= 10_000 && usedBytes <= 10_700, `${usedBytes} bytes in ten seconds`);
  state.rate = 0;
  limiter.record(5000);
  assert.equal(limiter.waitMs(), Number.POSITIVE_INFINITY);
  state.rate = 1_000_000;
  assert.ok(limiter.waitMs() < 10);
  state.rate = Number.POSITIVE_INFINITY;
  assert.equal(limiter.waitMs(), 0);
  limiter.record(1 << 30);
  assert.equal(limiter.waitMs(), 0);
});

test('an idle limiter accumulates at most one burst of credit', () => {
  const { state, limiter } = limited(1000);
  state.nowMs = 3_600_000;
  limiter.record(1000);
  assert.equal(limiter.waitMs(), 0);
  limiter.record(1);
  assert.equal(limiter.waitMs(), 1);
});

test('a caller waits for its own bytes, and not for those of later callers', async () => {
  const { state, limiter } = limited(1000);
  const first = limiter.acquire(2500, async (ms) => {
    state.nowMs += ms;
  });
  limiter.record(1_000_000);
  assert.equal(await first, 2500);
});
