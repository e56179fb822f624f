import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftCore } from '#engine/raft/core.ts';
import { voterReport } from '#engine/raft/log-loss.ts';

/** The report of a replica whose record at `latestOffset` has removed voter 3. */
function reported(latestOffset: number, knownCommitted: number, loss?: object) {
  const setOf = (...ids: number[]) => ({ voters: ids.map((id) => ({ id })) });
  const voters = { latestOffset, latest: setOf(1, 2), committedBefore: setOf(1, 2, 3) };
  return voterReport({ voters, knownCommitted, loss } as unknown as RaftCore).voterIds;
}

test('a pre-vote omits a removed voter once the removal is committed, also at offset 0', () => {
  assert.deepEqual(reported(0, 0), [1, 2, 3]);
  assert.deepEqual(reported(0, 1), [1, 2]);
});

test('a pre-vote names no voters if the log has no record of them, or has lost records', () => {
  assert.deepEqual([reported(-1, 1), reported(0, 1, {})], [undefined, undefined]);
});
