import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mirrorStartKey } from '#engine/base/mirror.ts';
import { MirroredPartition } from '#features/mirror/fetch/partition.ts';
import { fetchedTopic } from '#features/mirror/fetch/topic-settings.ts';

const hourMs = 3_600_000;

function partitionOf(configs: Record<string, string> = {}, nowMs = 0): MirroredPartition {
  const topic = { name: 't', id: 'id', partitionCount: 1, configs: new Map(Object.entries(configs)), led: new Map() };
  return new MirroredPartition(fetchedTopic(topic), 0, 200_000, nowMs);
}

test('under steady load, the time lag is the age of the last high watermark that the mirror reached', () => {
  const partition = partitionOf();
  for (let round = 1; round <= 10; round++) {
    partition.onSourceResponse(0, 10 * round, 1000 * round);
    partition.appended(0, 10 * round - 5);
  }
  assert.deepEqual([partition.lagRecords, partition.lagMs(10_000)], [5, 1000]);
  assert.equal(partition.lagMs(70_000, 70_000), 61_000, 'a quiet source does not hide records that are missing');
  partition.appended(0, 100);
  assert.deepEqual([partition.lagMs(70_000, 69_500), partition.lagMs(70_000)], [500, 61_000]);
});

test('after a restart, a lagging partition measures its lag from its newest record', () => {
  const partition = partitionOf({ 'cleanup.policy': 'compact', 'delete.retention.ms': String(hourMs) }, 5 * hourMs);
  partition.described(0, 10, 3 * hourMs);
  partition.onSourceResponse(0, 11, 5 * hourMs);
  assert.equal(partition.lagMs(5 * hourMs), 2 * hourMs);
  assert.equal(partition.mayMissTombstones(5 * hourMs), true);
  partition.appended(0, 11);
  assert.equal(partition.mayMissTombstones(5 * hourMs), false);
});

test('a restarted initial copy measures its lag from its start, however old its records are', () => {
  const configs = {
    'cleanup.policy': 'compact',
    'delete.retention.ms': String(hourMs),
    [mirrorStartKey]: String(9 * hourMs),
  };
  const partition = partitionOf(configs, 9.5 * hourMs);
  partition.described(0, 10, 1);
  partition.onSourceResponse(0, 99, 9.5 * hourMs);
  assert.deepEqual(
    [9.5, 10.5].map((hours) => partition.mayMissTombstones(hours * hourMs)),
    [false, true],
  );
});

test('an initial copy has a one-minute grace period, even with delete.retention.ms=0', () => {
  const partition = partitionOf({ 'cleanup.policy': 'compact,delete', 'delete.retention.ms': '0' });
  partition.onCopyStart(hourMs);
  partition.onSourceResponse(0, 100, hourMs);
  assert.equal(partition.mayMissTombstones(9 * hourMs), false, 'an empty log has nothing to delete');
  partition.appended(0, 50);
  assert.deepEqual(
    [59_000, 61_000].map((ms) => partition.mayMissTombstones(hourMs + ms)),
    [false, true],
  );
  partition.appended(0, 100);
  assert.equal(partition.mayMissTombstones(hourMs + 1), true);
});

test('a diverged partition stays failed until truncated, but a deleted partition can resume', () => {
  const partition = partitionOf();
  partition.described(0, 10, -1);
  partition.fail('diverged', '', 7);
  partition.interrupted('no leader');
  assert.deepEqual([partition.aligned(), partition.state], [false, 'FAILED']);
  partition.described(0, 7, -1);
  assert.deepEqual([partition.aligned(), partition.state, partition.failure], [true, 'MIRRORING', null]);
  partition.fail('deleted', '');
  assert.equal(partition.aligned(), true);
});

test('missed tombstones are detected despite future timestamps or a raised delete.retention.ms', () => {
  const compacted = (hours: number, nowMs: number) =>
    partitionOf({ 'cleanup.policy': 'compact', 'delete.retention.ms': String(hours * hourMs) }, nowMs);
  const first = compacted(1, hourMs);
  first.described(0, 10, 9 * hourMs);
  assert.equal(first.mayMissTombstones(hourMs + 1), true, 'without stored progress');
  first.onSourceResponse(0, 10, hourMs);
  const afterPause = (untilMs: number): boolean => {
    const next = compacted(100, untilMs);
    next.restore(first.progress(hourMs));
    next.described(0, 10, untilMs);
    return next.mayMissTombstones(untilMs) || next.mayMissTombstones(untilMs + 5 * hourMs);
  };
  assert.deepEqual([afterPause(1.5 * hourMs), afterPause(3 * hourMs)], [false, true]);
});

test('illegal transitions fail an assertion', () => {
  const partition = partitionOf();
  partition.aligned();
  assert.throws(() => partition.aligned(), /from MIRRORING to MIRRORING/);
  assert.throws(() => partition.restore(partition.progress(0)), /restored after/);
  partition.fail('compacted', '');
  assert.throws(() => partition.aligned(), /may lack tombstones/);
  partition.release();
  assert.throws(() => partition.fail('deleted', ''), /released/);
});
