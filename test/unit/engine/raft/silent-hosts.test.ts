import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from './raft-cluster.ts';

test("a responsive leader keeps its leadership, even if no voter can reach its broker's host", () => {
  const cluster = new Cluster({ seed: 1, voters: [1, 2, 3] });
  const nodes = [...cluster.nodes.values()];
  for (const node of nodes) node.start();
  cluster.advance(10_000);
  const states = () => nodes.map(({ raft }) => `${raft!.roleName} in ${raft!.epoch}`);
  const before = states();
  for (const node of nodes) node.step({ type: 'silent-hosts', ids: [node.raft!.leaderId], silenceMs: 1600 });
  for (let step = 0; step < 500; step++) {
    cluster.advance(10);
    assert.deepEqual(states(), before);
  }
});
