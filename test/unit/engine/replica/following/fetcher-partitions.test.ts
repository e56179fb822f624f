import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FetcherPartitions } from '#engine/replica/following/fetcher-partitions.ts';
import { ScriptedLog, topicId } from './fetcher-script.ts';

function twoPartitions() {
  const partitions = new FetcherPartitions();
  const add = (row: number) =>
    partitions.add({ row, topicId, topic: 'orders', partition: row, leaderEpoch: 4, log: new ScriptedLog() });
  add(0);
  add(1);
  const changedAt = (nowMs: number) =>
    partitions.takeChanged(nowMs).map(({ followed, isRemoved }) => `${isRemoved ? '-' : ''}${followed.row}`);
  return { partitions, add, changedAt, entries: partitions.takeChanged(0) };
}

test('cleared partitions are reported once as removed, and their backoffs end', () => {
  const { partitions, changedAt, entries } = twoPartitions();
  partitions.backOff(entries[0], 100);
  partitions.clear();
  assert.deepEqual([partitions.size, changedAt(0)], [0, ['-0', '-1']]);
  partitions.backOff(entries[1], 100);
  partitions.markChanged(entries[1]);
  assert.deepEqual([partitions.nextResumeMs, changedAt(100)], [Number.POSITIVE_INFINITY, []]);
});

test('dropping the entry of an earlier epoch leaves its successor', () => {
  const { partitions, add, changedAt, entries } = twoPartitions();
  add(0);
  partitions.drop(entries[0]);
  assert.deepEqual([partitions.size, changedAt(0)], [2, ['-0', '0']]);
});

test('a partition changes when its backoff begins and when it ends', () => {
  const { partitions, changedAt, entries } = twoPartitions();
  partitions.backOff(entries[1], 100);
  assert.deepEqual([changedAt(0), changedAt(99), changedAt(100)], [['1'], [], ['1']]);
});
