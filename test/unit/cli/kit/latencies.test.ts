import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Latencies } from '#cli/kit/latencies.ts';

test('percentiles match the sorted latencies, even above 1,000 ms', () => {
  const times = Array.from({ length: 1000 }, (_, index) => (index * 7919) % 5000);
  const latencies = new Latencies();
  for (const ms of times) latencies.add(ms);
  const sorted = times.toSorted((a, b) => a - b);
  for (const part of [0, 0.5, 0.95, 0.99, 0.999]) {
    assert.equal(latencies.percentile(part), sorted[Math.floor(part * 1000)], `${part}`);
  }
  assert.equal(latencies.maxMs, sorted.at(-1));
  assert.equal(new Latencies().percentile(0.5), 0);
});
