import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FutureTimestamps } from '#engine/shard/partitions/future-timestamps.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';

const hourMs = 3_600_000;

/** Runs a retention check in which partition N is ahead by `aheadMs[N]`. Returns the fields of its warnings. */
function warningsOf(future: FutureTimestamps, nowMs: number, ...aheadMs: number[]) {
  const logger = new MemoryLogger();
  for (const [index, ms] of aheadMs.entries()) future.note(`orders-${index}`, ms);
  future.report(logger, nowMs);
  return logger.lines.map(({ fields }) => fields);
}

test('retention warns about timestamps only if they are more than two hours ahead', () => {
  const future = new FutureTimestamps();
  assert.deepEqual(warningsOf(future, 0, -hourMs, 2 * hourMs), []);
  assert.deepEqual(warningsOf(future, 0, 0, 2 * hourMs + 1), [{ count: 1, partitions: ['orders-1'], hoursAhead: 2 }]);
});

test('the warning counts all partitions, names the first five, and gives the latest timestamp', () => {
  const aheadMs = [3, 3, 3, 3, 3, 48, 3].map((hours) => hours * hourMs);
  const partitions = ['orders-0', 'orders-1', 'orders-2', 'orders-3', 'orders-4'];
  assert.deepEqual(warningsOf(new FutureTimestamps(), 0, ...aheadMs), [{ count: 7, partitions, hoursAhead: 48 }]);
});

test('the warning is repeated once an hour, with the partitions of the latest check', () => {
  const future = new FutureTimestamps();
  assert.equal(warningsOf(future, 0, 9 * hourMs).length, 1);
  assert.deepEqual(warningsOf(future, hourMs - 1, 9 * hourMs), []);
  assert.deepEqual(warningsOf(future, hourMs, 0, 3 * hourMs), [{ count: 1, partitions: ['orders-1'], hoursAhead: 3 }]);
});
