import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, voterOf } from './raft-cluster.ts';

test('a removed leader with the only copy of its removal record is re-elected until the record is committed', () => {
  const cluster = new Cluster({ seed: 1, voters: [1, 2], dynamic: true });
  for (const node of cluster.nodes.values()) node.start();
  cluster.advance(10_000);
  const first = [...cluster.nodes.values()].find((node) => node.raft?.canAppend === true);
  assert.ok(first !== undefined, 'one is elected');
  const other = cluster.node(3 - first.id);
  cluster.cuts.add(`${first.id}-${other.id}`);
  const voter = { id: first.id, directoryId: voterOf(first.id).directoryId };
  cluster.sendRequest(first, -1, first.id, { kind: 'remove-voter', voter, timeoutMs: 1000 });
  cluster.advance(100);
  assert.deepEqual(
    first.raft?.voters.map(({ id }) => id),
    [other.id],
  );
  // The other node lacks the record, and needs the vote of the first, whose log is ahead.
  for (const node of [first, other]) node.crash();
  cluster.cuts.clear();
  for (const node of [first, other]) node.start();
  cluster.advance(20_000);
  assert.equal(other.raft?.canAppend, true);
  assert.deepEqual(
    other.raft?.voters.map(({ id }) => id),
    [other.id],
  );
  // The removed leader stays out of the voter set.
  const epoch = other.raft?.epoch;
  cluster.advance(60_000);
  assert.equal(other.raft?.epoch, epoch);
  assert.equal(first.raft?.roleName, 'follower');
});

test('a removed voter that restarts without knowing that its removal is committed does not depose the leader', () => {
  const cluster = new Cluster({ seed: 1, voters: [1, 2, 3], dynamic: true });
  for (const node of cluster.nodes.values()) node.start();
  cluster.advance(10_000);
  const leader = [...cluster.nodes.values()].find((node) => node.raft?.canAppend === true);
  assert.ok(leader !== undefined, 'one is elected');
  const removed = cluster.node((leader.id % 3) + 1);
  const voter = { id: removed.id, directoryId: voterOf(removed.id).directoryId };
  cluster.sendRequest(leader, -1, leader.id, { kind: 'remove-voter', voter, timeoutMs: 1000 });
  cluster.advance(2_000);
  const epoch = leader.raft?.epoch;
  removed.crash();
  removed.start();
  // Isolate the removed voter for a while.
  for (const { id } of cluster.nodes.values()) cluster.cuts.add(`${id}-${removed.id}`);
  cluster.advance(30_000);
  cluster.cuts.clear();
  cluster.advance(30_000);
  assert.equal(leader.raft?.epoch, epoch);
  assert.equal(removed.raft?.roleName, 'follower');
  assert.equal(removed.highWatermark, leader.log.end().offset);
});

test("the fetch that commits the leader's removal gets a response, even from a follower before Fetch v18", () => {
  const cluster = new Cluster({ seed: 1, voters: [1, 2, 3], dynamic: true });
  // Before Fetch v18, the field is absent and decodes as its default.
  const highWatermark = Number(2n ** 63n - 1n);
  const send = cluster.sendRequest.bind(cluster);
  cluster.sendRequest = (from, correlation, to, request) =>
    send(from, correlation, to, request.kind === 'fetch' ? { ...request, highWatermark } : request);
  for (const node of cluster.nodes.values()) node.start();
  cluster.advance(10_000);
  const leader = [...cluster.nodes.values()].find((node) => node.raft?.canAppend === true);
  assert.ok(leader !== undefined, 'one is elected');

  const pending = new Set<number>();
  const [step, respond] = [leader.step.bind(leader), cluster.sendResponse.bind(cluster)];
  leader.step = (event) => {
    if (event.type === 'request') pending.add(event.id);
    step(event);
  };
  cluster.sendResponse = (from, id, response) => {
    pending.delete(id);
    respond(from, id, response);
  };
  const voter = { id: leader.id, directoryId: voterOf(leader.id).directoryId };
  cluster.sendRequest(leader, -1, leader.id, { kind: 'remove-voter', voter, timeoutMs: 1000 });
  cluster.advance(20_000);
  assert.equal(leader.raft?.roleName, 'follower');
  assert.deepEqual([...pending], []);
});
