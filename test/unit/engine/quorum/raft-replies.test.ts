import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftLog } from '#engine/quorum/raft-log.ts';
import { RaftReplies } from '#engine/quorum/raft-replies.ts';
import type { FetchResponse, OffsetAndEpoch, RaftResponse } from '#engine/raft/types.ts';

const empty: FetchResponse = {
  kind: 'fetch',
  error: 'none',
  leaderId: 1,
  epoch: 1,
  highWatermark: 30,
  diverging: null,
  snapshot: null,
  batches: [],
};

/** Responds to a fetch from offset 35, whose records are gone by the time that the log is read. */
function responseAfterRemoval(latest: OffsetAndEpoch | null): RaftResponse[] {
  const log: Pick<RaftLog, 'end' | 'read'> = {
    end: () => ({ offset: 70, epoch: 1 }),
    read: (_from, _upTo, _maxBytes, done) => done(null, new Uint8Array(0)),
  };
  const replies = new RaftReplies(log as RaftLog, { latest, serve: () => assert.fail() }, assert.ifError);
  const responses: RaftResponse[] = [];
  const id = replies.add((response) => responses.push(response), 1000);
  replies.respond(id, empty, 35);
  return responses;
}

test('a fetch of records that a snapshot has just replaced gets that snapshot', () => {
  const snapshot = { offset: 36, epoch: 1 };
  assert.deepEqual(responseAfterRemoval(snapshot), [{ ...empty, snapshot }]);
});

test('a fetch of records that were just truncated gets an error', () => {
  for (const latest of [null, { offset: 35, epoch: 1 }])
    assert.deepEqual(responseAfterRemoval(latest), [{ ...empty, error: 'not-leader' }]);
});
