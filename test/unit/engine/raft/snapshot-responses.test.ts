import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftCore } from '#engine/raft/core.ts';
import { handleResponse } from '#engine/raft/responses.ts';
import type { FetchSnapshotRequest, FetchSnapshotResponse } from '#engine/raft/types.ts';

const id = { offset: 50, epoch: 2 };

/** A follower of node 1 in epoch 5 has 4 of a snapshot's 10 bytes. Returns its position after a response, and its effects. */
function afterPart(change: Partial<FetchSnapshotResponse>, requested = id) {
  const role = {
    name: 'follower',
    leaderId: 1,
    snapshot: { id, positionBytes: 4 } as { positionBytes: number } | null,
  };
  const effects: string[] = [];
  const core = {
    ...{ role, epoch: 5, leaderId: 1, local: { id: 2 }, nowMs: 0, options: { retryBackoffMs: 1, fetchTimeoutMs: 1 } },
    peer: () => ({}),
    emit: ({ type }: { type: string }) => effects.push(type),
  };
  const part = { snapshot: id, sizeBytes: 10, positionBytes: 4, bytes: new Uint8Array(3), ...change };
  const request = { kind: 'fetch-snapshot', snapshot: requested } as FetchSnapshotRequest;
  const response = { kind: 'fetch-snapshot', error: 'none', leaderId: 1, epoch: 5, ...part } as const;
  handleResponse(core as unknown as RaftCore, 1, request, response);
  return [role.snapshot?.positionBytes ?? null, ...effects];
}

test('a snapshot is complete with its last byte', () => {
  assert.deepEqual(afterPart({}), [7, 'snapshot-bytes']);
  assert.deepEqual(afterPart({ bytes: new Uint8Array(6) }), [10, 'snapshot-bytes', 'snapshot-complete']);
  assert.deepEqual(afterPart({ bytes: new Uint8Array(0), sizeBytes: 4 }), [4, 'snapshot-bytes', 'snapshot-complete']);
});

test('a download is abandoned after an error, or a part that does not continue it', () => {
  const wrong = [{ positionBytes: 3 }, { bytes: new Uint8Array(7) }, { bytes: new Uint8Array(0) }];
  for (const change of [...wrong, { error: 'snapshot-not-found' } as const])
    assert.deepEqual(afterPart(change), [null]);
});

test('a late response for another epoch or snapshot leaves the download as it is', () => {
  assert.deepEqual(afterPart({ error: 'fenced-epoch' }), [4]);
  assert.deepEqual(afterPart({ epoch: 4 }), [4]);
  for (const other of [{ offset: 40 }, { epoch: 1 }]) assert.deepEqual(afterPart({}, { ...id, ...other }), [4]);
});
