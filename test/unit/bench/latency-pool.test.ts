import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bucketsOf, LatencyPool } from '#bench/latency-pool.ts';

test("the pooled p99 covers all of a target's measured rounds, but not its warm-up", () => {
  const pool = new LatencyPool();
  const roundOf = (ms: number) => bucketsOf(Array<number>(100).fill(ms));
  pool.add('ours', -1, roundOf(900));
  for (const [round, ms] of [0.1, 0.2, 0.1].entries()) {
    pool.add('ours', round, roundOf(ms));
    pool.add('peer', round, roundOf(0.05));
  }
  // A percentile is the upper end of its bucket.
  assert.deepEqual(pool.p99As('p99 ms'), { ours: { 'p99 ms': 0.201 }, peer: { 'p99 ms': 0.051 } });
  assert.deepEqual(pool.p99As('p99 us'), { ours: { 'p99 us': 201 }, peer: { 'p99 us': 51 } });
});
