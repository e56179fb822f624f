/** A controller that restarts with an empty disk has the same node ID but a new directory ID (KIP-853). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultRaftTimings } from '#engine/raft/types.ts';
import { QuorumChecker } from './quorum-checker.ts';
import { Cluster, seededRandom } from './raft-cluster.ts';

test('the leader rate-limits BeginQuorumEpoch requests to a voter whose disk was replaced', () => {
  const cluster = new Cluster({ seed: 1, voters: [1, 2, 3], dynamic: true, bootstrap: true });
  for (const node of cluster.nodes.values()) node.start();
  cluster.advance(10_000);
  const leader = [...cluster.nodes.values()].find(({ raft }) => raft?.roleName === 'leader');
  const replaced = [...cluster.nodes.values()].find(({ raft }) => raft?.roleName === 'follower');
  assert.ok(leader !== undefined && replaced !== undefined);
  replaced.replaceDisk();
  replaced.start();

  let told = 0;
  const send = cluster.sendRequest.bind(cluster);
  cluster.sendRequest = (from, correlation, to, request) => {
    if (to === replaced.id && request.kind === 'begin-epoch') told += 1;
    send(from, correlation, to, request);
  };
  // The next leader has had no contact with the replaced voter yet.
  leader.step({ type: 'resign', epoch: leader.raft!.epoch });
  cluster.advance(30_000);
  const max = 30_000 / (defaultRaftTimings.fetchTimeoutMs / 2) + 1;
  assert.ok(told >= 1 && told <= max, `${told} times within 30 s`);
});

/** Whether the committed voter set has every node with its current directory. */
function isHealthy(cluster: Cluster): boolean {
  const leader = [...cluster.nodes.values()].find(({ raft }) => raft?.canAppend === true);
  if (leader?.raft?.highWatermark !== leader?.log.end().offset) return false;
  const voters = leader?.raft?.voters ?? [];
  return [...cluster.nodes.values()].every(
    ({ id, directoryId }) => voters.find((voter) => voter.id === id)?.directoryId === directoryId,
  );
}

function disturb(cluster: Cluster, random: ReturnType<typeof seededRandom>, turn: number): void {
  const nodes = [...cluster.nodes.values()];
  const node = nodes[random.below(nodes.length)]!;
  const other = nodes[random.below(nodes.length)]!;
  switch (random.below(8)) {
    case 0:
    case 1:
      cluster.cuts.add(`${node.id}-${other.id}`);
      return;
    case 2:
    case 3:
      cluster.cuts.clear();
      return;
    case 4:
      if (node.raft === null) node.start();
      else node.crash();
      return;
    case 5:
      // Replace one disk at a time, as an administrator would.
      if (!isHealthy(cluster)) return;
      node.replaceDisk();
      node.start();
      return;
    case 6:
      if (node.highWatermark > 0 && random.below(4) === 0) node.log.takeSnapshot(node.highWatermark);
      return;
    default:
      for (const each of nodes) if (each.raft?.canAppend === true) each.append(`r${turn}`);
  }
}

/** Returns how many disks were replaced. */
function run(seed: number): number {
  const random = seededRandom(seed);
  const checker = new QuorumChecker();
  const ids = [1, 2, 3, 4, 5].slice(0, 3 + 2 * (seed % 2));
  const options = { seed, voters: ids, joiners: ids, dynamic: true, bootstrap: true };
  const cluster = new Cluster(
    { ...options, latencyMs: () => 1 + random.below(40) },
    (node, offset) => checker.highWatermark(node, offset),
    (id, epoch) => checker.leader(id, epoch),
  );
  const nodes = [...cluster.nodes.values()];
  for (const node of nodes) node.start();
  for (let turn = 0; turn < 150; turn++) {
    disturb(cluster, random, turn);
    cluster.advance(random.below(1500));
  }
  cluster.cuts.clear();
  for (const node of nodes) if (node.raft === null) node.start();
  cluster.advance(60_000);
  assert.ok(isHealthy(cluster), 'every node is a voter again');
  const leader = nodes.find(({ raft }) => raft?.canAppend === true)!;
  for (const node of nodes) assert.equal(node.highWatermark, leader.log.end().offset, `node ${node.id} lags`);
  return nodes.reduce((sum, { disks }) => sum + disks - 1, 0);
}

test('controllers whose disks are replaced one by one rejoin without losing committed records', () => {
  const only = process.env.MILLRACE_SEED;
  const seeds = only === undefined ? Array.from({ length: 100 }, (_, index) => index + 1) : [Number(only)];
  let replaced = 0;
  for (const seed of seeds) {
    try {
      replaced += run(seed);
    } catch (error) {
      throw new Error(`MILLRACE_SEED=${seed}`, { cause: error });
    }
  }
  assert.ok(replaced >= seeds.length, `${replaced} disks were replaced`);
});
