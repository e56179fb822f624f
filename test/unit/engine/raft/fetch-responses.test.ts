/** A follower gets one fetch response that an intact leader would not send. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FetchResponse, RaftRequest, RaftResponse } from '#engine/raft/types.ts';
import { Cluster, type Node, textOf } from './raft-cluster.ts';

class ChangedResponses extends Cluster {
  readonly sentKinds = new Set<string>();
  change: Partial<FetchResponse> | undefined;

  override sendRequest(from: Node, correlation: number, to: number, request: RaftRequest): void {
    this.sentKinds.add(request.kind);
    super.sendRequest(from, correlation, to, request);
  }

  override sendResponse(from: Node, id: number, response: RaftResponse): void {
    const isChanged = response.kind === 'fetch' && this.change !== undefined;
    super.sendResponse(from, id, isChanged ? { ...response, ...this.change } : response);
    if (isChanged) this.change = undefined;
  }
}

function afterResponse(change: Partial<FetchResponse>) {
  // A voter would start an election before it sent its next request.
  const cluster = new ChangedResponses({ seed: 1, voters: [1], observers: [2] });
  const nodes = [...cluster.nodes.values()];
  for (const node of nodes) node.start();
  cluster.advance(10_000);
  nodes.find((node) => node.raft!.canAppend)!.append('committed');
  cluster.advance(1000);
  const follower = nodes.find((node) => !node.raft!.canAppend)!;
  const before = follower.log.all().map(textOf);
  assert.equal(follower.highWatermark, follower.log.end().offset);
  cluster.change = change;
  while (cluster.change !== undefined) cluster.advance(1);
  cluster.advance(10);
  const obstacle = follower.obstacle?.kind;
  cluster.advance(5000);
  assert.deepEqual(follower.log.all().map(textOf), before);
  return { obstacle, fetchesSnapshot: cluster.sentKinds.has('fetch-snapshot') };
}

test('a follower gives up no committed record for a shorter log or an older snapshot', () => {
  const end = { offset: 0, epoch: 0 };
  for (const change of [{ diverging: end }, { snapshot: { offset: 1, epoch: 1 } }])
    assert.deepEqual(afterResponse(change), { obstacle: 'leader-lacks-records', fetchesSnapshot: false });
});

test('a follower ignores a divergence whose offset or epoch is undefined', () => {
  for (const diverging of [
    { offset: -1, epoch: 1 },
    { offset: 0, epoch: -1 },
  ])
    assert.deepEqual(afterResponse({ diverging }), { obstacle: undefined, fetchesSnapshot: false });
});
