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

test('an observer waits for one bootstrap server at a time, but not once a host is known to be unreachable', (t) => {
  const cluster = new Cluster({ seed: 1, voters: [1, 2, 3], observers: [4], bootstrap: true });
  const sent = t.mock.method(cluster, 'sendRequest', () => {});
  const observer = cluster.node(4);
  const askedAfterTicks = (): number[] => {
    for (let step = 0; step < 10; step++) {
      cluster.advance(10);
      observer.step({ type: 'tick' });
    }
    return sent.mock.calls.map((call) => call.arguments[2]!);
  };
  observer.start();
  const [bootstrapServer, ...early] = askedAfterTicks();
  assert.ok(bootstrapServer < 0);
  assert.deepEqual(early, []);
  observer.step({ type: 'silent-hosts', ids: [1], silenceMs: 1600 });
  const [, voter, ...late] = askedAfterTicks();
  assert.ok(voter === 2 || voter === 3, `it asked ${voter}`);
  assert.deepEqual(late, []);
});
