/** With `kraft.version=0`, a controller that restarts with an empty disk is still a voter, with a lost vote. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyDisk } from '#engine/raft/loss-states.ts';
import { Cluster, type Node } from './raft-cluster.ts';

function quorumOf(voters: number[]) {
  const cluster = new Cluster({ seed: 1, voters });
  const nodes = [...cluster.nodes.values()];
  for (const node of nodes) node.start();
  cluster.advance(10_000);
  const leader = nodes.find(({ raft }) => raft?.canAppend === true)!;
  leader.append('topic');
  cluster.advance(1000);
  const view = () => leader.raft!.describe(cluster.nowMs)!;
  const progressOf = ({ id }: Node) => view().voters.find(({ key }) => key.id === id)!;
  const until = (isDone: () => boolean): void => {
    for (let waitedMs = 0; waitedMs < 30_000 && !isDone(); waitedMs++) cluster.advance(1);
    assert.ok(isDone());
  };
  return { cluster, leader, followers: nodes.filter((node) => node !== leader), view, progressOf, until };
}

function startOnNewDisk(node: Node): void {
  node.replaceDisk();
  node.state = { epoch: 0, leaderId: -1, voted: null, loss: emptyDisk };
  node.start();
}

test('a static voter with a new disk keeps the same leader in office, and commits its records', () => {
  const { cluster, leader, followers, view, progressOf } = quorumOf([1, 2, 3]);
  const [replaced, other] = followers;
  const { epoch } = view();
  startOnNewDisk(replaced);
  cluster.advance(10_000);
  other.crash();
  cluster.advance(10_000);
  assert.deepEqual([leader.raft!.roleName, leader.raft!.epoch], ['leader', epoch]);
  leader.append('ACL');
  cluster.advance(100);
  const end = leader.log.end().offset;
  assert.deepEqual([leader.highWatermark, progressOf(replaced).endOffset, view().observers], [end, end, []]);
});

test('a record that only the old disk of a static voter has acknowledged is not committed', () => {
  const { cluster, leader, followers, progressOf, until } = quorumOf([1, 2, 3, 4, 5]);
  const [replaced, slow, slower, stopped] = followers;
  stopped.crash();
  leader.log.takeSnapshot(leader.highWatermark);
  // These two keep the leader in office with fetches that acknowledge nothing new.
  const send = cluster.sendRequest.bind(cluster);
  const heldBack = new Set([slow, slower]);
  const { offset, epoch } = leader.log.end();
  cluster.sendRequest = (from, correlation, to, request) => {
    const isHeldBack = heldBack.has(from) && request.kind === 'fetch';
    send(from, correlation, to, isHeldBack ? { ...request, offset, lastEpoch: epoch } : request);
  };
  leader.append('ACL');
  until(() => progressOf(replaced).endOffset === offset + 1);
  startOnNewDisk(replaced);
  // The new disk has only asked for the snapshot.
  until(() => progressOf(replaced).key.directoryId === replaced.directoryId);
  replaced.crash();
  assert.deepEqual([progressOf(replaced).endOffset, progressOf(replaced).lastCaughtUpMs], [-1, -1]);
  heldBack.delete(slow);
  until(() => progressOf(slow).endOffset === offset + 1);
  assert.equal(leader.highWatermark, offset);
});

test('a static voter with a new disk keeps no leader in office that has lost its majority', () => {
  const { cluster, leader, followers } = quorumOf([1, 2, 3]);
  const [replaced, other] = followers;
  const committed = leader.highWatermark;
  other.crash();
  startOnNewDisk(replaced);
  leader.append('ACL');
  cluster.advance(30_000);
  assert.deepEqual([leader.raft!.canAppend, leader.highWatermark], [false, committed]);
});

test("an upgrade of kraft.version waits for a new disk's details, and then tells the two disks apart", () => {
  const { cluster, leader, followers, view, progressOf, until } = quorumOf([1, 2, 3]);
  const [replaced] = followers;
  const send = cluster.sendRequest.bind(cluster);
  cluster.sendRequest = (from, correlation, to, request) => {
    if (request.kind !== 'update-voter') send(from, correlation, to, request);
    else cluster.later(() => from.step({ type: 'no-response', correlation }));
  };
  assert.equal(leader.raft!.kraftUpgradeError(1), null);
  startOnNewDisk(replaced);
  until(() => progressOf(replaced).key.directoryId === replaced.directoryId);
  assert.equal(leader.raft!.kraftUpgradeError(1), 'not-supported-by-all');
  cluster.sendRequest = send;
  until(() => leader.raft!.kraftUpgradeError(1) === null);
  leader.step({ type: 'upgrade-kraft-version', version: 1 });
  cluster.advance(1000);
  const { directoryId } = replaced;
  assert.equal(leader.raft!.voters.find(({ id }) => id === replaced.id)!.directoryId, directoryId);
  startOnNewDisk(replaced);
  cluster.advance(10_000);
  assert.equal(progressOf(replaced).key.directoryId, directoryId);
  assert.deepEqual(
    view().observers.map(({ key }) => key),
    [{ id: replaced.id, directoryId: replaced.directoryId }],
  );
});
