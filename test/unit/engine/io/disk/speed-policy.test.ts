import assert from 'node:assert/strict';
import { it } from 'node:test';
import { SpeedPolicy } from '#engine/io/disk/speed-policy.ts';

/** How long direct writes stay off from `nowMs` on. */
function quietMs(policy: SpeedPolicy, nowMs: number): number {
  let ms = 0;
  while (!policy.isDirect(nowMs + ms)) ms += 1000;
  return ms;
}

it('starts with direct writes, and allows more time for larger ones', () => {
  const policy = new SpeedPolicy();
  assert.ok(!policy.direct(200, 50_000_000, 0));
  assert.ok(policy.isDirect(0));
  assert.ok(policy.direct(200, 1000, 0));
  assert.ok(!policy.isDirect(0));
});

it('counts slow writes in quick succession as one stall', () => {
  const policy = new SpeedPolicy();
  assert.deepEqual(
    [0, 10_000, 19_999].map((nowMs) => policy.direct(60, 0, nowMs)),
    [false, false, true],
  );
});

it('doubles the cooldown with each stall up to a limit, and forgets old stalls', () => {
  const policy = new SpeedPolicy();
  let nowMs = 0;
  const stall = (): number => {
    policy.direct(100, 0, nowMs);
    const ms = quietMs(policy, nowMs);
    nowMs += ms;
    return ms / 1000;
  };
  assert.deepEqual(Array.from({ length: 8 }, stall), [5, 10, 20, 40, 80, 160, 300, 300]);
  nowMs += 300_001;
  assert.equal(stall(), 5);
});

it('returns to direct writes soon if only the CPU is busy', () => {
  const policy = new SpeedPolicy();
  for (let nowMs = 0; nowMs < 50_000; nowMs += 5000) {
    while (!policy.direct(30, 0, nowMs));
    policy.offloaded(0, 0, nowMs + 4000);
    assert.equal(quietMs(policy, nowMs), 5000);
  }
});

it('offloads bulk writes even without a stall, but keeps small writes direct', () => {
  const policy = new SpeedPolicy();
  for (let nowMs = 0; nowMs < 10_000; nowMs++) policy.writing(10_000, nowMs);
  assert.ok(policy.isDirect(10_000));
  for (let nowMs = 10_000; nowMs <= 10_100; nowMs++) policy.writing(100_000, nowMs);
  assert.equal(quietMs(policy, 10_100), 5000);
});

for (const [stallMs, periodMs] of [
  [500, 2000],
  [15, 100],
]) {
  it(`avoids blocking the thread on nearly all stalls of ${stallMs} ms every ${periodMs} ms`, () => {
    const policy = new SpeedPolicy();
    let nowMs = 0;
    let blockedMs = 0;
    let stalledMs = 0;
    while (nowMs < 600_000) {
      const remainingMs = periodMs - (nowMs % periodMs);
      const durationMs = remainingMs > stallMs ? 0.05 : remainingMs;
      if (durationMs > 1) stalledMs += durationMs;
      if (policy.isDirect(nowMs)) {
        if (durationMs > 1) blockedMs += durationMs;
        policy.direct(durationMs, 1000, nowMs + durationMs);
      } else policy.offloaded(durationMs, 1000, nowMs + durationMs);
      nowMs += durationMs + 1;
    }
    assert.ok(stalledMs > 80_000);
    assert.ok(blockedMs <= stalledMs / 50, `blocked ${blockedMs} of ${stalledMs} ms`);
  });
}
