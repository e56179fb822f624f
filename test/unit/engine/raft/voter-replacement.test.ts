/** Without auto-join, a controller replaces a voter that has its node ID, but never undoes a removal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, type Node } from './raft-cluster.ts';

function started() {
  const options = { seed: 1, voters: [1, 2, 3], spares: [4], dynamic: true, bootstrap: true, replacesVoter: true };
  const cluster = new Cluster(options);
  for (const node of cluster.nodes.values()) node.start();
  cluster.advance(10_000);
  const leader = [...cluster.nodes.values()].find(({ raft }) => raft?.roleName === 'leader')!;
  const follower = cluster.node(leader.id === 3 ? 2 : 3);
  const directoryOf = ({ id }: Node) => leader.raft!.voters.find((voter) => voter.id === id)?.directoryId;
  const remove = (node: Node): void => {
    const voter = { id: node.id, directoryId: directoryOf(node)! };
    cluster.sendRequest(cluster.node(4), -1, leader.id, { kind: 'remove-voter', voter, timeoutMs: 1000 });
    cluster.advance(1000);
    assert.equal(directoryOf(node), undefined);
  };
  return { cluster, leader, follower, directoryOf, remove };
}

test('a controller with a new disk takes the place of its former directory, and a new one stays an observer', () => {
  const { cluster, follower, directoryOf } = started();
  follower.replaceDisk();
  follower.start();
  cluster.advance(20_000);
  assert.deepEqual([directoryOf(follower), directoryOf(cluster.node(4))], [follower.directoryId, undefined]);
});

test('a replacement that is removed stays an observer, also after a restart', () => {
  const { cluster, follower, directoryOf, remove } = started();
  follower.replaceDisk();
  follower.start();
  cluster.advance(20_000);
  remove(follower);
  cluster.advance(20_000);
  follower.crash();
  follower.start();
  cluster.advance(20_000);
  assert.equal(directoryOf(follower), undefined);
});

test('a removed controller with a new disk does not join while its log still lists its former directory', () => {
  const { cluster, leader, follower, directoryOf, remove } = started();
  const removalOffset = leader.log.end().offset;
  remove(follower);
  follower.replaceDisk();
  const step = follower.step.bind(follower);
  follower.step = (event) => {
    if (event.type !== 'response' || event.response.kind !== 'fetch') return step(event);
    const batches = event.response.batches.filter(({ baseOffset }) => baseOffset < removalOffset);
    step({ ...event, response: { ...event.response, batches } });
  };
  follower.start();
  cluster.advance(5000);
  assert.ok(follower.raft!.voters.some(({ id }) => id === follower.id));
  follower.step = step;
  cluster.advance(20_000);
  assert.equal(directoryOf(follower), undefined);
});

test('a controller with a duplicate node ID cannot remove a running voter', () => {
  const { cluster, leader, directoryOf, remove, follower: victim } = started();
  const duplicate = cluster.node(4);
  const send = cluster.sendRequest.bind(cluster);
  cluster.sendRequest = (from, correlation, to, request) => {
    const isRenamed = from === duplicate && request.kind === 'fetch';
    const replica = { id: victim.id, directoryId: duplicate.directoryId };
    send(from, correlation, to, isRenamed ? { ...request, replica } : request);
  };
  cluster.advance(3000);
  const voter = { id: victim.id, directoryId: victim.directoryId };
  cluster.sendRequest(duplicate, -1, leader.id, { kind: 'remove-voter', voter, timeoutMs: 1000 });
  cluster.advance(1000);
  assert.equal(directoryOf(victim), victim.directoryId);
  duplicate.crash();
  cluster.advance(3000);
  remove(victim);
});
