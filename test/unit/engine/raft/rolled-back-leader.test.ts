import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LogSample } from '#engine/raft/types.ts';
import { Cluster, type Node, seededRandom, textOf } from './raft-cluster.ts';

function sampleOf({ log }: Node, text: string): LogSample {
  const index = log.batches.findIndex((batch) => textOf(batch).endsWith(`:${text}`));
  const [previous, { baseOffset, lastOffset, epoch, bytes }] = [log.batches.at(index - 1)!, log.batches.at(index)!];
  return { before: { offset: baseOffset, epoch: previous.epoch }, endOffset: lastOffset + 1, epoch, header: bytes };
}

/** Starts the node with its commit checkpoint after the record `committed`, and with the samples that this gives. */
function startWithCheckpoint(node: Node, committed: string): void {
  const [sample, last] = [committed, 'fencing'].map((text) => sampleOf(node, text));
  node.start({ committedOffset: sample.endOffset, samples: committed === 'fencing' ? [last] : [sample, last] });
}

const textsOf = ({ log }: Node): string[] => log.all().map(textOf);

/**
 * The first leader stops, and the others go on for some epochs. One of them is then restored from an older copy, and
 * elects the first leader in the same epochs. The third node, `late`, is still stopped. Returns null if the epochs
 * happen to differ.
 */
function withSecondLeader(seed: number, hasLed: boolean, epochCount: number) {
  const random = seededRandom(seed);
  const cluster = new Cluster({ seed, voters: [1, 2, 3], latencyMs: () => 1 + random.below(20) });
  const nodes = [...cluster.nodes.values()];
  const elect = (...records: string[]): Node => {
    cluster.advance(10_000);
    const leader = nodes.find(({ raft }) => raft?.canAppend === true)!;
    for (const record of records) leader.append(record);
    cluster.advance(1000);
    return leader;
  };
  const leadEpochs = (earlier: string, last: string): Node => {
    if (epochCount === 2) {
      const leader = elect(earlier);
      leader.crash();
      leader.start();
    }
    return elect(last);
  };
  for (const node of nodes) node.start();
  const first = elect('topic');
  const copies = new Map(nodes.map((node) => [node, { state: node.state, endOffset: node.log.end().offset }]));
  elect('ACL');
  first.crash();
  const next = leadEpochs('old record', 'fencing');
  const follower = nodes.find((node) => node !== first && node !== next)!;
  const [late, restored] = hasLed ? [next, follower] : [follower, next];
  for (const node of [late, restored]) node.crash();
  restored.state = copies.get(restored)!.state;
  restored.log.truncate(copies.get(restored)!.endOffset);
  for (const node of [first, restored]) node.start();
  const leader = leadEpochs('new record', 'registration');
  const { epoch, leaderId } = late.state!;
  return leader.state!.epoch === epoch && leader.id !== leaderId ? { cluster, leader, late } : null;
}

/** The first situation that a seed gives, for a node that has led the epoch and, with one epoch, for a follower. */
function situations(epochCount: number) {
  return (epochCount === 1 ? [true, false] : [true]).map((hasLed) => {
    for (let seed = 0; seed < 200; seed++) {
      const found = withSecondLeader(seed, hasLed, epochCount);
      if (found !== null) return found;
    }
    return assert.fail('no seed gives an epoch two leaders');
  });
}

test('a starting voter follows a second leader of its epoch that has the batch at its checkpoint', () => {
  for (const { cluster, leader, late } of [...situations(1), ...situations(2)]) {
    startWithCheckpoint(late, 'ACL');
    cluster.advance(30_000);
    assert.equal(late.obstacle, null);
    assert.deepEqual(textsOf(late), textsOf(leader));
    assert.deepEqual([late.highWatermark, late.state!.leaderId], [leader.log.end().offset, leader.id]);
  }
});

test('it keeps its log up to the checkpoint if the second leader has another batch there', () => {
  for (const { cluster, leader, late } of situations(2)) {
    const kept = textsOf(late).slice(0, sampleOf(late, 'old record').endOffset);
    startWithCheckpoint(late, 'old record');
    cluster.advance(30_000);
    assert.deepEqual(late.obstacle, { kind: 'leader-lacks-records', id: leader.id });
    assert.deepEqual([textsOf(late), late.highWatermark], [kept, -1]);
  }
});

const unprovenStarts: Readonly<Record<string, (late: Node) => void>> = {
  'its checkpoint lies in that epoch': (late) => startWithCheckpoint(late, 'fencing'),
  'it has no checkpoint': (late) => late.start({ samples: [sampleOf(late, 'fencing')] }),
  'its snapshot covers its checkpoint': (late) => {
    const last = sampleOf(late, 'fencing');
    late.log.takeSnapshot(last.before.offset);
    late.start({ committedOffset: last.before.offset, samples: [last] });
  },
  'it has already compared its batches': (late) => late.start({ committedOffset: sampleOf(late, 'ACL').endOffset }),
};

for (const [condition, start] of Object.entries(unprovenStarts)) {
  test(`a voter refuses a second leader, and keeps its whole log, if ${condition}`, () => {
    for (const { cluster, leader, late } of situations(1)) {
      const before = textsOf(late);
      start(late);
      cluster.advance(30_000);
      assert.deepEqual(late.obstacle, { kind: 'older-leader', id: leader.id });
      assert.deepEqual(textsOf(late), before);
    }
  });
}
