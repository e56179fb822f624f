import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  countedPosition,
  redeliveryText,
  repeatedCount,
  withEarlierOffset,
  withRanges,
} from '#features/mirror/admin/queue-positions.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { freshRuns } from '../../../../support/samples/seeds.ts';

const at = (offset: number) => ({ topic: 'q', partition: 0, offset, metadata: '' });
const reported = (startOffset: number, lag: number | null, endOffset: number) =>
  countedPosition(at(startOffset), { startOffset, lag }, endOffset);

test('no unfinished record is skipped, and the repeated ones are counted, however stale the start offset is', () => {
  const queue = fc.array(fc.oneof({ weight: 4, arbitrary: fc.constant(true) }, fc.constant(false)), { maxLength: 30 });
  const property = fc.property(queue, fc.nat(), fc.nat(), fc.nat(35), (isFinished, stale, earlier, local) => {
    const first = isFinished.includes(false) ? isFinished.indexOf(false) : isFinished.length;
    const finishedFrom = (offset: number) => isFinished.slice(offset).filter(Boolean).length;
    const counted = reported(stale % (first + 1), isFinished.length - finishedFrom(0), isFinished.length);
    const estimated = withEarlierOffset(counted, earlier % (first + 1));
    assert.ok(estimated.offset <= first);
    assert.equal(repeatedCount(estimated, -1), finishedFrom(estimated.offset));
    const ranges = isFinished.flatMap((is, offset) => (is ? { firstOffset: offset, lastOffset: offset } : []));
    const exact = withRanges(counted, ranges);
    assert.equal(exact.offset, first);
    assert.equal(repeatedCount(exact, local), finishedFrom(Math.max(first, local)));
  });
  fc.assert(property, freshRuns(500));
});

test('a drained queue is at its end and stays there when jobs arrive, but follows a reset', () => {
  assert.equal(reported(0, 0, 20).offset, 20);
  assert.equal(withEarlierOffset(reported(0, 5, 25), 20).offset, 20);
  assert.equal(withEarlierOffset(reported(0, 25, 25), 20).offset, 0);
});

test('the failure says how many records would repeat, and clears once workers here have passed them', () => {
  assert.match(redeliveryText('g', [reported(0, 5, 25)], [at(0)])!, /get 20 finished records again.*ClusterAction/);
  assert.equal(redeliveryText('g', [reported(0, 5, 25)], [at(20)]), null);
  assert.match(
    redeliveryText('g', [reported(10, null, 25)], [])!,
    /up to 15 finished records.*does not report its lag/,
  );
  assert.equal(redeliveryText('g', [reported(25, null, 25)], []), null);
});
