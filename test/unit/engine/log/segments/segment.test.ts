import assert from 'node:assert/strict';
import { test } from 'node:test';
import { largestTimestampMs, type Segment } from '#engine/log/segments/segment.ts';

const ageOf = (maxTimestampMs: number, writtenMs: number) =>
  largestTimestampMs({ maxTimestampMs, writtenMs, createdMs: 5000 } as Segment);

test('a segment ages from its largest timestamp, else from its last write, even at time 0, else from its creation', () => {
  assert.deepEqual([ageOf(7, 9), ageOf(0, 9), ageOf(-1, 9), ageOf(-1, 0), ageOf(-1, -1)], [7, 0, 9, 0, 5000]);
});
