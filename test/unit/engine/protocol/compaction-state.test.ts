import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  afterCleaning,
  afterCopying,
  type CompactionState,
  hasMissedTombstones,
  hasTruncatedHistory,
  neverCompacted,
  purgeLimit,
  truncatedEpoch,
  withoutHistoryFrom,
} from '#engine/protocol/compaction-state.ts';

/** The purged tombstone, purged marker, clean and compacted offsets. */
function stateOf(
  [purgedTombstoneOffset, purgedMarkerOffset, cleanOffset, compactedOffset]: number[],
  generation = 1,
  compactedEpoch = 3,
): CompactionState {
  return {
    generation,
    purgedTombstoneOffset,
    purgedMarkerOffset,
    cleanOffset,
    compactedOffset,
    compactedEpoch,
    lossOffset: 0,
  };
}

const none = Number.POSITIVE_INFINITY;

test('a cleaning purges below its dirty section and any hold, and nothing while a copy is within earlier purges', () => {
  const state = stateOf([10, 20, 50, 60]);
  assert.deepEqual(
    [none, 30, 20, 19].map((held) => purgeLimit(state, 50, held)),
    [50, 30, 20, 0],
  );
  assert.deepEqual(
    [11, 10].map((held) => purgeLimit(stateOf([10, 0, 50, 60]), 50, held)),
    [11, 0],
  );
});

test('only a purge changes the generation, and no offset decreases in a cleaning', () => {
  const state = stateOf([10, 20, 50, 60]);
  assert.deepEqual(afterCleaning(state, stateOf([0, 0, 40, 55], 0, 2)), state);
  assert.deepEqual(afterCleaning(state, stateOf([0, 0, 60, 70], 0, 4)), stateOf([10, 20, 60, 70], 1, 4));
  assert.deepEqual(afterCleaning(state, stateOf([30, 0, 50, 60])), stateOf([30, 20, 50, 60], 2));
  assert.deepEqual(afterCleaning(state, stateOf([0, 5, 50, 60])), stateOf([10, 20, 50, 60], 2));
});

test('an empty log takes over the state of its source', () => {
  assert.deepEqual(
    afterCopying(stateOf([70, 70, 80, 90], 5, 9), stateOf([10, 20, 50, 60]), 0, true),
    stateOf([10, 20, 50, 60], 6),
  );
  assert.deepEqual(afterCopying(stateOf([70, 70, 80, 90], 5), neverCompacted, 0, true), {
    ...neverCompacted,
    generation: 6,
  });
});

test('a log with records takes over only what concerns the records that it still has to copy', () => {
  const own = stateOf([2, 3, 5, 6], 1, 1);
  assert.deepEqual(afterCopying(own, stateOf([10, 10, 50, 60]), 10, false), stateOf([2, 3, 5, 60]));
  assert.deepEqual(afterCopying(own, stateOf([10, 11, 50, 60]), 10, false), stateOf([2, 11, 5, 60], 2));
  assert.deepEqual(afterCopying(own, stateOf([10, 10, 50, 60]), 60, false), own);
});

test('a partial copy is only as clean as the least clean of its sources', () => {
  const partial = stateOf([40, 40, 50, 60]);
  assert.deepEqual(afterCopying(partial, stateOf([20, 40, 30, 45], 7, 2), 10, false), stateOf([20, 40, 30, 60], 2));
  assert.deepEqual(afterCopying(partial, neverCompacted, 10, false), stateOf([10, 10, 10, 60], 2));
});

test('a log has missed tombstones if they were purged beyond both its end and its clean offset', () => {
  const missed = (cleanOffset: number, endOffset: number) =>
    hasMissedTombstones(stateOf([0, 0, cleanOffset, 60]), endOffset, stateOf([10, 0, 50, 60]));
  assert.deepEqual([missed(9, 9), missed(10, 5), missed(5, 10)], [true, false, false]);
});

test('a truncation of the records that compaction has relied on concerns every log that ends there', () => {
  const truncated = withoutHistoryFrom(stateOf([40, 40, 50, 60]), 20, truncatedEpoch);
  assert.deepEqual(truncated, { ...stateOf([21, 20, 21, 21], 2, truncatedEpoch), lossOffset: 21 });
  const lossOffsetAt = (endOffset: number) =>
    afterCopying(stateOf([0, 0, 21, 21]), truncated, endOffset, false).lossOffset;
  assert.deepEqual([20, 21].map(lossOffsetAt), [21, 0]);
  assert.ok(hasMissedTombstones(neverCompacted, 20, truncated));
  assert.deepEqual(
    [20, 21].map((endOffset) => hasTruncatedHistory(truncated, endOffset)),
    [true, false],
  );
  assert.equal(hasTruncatedHistory(stateOf([40, 40, 50, 60]), 20), false);
});
