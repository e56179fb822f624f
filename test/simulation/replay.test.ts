import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setupOf, simulate } from './simulate.ts';

test('a seed reproduces the same events at the same times', async () => {
  for (const seed of [3, 14, 159]) {
    const first = await simulate({ seed });
    const second = await simulate({ seed });
    assert.equal(second.sum, first.sum);
    assert.equal(second.events, first.events);
    assert.ok(first.events > 1_000);
  }
});

test('a seed with brokers and consumer groups is deterministic', async () => {
  const seed = 4;
  assert.ok(setupOf(seed, true).groups > 0);
  const first = await simulate({ seed, withData: true });
  const second = await simulate({ seed, withData: true });
  assert.equal(second.sum, first.sum);
  assert.equal(second.events, first.events);
});

test('omitting faults changes a run', async () => {
  const whole = await simulate({ seed: 5 });
  assert.ok(whole.plan.length > 0);
  const calm = await simulate({ seed: 5, without: new Set(whole.plan.map(({ number }) => number)) });
  assert.notEqual(calm.sum, whole.sum);
  assert.equal(calm.failure, null);
});

test('a transaction scenario is deterministic regardless of earlier runs', async () => {
  const first = await simulate({ seed: 6, withTransactions: true });
  await simulate({ seed: 7, withTransactions: true });
  const second = await simulate({ seed: 6, withTransactions: true });
  assert.equal(second.sum, first.sum);
  assert.equal(second.events, first.events);
});
