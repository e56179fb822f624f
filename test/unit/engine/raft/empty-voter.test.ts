import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftCore } from '#engine/raft/core.ts';
import { LogEnds, noteEmptyVoter } from '#engine/raft/log-loss.ts';
import type { LogLoss } from '#engine/raft/loss-states.ts';
import type { FetchRequest } from '#engine/raft/types.ts';
import { Cluster } from './raft-cluster.ts';

const state = { name: 'length-unknown', epoch: 1 } as const;
const damaged: LogLoss = { state, cause: { kind: 'missing-data', durable: { epoch: 1, offset: 'unknown' } } };

/** What a replica knows about the log of node 3 after its fetch. The voters are 1, 2 and 3. */
function reportAfter(loss: LogLoss | undefined, fetch: Partial<FetchRequest> = {}, logEnds = new LogEnds()) {
  const core = { loss, logEnds, voters: { latest: { has: ({ id }: { id: number }) => id <= 3 } } };
  const request = { replica: { id: 3 }, epoch: 2, offset: 0, ...fetch };
  noteEmptyVoter(core as unknown as RaftCore, request as FetchRequest);
  return [...logEnds.ofVoters];
}

test('a fetch from offset 0 in a later epoch shows a replica with a damaged log that the voter has nothing', () => {
  assert.deepEqual(reportAfter(damaged), [[3, { offset: 0, epoch: 0 }]]);
});

test('a fetch is no report in the epoch of the loss, from a later offset, or from an observer', () => {
  const observer = { id: 4, directoryId: 'AAAAAAAAAAAAAAAAAAAAAQ' };
  for (const fetch of [{ epoch: 1 }, { offset: 1 }, { replica: observer }])
    assert.deepEqual(reportAfter(damaged, fetch), []);
});

test('a replica that is intact, or has an empty disk, takes no fetch for a report', () => {
  for (const loss of [undefined, { state, cause: { kind: 'empty-disk' } } as const])
    assert.deepEqual(reportAfter(loss), []);
});

test('a delayed fetch does not replace the log end that the voter has reported since', () => {
  const logEnds = new LogEnds();
  logEnds.ofVoters.set(3, { offset: 9, epoch: 2 });
  assert.deepEqual(reportAfter(damaged, {}, logEnds), [[3, { offset: 9, epoch: 2 }]]);
});

test('a damaged voter stops waiting for the voters whose fetches it rejects, and learns what observers have', () => {
  const cluster = new Cluster({ seed: 1, voters: [1, 2, 3], observers: [4] });
  // Nobody reads the responses.
  cluster.sendResponse = () => {};
  const node = cluster.node(1);
  node.state = { epoch: 2, leaderId: -1, voted: null, loss: damaged };
  node.start();
  const obstacleAfterFetch = (id: number, offset = 0) => {
    const replica = { id, directoryId: cluster.node(id).directoryId };
    const position = { offset, lastEpoch: 0, highWatermark: offset };
    node.step({ type: 'request', id, request: { kind: 'fetch', replica, epoch: 2, maxWaitMs: 0, ...position } });
    return node.obstacle;
  };
  assert.partialDeepStrictEqual(obstacleAfterFetch(4, 7), { kind: 'absent-voters', ids: [2, 3] });
  assert.deepEqual(obstacleAfterFetch(2), { kind: 'absent-voters', cause: 'missing-data', ids: [3] });
  assert.equal(obstacleAfterFetch(3), null);
  cluster.advance(30_000);
  assert.partialDeepStrictEqual(node.obstacle, { kind: 'longer-on-broker', id: 4, brokerOffset: 7 });
});
