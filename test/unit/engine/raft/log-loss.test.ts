/** Voters that lose acknowledged records or their votes, in seeded runs. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Random } from '#engine/base/random.ts';
import { combinedLoss, emptyDisk, type LogExtent, type LogLoss, stateWithin } from '#engine/raft/loss-states.ts';
import type { ElectionState, RaftRequest, RaftResponse } from '#engine/raft/types.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { MemoryLog } from './memory-log.ts';
import { QuorumChecker } from './quorum-checker.ts';
import { Cluster, type Node, seededRandom, textOf, voterOf } from './raft-cluster.ts';

/** Cuts the log, unless it is the last copy, and leaves the election state that startup would. */
function damage(node: Node, random: Random, keepsLog = false): void {
  node.crash();
  const state: ElectionState = node.state ?? { epoch: 0, leaderId: -1, voted: null };
  const upTo = (durable: LogExtent): LogLoss => ({
    state: stateWithin(durable),
    cause: { kind: 'missing-data', durable },
  });
  const losses = [upTo(node.log.end()), upTo({ offset: 'unknown', epoch: state.epoch }), emptyDisk];
  const loss = combinedLoss(losses[random.below(3)]!, state.loss ?? losses[0]!);
  if (!keepsLog) node.log.truncate(random.below(node.log.end().offset + 1));
  if (loss.cause.kind === 'empty-disk' && node.cluster.options.dynamic !== true)
    node.directoryId = `disk-${node.incarnation}-of-${node.id}`.padEnd(22, '_');
  const kept = loss.state.name === 'vote-unknown' ? { epoch: 0, leaderId: -1, voted: null } : state;
  node.state = { ...kept, loss };
  node.start();
}

/** Holds every node to its votes, also to those that it has forgotten. */
class VoteChecker extends Cluster {
  /** The candidate that each node has voted for, by epoch. */
  readonly #votes = new Map<number, Map<number, number>>();
  readonly #asked = new Map<number, RaftRequest>();

  override sendRequest(from: Node, correlation: number, to: number, request: RaftRequest): void {
    const target = this.nodes.get(to);
    if (request.kind === 'fetch' && target?.raft?.canAppend === true && target.raft.epoch === request.epoch) {
      const later = [...(this.#votes.get(from.id) ?? [])].filter(([epoch]) => epoch > request.epoch);
      const isElectable = later.some(([epoch, id]) => this.node(id).raft?.epoch === epoch && this.#mayLead(id));
      assert.ok(!isElectable, `${from.id} acknowledges the leader of epoch ${request.epoch} after a later vote`);
    }
    super.sendRequest(from, correlation, to, request);
  }

  override received(id: number, request: RaftRequest): void {
    this.#asked.set(id, request);
  }

  override sendResponse(from: Node, id: number, response: RaftResponse): void {
    const request = this.#asked.get(id);
    if (request?.kind === 'vote' && !request.preVote && response.kind === 'vote' && response.granted) {
      const votes = this.#votes.get(from.id) ?? new Map<number, number>();
      const earlier = votes.get(request.epoch) ?? request.candidate.id;
      const isOpen = this.node(earlier).raft?.epoch === request.epoch && this.#mayLead(earlier);
      assert.ok(earlier === request.candidate.id || !isOpen, `${from.id} votes twice in epoch ${request.epoch}`);
      this.#votes.set(from.id, votes.set(request.epoch, request.candidate.id));
    }
    super.sendResponse(from, id, response);
  }

  #mayLead(id: number): boolean {
    return ['candidate', 'leader'].includes(this.node(id).raft?.roleName ?? '');
  }
}

function isPrefix({ log }: Node, other: Node): boolean {
  const theirs = other.log.all();
  return log.all().every((batch, at) => at < theirs.length && textOf(batch) === textOf(theirs[at]!));
}

/** With `isUnlimited`, any number of voters is damaged, as long as one log keeps the committed records. */
function run(seed: number, isUnlimited = false): number {
  const random = seededRandom(seed);
  const checker = new QuorumChecker();
  const isForgotten = new Set<number>();
  const voters = seed % 3 === 0 ? [1, 2, 3, 4, 5] : [1, 2, 3];
  const cluster = new VoteChecker(
    { seed, voters, dynamic: seed % 2 === 0, latencyMs: () => 1 + random.below(40) },
    (node, offset) => checker.highWatermark(node, offset),
    (id, epoch) => {
      // An epoch of which no node remembers anything may be used again.
      if (isForgotten.has(epoch)) checker.leaders.delete(epoch);
      checker.leader(id, epoch);
    },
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
    else if (action <= 5 && (isUnlimited ? random.below(3) === 0 : damaged.length < voters.length / 2)) {
      // The leader may still commit what it has sent, so only a log with all of that is a good copy.
      const hasAll = (other: Node): boolean => other !== node && isPrefix(node, other);
      damage(node, random, isUnlimited && !nodes.some(hasAll));
      const highest = Math.max(...nodes.map((each) => each.state?.epoch ?? 0));
      for (const epoch of checker.leaders.keys()) if (epoch > highest) isForgotten.add(epoch);
      losses++;
    }
    for (const each of nodes) if (each.raft?.canAppend === true) each.append(`r${turn}`);
    cluster.advance(random.below(1500));
  }
  cluster.cuts.clear();
  for (const node of nodes) if (node.raft === null) node.start();
  cluster.advance(isUnlimited ? 60_000 : 25_000);
  const leader = nodes.find((node) => node.raft?.canAppend === true);
  assert.ok(leader !== undefined, 'no leader after all is healed');
  for (const node of nodes) {
    assert.equal(node.state?.loss, undefined);
    assert.equal(node.highWatermark, leader.log.end().offset);
    assert.equal(node.log.all().length, checker.committed.length);
  }
  return losses;
}

function runSeeds(isUnlimited: boolean): void {
  const seeds = freshSeeds(40);
  let losses = 0;
  for (const seed of seeds) {
    try {
      losses += run(seed, isUnlimited);
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
  assert.ok(losses > 3 * seeds.length, `${losses} losses`);
}

test('no committed record is lost while a minority of the voters is damaged, and all recover', () => runSeeds(false));

test('voters that may all have lost votes and records elect the best log without an operator', () => runSeeds(true));

for (const [voterCount, replacedCount, mayLose] of [
  [2, 1, false],
  [4, 2, false],
  [3, 2, true],
  [5, 3, true],
] as const) {
  test(`new disks for ${replacedCount} of ${voterCount} voters ${mayLose ? 'report a' : 'report no'} loss`, () => {
    for (const seed of freshSeeds(10)) {
      const cluster = new Cluster({ seed, voters: [1, 2, 3, 4, 5].slice(0, voterCount) });
      const nodes = [...cluster.nodes.values()];
      const bootstrap = (chosen: Node[]): boolean => {
        for (const node of chosen) {
          node.crash();
          node.log = new MemoryLog();
          node.state = { epoch: 0, leaderId: -1, voted: null, loss: emptyDisk };
          node.start();
        }
        cluster.advance(60_000);
        assert.ok(
          nodes.every(({ highWatermark }) => highWatermark > 0),
          `seed ${seed}`,
        );
        return nodes.some(({ reportedLossCount }) => reportedLossCount > 0);
      };
      assert.equal(bootstrap(nodes), false, `the first start, seed ${seed}`);
      assert.equal(bootstrap(nodes.slice(0, replacedCount)), mayLose, `seed ${seed}`);
    }
  });
}

for (const removal of ['committed', 'uncommitted', 'absent'] as const) {
  test(`a new disk ${removal === 'committed' ? 'does not wait' : 'waits'} for an initial voter whose removal is ${removal}`, () => {
    for (const seed of freshSeeds(10)) {
      const cluster = new Cluster({ seed, voters: [1, 2, 3], dynamic: true, bootstrap: true });
      const nodes = [...cluster.nodes.values()];
      for (const node of nodes) node.start();
      cluster.advance(20_000);
      const kept = nodes.find(({ raft }) => raft!.canAppend)!;
      const [replaced, gone] = nodes.filter((node) => node !== kept);
      gone.crash();
      if (removal === 'uncommitted') replaced.crash();
      const request = { kind: 'remove-voter', voter: voterOf(gone.id), timeoutMs: 1000 } as const;
      if (removal !== 'absent') cluster.sendRequest(kept, -1, kept.id, request);
      cluster.advance(5000);
      replaced.crash();
      cluster.advance(20_000);
      const { offset } = kept.log.end();
      if (seed % 2 === 0) {
        const committedOffset = kept.highWatermark;
        kept.crash();
        kept.start({ committedOffset });
      }
      replaced.log = new MemoryLog();
      replaced.state = { epoch: 0, leaderId: -1, voted: null, loss: emptyDisk };
      replaced.retiredCount = 1;
      replaced.start();
      cluster.advance(30_000);
      assert.equal(replaced.highWatermark > offset, removal === 'committed', `seed ${seed}`);
      assert.equal(replaced.reportedLossCount, 0);
    }
  });
}

test('a new disk does not elect a voter that knows of a removal, but has missed the addition of a successor', () => {
  for (const seed of freshSeeds(5)) {
    const cluster = new Cluster({ seed, voters: [1, 2, 3], spares: [4], dynamic: true, bootstrap: true });
    const nodes = [...cluster.nodes.values()];
    for (const node of nodes) node.start();
    cluster.advance(20_000);
    const replaced = nodes.find(({ raft }) => raft!.canAppend)!;
    const [stale, gone, added] = nodes.filter((node) => node !== replaced);
    gone.crash();
    cluster.sendRequest(replaced, -1, replaced.id, { kind: 'remove-voter', voter: voterOf(gone.id), timeoutMs: 1000 });
    cluster.advance(5000);
    const committedOffset = stale.highWatermark;
    stale.crash();
    const addition = { kind: 'add-voter', voter: voterOf(added.id), ackWhenCommitted: true, timeoutMs: 1000 } as const;
    cluster.sendRequest(replaced, -1, replaced.id, addition);
    cluster.advance(5000);
    const committed = replaced.highWatermark;
    assert.ok(committed > committedOffset, `seed ${seed}: the addition is committed`);
    for (const node of [replaced, added]) node.crash();
    replaced.log = new MemoryLog();
    replaced.state = { epoch: 0, leaderId: -1, voted: null, loss: emptyDisk };
    replaced.start();
    stale.start({ committedOffset });
    cluster.advance(30_000);
    assert.equal(stale.log.end().offset, committedOffset, `seed ${seed}: a committed record is overwritten`);
    added.start();
    cluster.advance(30_000);
    assert.ok(stale.highWatermark > committed, `seed ${seed}: the successor is elected`);
  }
});

test('voters elect no leader while a broker has committed records that all of them have lost', () => {
  for (const seed of freshSeeds(5)) {
    const cluster = new Cluster({ seed, voters: [1, 2, 3], observers: [4], bootstrap: true });
    for (const node of cluster.nodes.values()) node.start();
    cluster.advance(20_000);
    const voters = [1, 2, 3].map((id) => cluster.node(id));
    const leader = voters.find(({ raft }) => raft!.canAppend)!;
    const bestOffset = leader.log.end().offset;
    leader.append('lost');
    cluster.advance(5000);
    for (const node of voters) {
      const durable = node.log.end();
      node.crash();
      node.log.truncate(bestOffset);
      node.state = { ...node.state!, loss: { state: stateWithin(durable), cause: { kind: 'missing-data', durable } } };
    }
    for (const node of voters) node.start();
    cluster.advance(60_000);
    const expected = {
      kind: 'longer-on-broker',
      cause: 'missing-data',
      id: 4,
      brokerOffset: bestOffset + 1,
      bestOffset,
    };
    for (const { obstacle, log } of voters)
      assert.deepEqual([obstacle, log.end().offset], [expected, bestOffset], `seed ${seed}`);
  }
});
