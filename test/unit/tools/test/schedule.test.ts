import assert from 'node:assert/strict';
import test from 'node:test';
import type { FileCosts } from '#tools/test/file-costs.ts';
import { Schedule } from '#tools/test/schedule.ts';

const none = new Set<string>();

/** Wall time and CPU time. */
function costs(rows: Readonly<Record<string, readonly [number, number]>>): FileCosts {
  return new Map(Object.entries(rows).map(([file, [wallSeconds, cpuSeconds]]) => [file, { wallSeconds, cpuSeconds }]));
}

test('the longest files start first, and files of unknown cost last', () => {
  const table = costs({ short: [3, 3], long: [9, 9], gone: [99, 99] });
  const schedule = new Schedule(['unknown', 'short', 'long'], none, table, 1);
  for (const file of ['long', 'short', 'unknown']) {
    assert.deepEqual(schedule.take(0), [file]);
    assert.deepEqual(schedule.take(0), [], 'the processor is busy');
    schedule.ended();
  }
  assert.deepEqual(schedule.take(1), []);
});

test('more files start while cores are idle, one at a time and up to a limit', () => {
  const schedule = new Schedule(['a', 'b', 'c', 'd', 'e', 'f'], none, costs({}), 2);
  assert.deepEqual(schedule.take(2), ['a', 'b']);
  assert.deepEqual(schedule.take(0.2), []);
  assert.deepEqual(schedule.take(1.8), ['c']);
  assert.deepEqual(schedule.take(0.6), ['d']);
  assert.deepEqual(schedule.take(2), []);
  schedule.ended();
  schedule.ended();
  assert.deepEqual(schedule.take(0), [], 'the files that are left keep the processors busy');
  schedule.ended();
  assert.deepEqual(schedule.take(0), ['e']);
});

test('files run one at a time on request', () => {
  const schedule = new Schedule(['a', 'b'], none, costs({ a: [10, 1], b: [9, 1] }), 2, 1);
  assert.deepEqual(schedule.take(2), ['a']);
  assert.deepEqual(schedule.take(2), []);
});

test('files that share processes run last, in the given order, and follow only each other', () => {
  const table = costs({ second: [9, 9], long: [3, 3] });
  const schedule = new Schedule(['first', 'second', 'unknown', 'long'], new Set(['first', 'second']), table, 1);
  for (const file of ['long', 'unknown']) {
    assert.deepEqual(schedule.take(0), [file]);
    assert.equal(schedule.takeAfter(file), undefined);
    schedule.ended();
  }
  assert.deepEqual(schedule.take(0), ['first']);
  assert.equal(schedule.takeAfter('first'), 'second');
  assert.equal(schedule.takeAfter('second'), undefined);
});
