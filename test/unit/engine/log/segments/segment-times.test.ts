import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SegmentTimes } from '#engine/log/segments/segment-times.ts';

function ageOf(maxTimestampMs: number, writtenMs: number): number {
  const times = new SegmentTimes(5000, 0);
  times.noteBatch(maxTimestampMs, 0);
  times.noteWrite(writtenMs);
  return times.largestTimestampMs();
}

test('a segment ages from its largest timestamp, else from its last write, even at time 0, else from its creation', () => {
  assert.deepEqual([ageOf(7, 9), ageOf(0, 9), ageOf(-1, 9), ageOf(-1, 0), ageOf(-1, -1)], [7, 0, 9, 0, 5000]);
});
