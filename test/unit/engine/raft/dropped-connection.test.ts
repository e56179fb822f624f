import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from './raft-cluster.ts';

test('a follower does not start an election when its connection to a live leader drops', () => {
  const notes: string[] = [];
  const cluster = new Cluster({ seed: 1, voters: [1, 2, 3], note: (line) => notes.push(line) });
  for (const node of cluster.nodes.values()) node.start();
  cluster.advance(10_000);
  const follower = [...cluster.nodes.values()].find(({ raft }) => raft?.roleName === 'follower');
  assert.ok(follower !== undefined);

  let underWay = -1;
  const send = cluster.sendRequest.bind(cluster);
  cluster.sendRequest = (from, correlation, to, request) => {
    if (from === follower && request.kind === 'fetch') underWay = correlation;
    send(from, correlation, to, request);
  };
  cluster.advance(1000);
  notes.length = 0;
  for (let drops = 0; drops < 10; drops++) {
    follower.step({ type: 'no-response', correlation: underWay });
    cluster.advance(1000);
  }
  assert.deepEqual(notes, []);
});
