/** Voters that lose acknowledged records or their votes, in seeded runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Random } from '#engine/base/random.ts';
import { laterEnd, unknownEnd } from '#engine/raft/log-loss.ts';
import type { ElectionState } from '#engine/raft/types.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { QuorumChecker } from './quorum-checker.ts';
import { Cluster, type Node, seededRandom } from './raft-cluster.ts';

/** Cuts the log, and leaves the election state that startup would. */
function damage(node: Node, random: Random): void {
  node.crash();
  const state: ElectionState = node.state ?? { epoch: 0, leaderId: -1, voted: null };
  const ends = [node.log.end(), { offset: unknownEnd.offset, epoch: state.epoch }, unknownEnd];
  const end = laterEnd(ends[random.below(3)]!, state.loss?.end ?? node.log.end());
  node.log.truncate(random.below(node.log.end().offset + 1));
  const kept = end === unknownEnd ? { epoch: 0, leaderId: -1, voted: null } : state;
  node.state = { ...kept, loss: { end, isCertain: true } };
  node.start();
}

function run(seed: number): number {
  const random = seededRandom(seed);
  const checker = new QuorumChecker();
  const voters = seed % 3 === 0 ? [1, 2, 3, 4, 5] : [1, 2, 3];
  const cluster = new Cluster(
    { seed, voters, dynamic: seed % 2 === 0, latencyMs: () => 1 + random.below(40) },
    (node, offset) => checker.highWatermark(node, offset),
    (id, epoch) => checker.leader(id, epoch),
  );
  const nodes = [...cluster.nodes.values()];
  for (const node of nodes) node.start();
  let losses = 0;
  for (let turn = 0; turn < 80; turn++) {
    const node = nodes[random.below(nodes.length)]!;
    const action = random.below(8);
    const damaged = nodes.filter((each) => each === node || each.state?.loss !== undefined);
    if (action === 0) for (const id of voters) cluster.cuts.add(`${node.id}-${id}`).add(`${id}-${node.id}`);
    else if (action <= 2) cluster.cuts.clear();
    else if (action === 3) node[node.raft === null ? 'start' : 'crash']();
    else if (action <= 5 && damaged.length < voters.length / 2) {
      damage(node, random);
      losses++;
    }
    for (const each of nodes) if (each.raft?.canAppend === true) each.append(`r${turn}`);
    cluster.advance(random.below(1500));
  }
  cluster.cuts.clear();
  for (const node of nodes) if (node.raft === null) node.start();
  cluster.advance(25_000);
  const leader = nodes.find((node) => node.raft?.canAppend === true);
  assert.ok(leader !== undefined, 'no leader after all is healed');
  for (const node of nodes) {
    assert.equal(node.state?.loss, undefined);
    assert.equal(node.highWatermark, leader.log.end().offset);
    assert.equal(node.log.all().length, checker.committed.length);
  }
  return losses;
}

test('no committed record is lost while a minority of the voters is damaged, and all recover', () => {
  const seeds = freshSeeds(40);
  let losses = 0;
  for (const seed of seeds) {
    try {
      losses += run(seed);
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
  assert.ok(losses > 3 * seeds.length, `${losses} losses`);
});
