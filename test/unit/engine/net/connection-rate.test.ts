import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limits } from '#engine/base/limits.ts';
import { ConnectionRate } from '#engine/net/connection-rate.ts';

function setUp() {
  const buffer = ConnectionRate.allocate();
  const clock = { nowMs: 1_000_000 };
  const nowMs = () => clock.nowMs;
  return { clock, one: new ConnectionRate(buffer, nowMs), two: new ConnectionRate(buffer, nowMs) };
}

test('the rate is shared by all shards, and recently unused capacity is available at once', () => {
  const { clock, one, two } = setUp();
  const take = (from: ConnectionRate): number => from.take(10, 200);
  assert.deepEqual([take(one), take(two), take(one)], [0, 0, 0], 'what was saved, and the present one');
  assert.deepEqual([take(two), take(one), take(two)], [100, 200, 300]);
  clock.nowMs += 350;
  assert.equal(take(one), 50);
  clock.nowMs += 100_000;
  assert.deepEqual([take(two), take(one), take(two), take(one)], [0, 0, 0, 100], 'no more is saved than said');
});

test('a connection flood does not use up the rate for later connections', () => {
  const { clock, one, two } = setUp();
  const waits = Array.from({ length: 1000 }, () => one.take(10, 0));
  assert.equal(waits.filter((ms) => ms >= 0).length, limits.connectionWaitMs / 100 + 1);
  assert.equal(two.take(10, 0), -1);
  clock.nowMs += 100;
  assert.equal(two.take(10, 0), limits.connectionWaitMs);
  clock.nowMs += limits.connectionWaitMs + 100;
  assert.equal(two.take(10, 0), 0);
});

test('connections are not delayed without a rate limit, and a limit of 0 admits one per second', () => {
  const { one } = setUp();
  for (let n = 0; n < 1000; n++) assert.equal(one.take(2 ** 31 - 1, 0), 0);
  assert.deepEqual([one.take(0, 0), one.take(0, 0), one.take(0, 0)], [0, 1000, 2000]);
});
