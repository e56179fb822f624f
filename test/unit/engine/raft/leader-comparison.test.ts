import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DownloadedSnapshot, Follower, RaftCore } from '#engine/raft/core.ts';
import { snapshotInsteadOfLog } from '#engine/raft/leader-comparison.ts';
import type { RaftResponse } from '#engine/raft/types.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { MemoryLog } from './memory-log.ts';
import { Cluster, type Node, seededRandom, textOf } from './raft-cluster.ts';

/** Control records of the same kind differ only in their bytes. */
const contentOf = ({ log }: Node): string[] =>
  log.all().map((batch) => `${textOf(batch)} ${batch.control === null ? '' : Buffer.from(batch.bytes)}`);

const endOf = ({ log }: Node, text: string): number =>
  log.all().find((batch) => textOf(batch).endsWith(`:${text}`))!.lastOffset + 1;

function startWithCheckpoint(node: Node, committedOffset: number): void {
  node.start({ committedOffset });
}

/**
 * The first leader stops, and the others go on for some epochs. One of them is then restored from an older copy, and
 * goes through some epochs with the first leader. The third voter, `late`, and the observer are still stopped.
 */
function rolledBack(seed: number, oldEpochCount: number, newEpochCount: number) {
  const random = seededRandom(seed);
  const cluster = new Cluster({ seed, voters: [1, 2, 3], observers: [4], latencyMs: () => 1 + random.below(20) });
  const nodes = [...cluster.nodes.values()];
  const elect = (...records: string[]): Node => {
    cluster.advance(10_000);
    const leader = nodes.find(({ raft }) => raft?.canAppend === true)!;
    for (const record of records) leader.append(record);
    cluster.advance(1000);
    return leader;
  };
  const leadEpochs = (name: string, count: number): Node => {
    for (let turn = 1; ; turn++) {
      const leader = elect(...Array.from({ length: 1 + random.below(3) }, (_, at) => `${name} ${turn}.${at}`));
      if (turn === count) return leader;
      leader.crash();
      leader.start();
    }
  };
  for (const node of nodes) node.start();
  const first = elect('topic');
  const copies = new Map(nodes.map((node) => [node, { state: node.state, endOffset: node.log.end().offset }]));
  elect('ACL', 'registration');
  first.crash();
  leadEpochs('old', oldEpochCount);
  const others = nodes.filter((node) => node !== first);
  const [one, another, observer] = others;
  const [late, restored] = random.below(2) === 0 ? [one, another] : [another, one];
  for (const node of others) node.crash();
  restored.state = copies.get(restored)!.state;
  restored.log.truncate(copies.get(restored)!.endOffset);
  for (const node of [first, restored]) node.start();
  const leader = leadEpochs('new', newEpochCount);
  const hasSecondLeader = leader.state!.epoch === late.state!.epoch && leader.id !== late.state!.leaderId;
  return { cluster, leader, late, observer, hasSecondLeader };
}

/** One or two epochs are used again. The leader's epoch is not below the late node's, which would depose it. */
function* situations() {
  // With seed 133, the leader's reused epoch begins exactly at the end of the late node's first record of it.
  for (const seed of [133, ...freshSeeds(25)]) {
    for (const [oldCount, newCount] of [
      [1, 1],
      [1, 2],
      [2, 2],
      [2, 3],
    ]) {
      const situation = rolledBack(seed, oldCount, newCount);
      const { leader, late } = situation;
      if (leader.state!.epoch >= late.state!.epoch) yield { ...situation, seed };
    }
  }
}

/** The late node has two records more, so that a fetch for its last one would acknowledge the leader's next record. */
function withSecondLeader(): ReturnType<typeof rolledBack> {
  for (let seed = 0; seed < 200; seed++) {
    const situation = rolledBack(seed, 1, 1);
    const { leader, late, hasSecondLeader } = situation;
    if (hasSecondLeader && late.log.end().offset === leader.log.end().offset + 2) return situation;
  }
  return assert.fail('no seed gives an epoch two leaders');
}

test('a starting voter keeps no record of a reused epoch, under a leader of its own epoch or a later one', () => {
  let secondLeaderCount = 0;
  for (const { cluster, leader, late, hasSecondLeader, seed } of situations()) {
    if (seed % 2 === 0) late.log.takeSnapshot(endOf(late, 'ACL'));
    startWithCheckpoint(late, endOf(late, 'ACL'));
    cluster.advance(30_000);
    assert.equal(late.obstacle, null, `seed ${seed}`);
    assert.deepEqual(contentOf(late), contentOf(leader), `seed ${seed}`);
    assert.equal(late.highWatermark, leader.log.end().offset, `seed ${seed}`);
    if (hasSecondLeader) secondLeaderCount++;
  }
  assert.ok(secondLeaderCount > 0, 'an epoch had two leaders');
});

type Start = (situation: ReturnType<typeof rolledBack>, seed: number) => Node;

const otherStarts: Readonly<Record<string, Start>> = {
  'an observer': ({ observer }) => {
    startWithCheckpoint(observer, endOf(observer, 'ACL'));
    return observer;
  },
  'a voter without a commit checkpoint': ({ late }) => {
    startWithCheckpoint(late, 0);
    return late;
  },
  'a voter that crashes during the comparison': ({ cluster, leader, late }, seed) => {
    startWithCheckpoint(late, endOf(late, 'ACL'));
    while (late.raft!.leaderId !== leader.id && late.obstacle === null) cluster.advance(1);
    cluster.advance((seed % 25) * 5);
    late.crash();
    startWithCheckpoint(late, endOf(late, 'ACL'));
    return late;
  },
};

for (const [subject, start] of Object.entries(otherStarts)) {
  test(`${subject} keeps no record of a reused epoch`, () => {
    for (const situation of situations()) {
      const { cluster, leader, seed } = situation;
      const node = start(situation, seed);
      cluster.advance(30_000);
      assert.equal(node.obstacle, null, `seed ${seed}`);
      assert.deepEqual(contentOf(node), contentOf(leader), `seed ${seed}`);
    }
  });
}

test("a voter reports that it gives up a second leader's epoch, and the other voters report nothing", () => {
  const { cluster, leader, late } = withSecondLeader();
  startWithCheckpoint(late, endOf(late, 'ACL'));
  cluster.advance(30_000);
  for (const node of cluster.nodes.values())
    assert.deepEqual(node.reusedEpochs, node === late ? [leader.state!.epoch] : [], `node ${node.id}`);
});

test('a voter keeps its whole log, and refuses, if its checkpoint lies in a reused epoch', () => {
  for (const { cluster, late, seed } of situations()) {
    const before = contentOf(late);
    startWithCheckpoint(late, endOf(late, 'old 1.0'));
    cluster.advance(30_000);
    assert.match(late.obstacle?.kind ?? 'none', /^(older-leader|leader-lacks-records)$/, `seed ${seed}`);
    assert.deepEqual([contentOf(late), late.highWatermark, late.reusedEpochs], [before, -1, []], `seed ${seed}`);
  }
});

test('a voter also refuses if its log starts inside a reused epoch that it can compare', () => {
  let comparedCount = 0;
  for (const { cluster, leader, late, seed } of situations()) {
    const start = endOf(late, 'old 1.0');
    late.log.takeSnapshot(start);
    const [ours, theirs] = [late, leader].map(({ log }) => log.batches.find(({ baseOffset }) => baseOffset === start));
    if (ours?.epoch !== late.log.start().epoch || theirs?.epoch !== ours.epoch) continue;
    const before = contentOf(late);
    startWithCheckpoint(late, start);
    cluster.advance(30_000);
    assert.notEqual(late.obstacle, null, `seed ${seed}`);
    assert.deepEqual(contentOf(late), before, `seed ${seed}`);
    comparedCount++;
  }
  assert.ok(comparedCount > 0, 'both logs had the epoch');
});

test('the fetches of a starting voter commit no record of a second leader that it does not have', () => {
  const { cluster, leader, late } = withSecondLeader();
  startWithCheckpoint(late, endOf(late, 'ACL'));
  while (late.raft!.leaderId !== leader.id && late.obstacle === null) cluster.advance(1);
  for (const node of cluster.nodes.values()) if (node !== leader && node !== late) node.crash();
  leader.append('topic after the restore');
  const end = leader.log.end().offset;
  for (let waitedMs = 0; waitedMs < 1000 && leader.highWatermark < end; waitedMs++) cluster.advance(1);
  assert.equal(leader.highWatermark, end);
  assert.deepEqual(contentOf(late), contentOf(leader));
});

const unprovenStarts: Readonly<Record<string, (late: Node) => void>> = {
  'its snapshot covers all earlier epochs': (late) => {
    late.log.takeSnapshot(endOf(late, 'registration'));
    startWithCheckpoint(late, endOf(late, 'registration'));
  },
  'its snapshot covers the whole log': (late) => {
    late.log.takeSnapshot(late.log.end().offset);
    startWithCheckpoint(late, endOf(late, 'ACL'));
  },
};

for (const [condition, start] of Object.entries(unprovenStarts)) {
  test(`a voter refuses a second leader, and keeps its whole log, if ${condition}`, () => {
    const { cluster, leader, late } = withSecondLeader();
    const before = contentOf(late);
    start(late);
    cluster.advance(30_000);
    assert.deepEqual(late.obstacle, { kind: 'older-leader', id: leader.id, epoch: leader.state!.epoch });
    assert.deepEqual(contentOf(late), before);
  });
}

/** A quorum whose volumes can be unmounted, so that its voters begin a second history on empty ones. */
function withVolumes(seed: number, voters: number[]) {
  const random = seededRandom(seed);
  const cluster = new Cluster({ seed, voters, observers: [4], latencyMs: () => 1 + random.below(20) });
  const write = (name: string, count: number): Node => {
    cluster.advance(10_000);
    const leader = [...cluster.nodes.values()].find(({ raft }) => raft?.canAppend === true)!;
    for (let at = 0; at < count; at++) leader.append(`${name} ${at}`);
    cluster.advance(2000);
    return leader;
  };
  /** Restarts the node on a volume, and returns the one that it had. */
  const mount = (node: Node, volume: Pick<Node, 'log' | 'state'> = { log: new MemoryLog(), state: null }) => {
    node.crash();
    const { log, state } = node;
    Object.assign(node, volume).start();
    return { log, state };
  };
  for (const node of cluster.nodes.values()) node.start();
  return { cluster, write, mount };
}

test('a running voter neither continues its log with another history, nor acknowledges that one', () => {
  for (const seed of freshSeeds(20)) {
    const { cluster, write, mount } = withVolumes(seed, [1, 2, 3]);
    const [first, second, real] = [1, 2, 3].map((id) => cluster.node(id));
    write('real', 10);
    for (const node of cluster.nodes.values()) node.crash();
    for (const node of [first, second]) mount(node);
    write('unmounted', 2);
    second.crash();
    cluster.advance(10_000);
    const before = [first, real].map(contentOf);
    const { highWatermark } = first;
    startWithCheckpoint(real, real.log.end().offset);
    cluster.advance(30_000);
    assert.ok(
      [first, real].some(({ obstacle }) => obstacle !== null),
      `seed ${seed}`,
    );
    assert.deepEqual([first.highWatermark, real.highWatermark], [highWatermark, -1], `seed ${seed}`);
    for (const [at, node] of [first, real].entries())
      assert.deepEqual(contentOf(node).slice(0, before[at].length), before[at], `seed ${seed}`);
    assert.doesNotMatch(contentOf(first).join(), /real/, `seed ${seed}`);
  }
});

test('a running voter refuses a second leader of the epoch whose records it has applied', () => {
  let refusedCount = 0;
  for (let seed = 0; seed < 20; seed++) {
    const { cluster, write, mount } = withVolumes(seed, [1, 2, 3]);
    const running = write('real', 3);
    const others = [1, 2, 3].filter((id) => id !== running.id);
    for (const id of others) cluster.cuts.add(`${id}-${running.id}`).add(`${running.id}-${id}`);
    for (const id of others) mount(cluster.node(id));
    const leader = write('unmounted', 10);
    if (leader.state!.epoch !== running.state!.epoch) continue;
    const before = contentOf(running);
    cluster.cuts.clear();
    cluster.advance(30_000);
    assert.deepEqual(running.obstacle, { kind: 'older-leader', id: leader.id, epoch: leader.state!.epoch });
    assert.deepEqual(contentOf(running), before);
    refusedCount++;
  }
  assert.ok(refusedCount > 0, 'an epoch had two leaders');
});

test('a running broker notices that its controller leads the same epoch again on an empty volume', () => {
  const { cluster, write, mount } = withVolumes(1, [1]);
  const [controller, broker] = [write('real', 2), cluster.node(4)];
  const before = contentOf(broker);
  mount(controller);
  for (let at = 0; at < 10; at++) controller.append(`unmounted ${at}`);
  cluster.advance(10_000);
  assert.deepEqual(broker.obstacle, { kind: 'leader-lacks-records', id: 1, epoch: 1 });
  assert.deepEqual(contentOf(broker), before);
});

test('a broker that has refused a controller of a later epoch follows the real one again', () => {
  const { cluster, write, mount } = withVolumes(1, [1]);
  const [controller, broker] = [write('real', 2), cluster.node(4)];
  const committedOffset = broker.highWatermark;
  broker.crash();
  const volume = mount(controller);
  for (let restart = 0; restart < 5; restart++) mount(controller, { log: controller.log, state: controller.state });
  startWithCheckpoint(broker, committedOffset);
  cluster.advance(5000);
  assert.equal(broker.obstacle?.kind, 'leader-lacks-records');
  broker.crash();
  mount(controller, volume);
  assert.ok(broker.state!.epoch > controller.state!.epoch);
  startWithCheckpoint(broker, committedOffset);
  write('remounted', 1);
  assert.equal(broker.obstacle, null);
  assert.deepEqual(contentOf(broker), contentOf(controller));
});

test('a voter fetches its sample again if the leader omits records that it has committed', (t) => {
  const { cluster, write } = withVolumes(1, [1, 2, 3]);
  const leader = write('real', 3);
  const follower = cluster.node((leader.id % 3) + 1);
  follower.crash();
  write('more', 3);
  const send = cluster.sendResponse.bind(cluster);
  let omittedCount = 0;
  t.mock.method(cluster, 'sendResponse', (from: Node, id: number, response: RaftResponse) => {
    const omits = response.kind === 'fetch' && response.batches.length > 0 && omittedCount++ === 0;
    send(from, id, omits ? { ...response, batches: [] } : response);
  });
  startWithCheckpoint(follower, follower.log.end().offset);
  cluster.advance(1000);
  assert.ok(omittedCount > 0);
  assert.equal(follower.obstacle, null);
  assert.deepEqual(contentOf(follower), contentOf(leader));
});

/**
 * A sole controller writes two histories of equal length in one epoch. The broker has the first, and is stopped. With
 * `isForked` false, the controller keeps its volume instead.
 */
function withEqualEnds(isForked: boolean, count = 3) {
  const { cluster, write, mount } = withVolumes(1, [1]);
  const [controller, broker] = [cluster.node(1), cluster.node(4)];
  // The first record of the second history must differ in its timestamp too.
  cluster.advance(1);
  mount(controller);
  write('real', count);
  broker.crash();
  if (isForked) {
    mount(controller);
    write('unmounted', count);
  }
  const end = broker.log.end();
  assert.deepEqual(controller.log.end(), end);
  return { cluster, write, controller, broker, endOffset: end.offset };
}

const brokerCopies: Readonly<Record<string, (broker: Node) => void>> = {
  log: () => {},
  snapshot: ({ log }) => log.takeSnapshot(log.end().offset),
};

for (const [copy, prepare] of Object.entries(brokerCopies)) {
  test(`a replica whose ${copy} ends where the leader's log starts takes the leader's snapshot`, (t) => {
    const { cluster, write, controller, broker, endOffset } = withEqualEnds(true);
    prepare(broker);
    controller.log.takeSnapshot(endOffset);
    const step = t.mock.method(broker, 'step');
    startWithCheckpoint(broker, endOffset);
    write('later', 2);
    assert.deepEqual([broker.obstacle, contentOf(broker)], [null, contentOf(controller)]);
    cluster.advance(10_000);
    assert.equal(step.mock.calls.filter(({ arguments: [event] }) => event.type === 'snapshot-installed').length, 1);
  });
}

for (const role of ['a voter', 'a voter that the majority needs', 'an observer']) {
  test(`${role} downloads a snapshot once, even if loading it outlasts the fetch timeout`, (t) => {
    const { cluster, write } = withVolumes(1, [1, 2, 3]);
    const leader = write('early', 1);
    const replica = cluster.node(role === 'an observer' ? 4 : (leader.id % 3) + 1);
    replica.crash();
    write('missed', 3).log.takeSnapshot(leader.log.end().offset);
    write('later', 2);
    const step = replica.step.bind(replica);
    const loads: (() => void)[] = [];
    t.mock.method(replica, 'step', (event: Parameters<typeof step>[0]) =>
      event.type === 'snapshot-installed' ? void loads.push(() => step(event)) : step(event),
    );
    if (role.includes('majority')) cluster.node((replica.id % 3) + 1).crash();
    replica.start();
    cluster.advance(20_000);
    loads[0]();
    cluster.advance(20_000);
    assert.deepEqual([loads.length, contentOf(replica)], [1, contentOf(leader)]);
  });
}

test('a downloaded snapshot replaces the comparison only if it ends the log, and is from this leader', () => {
  const id = { offset: 7, epoch: 2 };
  const takes = (change: Partial<DownloadedSnapshot>, offset = 9): boolean => {
    const core = { end: id, leaderId: 1, downloadedSnapshot: { id, leaderId: 1, ...change } };
    return snapshotInsteadOfLog(core as RaftCore, { coveringSnapshot: { ...id, offset } } as Follower) !== null;
  };
  assert.deepEqual([takes({}), takes({ leaderId: 2 }, 6), takes({ leaderId: 2 }, 7)], [false, false, true]);
  for (const change of [{ leaderId: 2 }, { id: { ...id, offset: 6 } }, { id: { ...id, epoch: 1 } }])
    assert.equal(takes(change), true, JSON.stringify(change));
});

test('a replica downloads the snapshot that prevented its comparison again if it was corrupt', (t) => {
  const { cluster, write, controller, broker, endOffset } = withEqualEnds(true);
  controller.log.takeSnapshot(endOffset);
  write('later', 2);
  const { batches, base, snapshot, flushed } = broker.log;
  const step = broker.step.bind(broker);
  let downloads = 0;
  t.mock.method(broker, 'step', (event: Parameters<typeof step>[0]) => {
    if (event.type !== 'snapshot-installed' || ++downloads > 1) return step(event);
    Object.assign(broker.log, { batches, base, snapshot, flushed });
    step({ type: 'snapshot-damaged' });
  });
  startWithCheckpoint(broker, endOffset);
  cluster.advance(10_000);
  assert.deepEqual([downloads, contentOf(broker)], [2, contentOf(controller)]);
});

test('a replica takes the newer snapshot if the one that prevented its comparison is gone', (t) => {
  const { cluster, write, controller, broker, endOffset } = withEqualEnds(true);
  controller.log.takeSnapshot(endOffset);
  write('later', 2);
  const send = cluster.sendRequest.bind(cluster);
  t.mock.method(cluster, 'sendRequest', (...call: Parameters<typeof send>) => {
    if (call[3].kind === 'fetch-snapshot') controller.log.takeSnapshot(endOffset + 1);
    send(...call);
  });
  startWithCheckpoint(broker, endOffset);
  cluster.advance(10_000);
  assert.deepEqual(contentOf(broker), contentOf(controller));
});

test('a replica that has only a snapshot refuses a leader whose log has another history', () => {
  for (const count of [0, 3]) {
    const { write, broker, endOffset } = withEqualEnds(true, count);
    const before = contentOf(broker);
    broker.log.takeSnapshot(endOffset);
    startWithCheckpoint(broker, endOffset);
    write('later', 2);
    assert.deepEqual([broker.obstacle?.kind, contentOf(broker)], ['leader-lacks-records', before]);
  }
});

test("a replica that has only a snapshot follows its own history, also if it ends with an epoch's first record", () => {
  for (const isLeaderLogShort of [false, true]) {
    const { cluster, write, mount } = withVolumes(1, [1]);
    const [controller, broker] = [write('real', 2), cluster.node(4)];
    mount(controller, { log: controller.log, state: controller.state });
    cluster.advance(10_000);
    broker.crash();
    const { offset } = broker.log.end();
    assert.equal(textOf(broker.log.batches.at(-1)!), `${offset - 1}@2:leader-change`);
    broker.log.takeSnapshot(offset);
    if (isLeaderLogShort) controller.log.takeSnapshot(offset - 1);
    startWithCheckpoint(broker, offset);
    write('later', 2);
    assert.deepEqual([broker.obstacle, contentOf(broker)], [null, contentOf(controller)]);
  }
});

test('a snapshot may have the timestamp of the following batch, as those of Apache Kafka can', () => {
  const { write, controller, broker, endOffset } = withEqualEnds(false);
  write('transaction', 1);
  const { timestampMs } = controller.log.batches.at(-1)!;
  broker.log.batches.push({ ...broker.log.batches.pop()!, timestampMs });
  broker.log.takeSnapshot(endOffset);
  startWithCheckpoint(broker, endOffset);
  write('later', 1);
  assert.deepEqual([broker.obstacle, contentOf(broker)], [null, contentOf(controller)]);
});

test("a fork is found at the end of an earlier epoch if the leader's snapshot hides its first batch", () => {
  const { cluster, write, mount } = withVolumes(1, [1]);
  const [controller, broker] = [cluster.node(1), cluster.node(4)];
  const restart = () => mount(controller, { log: controller.log, state: controller.state });
  mount(controller);
  write('real', 3);
  const { offset } = broker.log.end();
  restart();
  cluster.advance(10_000);
  broker.crash();
  const before = contentOf(broker);
  // The second history is still in the first epoch where the broker's log begins the next one.
  mount(controller);
  write('unmounted', 6);
  restart();
  cluster.advance(10_000);
  controller.log.takeSnapshot(offset - 1);
  startWithCheckpoint(broker, offset);
  write('later', 2);
  assert.deepEqual([broker.obstacle?.kind, contentOf(broker)], ['leader-lacks-records', before]);
});

test("a fork is found if the leader's snapshot ends inside the replica's last batch", () => {
  const { write, controller, broker, endOffset } = withEqualEnds(true);
  broker.log.batches.pop();
  broker.log.batches.push({ ...broker.log.batches.pop()!, lastOffset: endOffset - 1 });
  const before = contentOf(broker);
  controller.log.takeSnapshot(endOffset - 1);
  startWithCheckpoint(broker, endOffset);
  write('later', 2);
  assert.deepEqual([broker.obstacle?.kind, contentOf(broker)], ['leader-lacks-records', before]);
});
