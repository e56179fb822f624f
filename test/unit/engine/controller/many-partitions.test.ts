import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { controllerLimits } from '#engine/controller/limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { FakeBrokers } from '../../../support/worlds/fake-brokers.ts';

const topics = ['a', 'b', 'c', 'd', 'e', 'f'];
const partitionsEach = 2000;

/** Creates a cluster with more partitions than a single decision may change. */
function largeCluster(replicas: readonly number[]): FakeBrokers {
  assert.ok(topics.length * partitionsEach > controllerLimits.changesPerPart);
  const cluster = new FakeBrokers();
  cluster.start(11, 12);
  const assignments = Array.from({ length: partitionsEach }, () => replicas);
  for (const topic of topics) assert.equal(cluster.createTopic(topic, assignments), 0);
  return cluster;
}

/** A large cluster in which only broker 11 is in sync, and broker 13 only follows the metadata. */
function clusterLedBy11(): FakeBrokers {
  const cluster = largeCluster([11, 12]);
  cluster.start(13);
  while (!cluster.heartbeat(12, { fence: true }).isFenced) cluster.heartbeat(13);
  assert.deepEqual(count(cluster), { '11 isr 11 elr ': all });
  return cluster;
}

/** Counts partitions by their leader, ISR and ELR. */
function count(cluster: FakeBrokers): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const topic of topics) {
    for (let index = 0; index < partitionsEach; index++) {
      const { leader, isr, elr } = cluster.partition(topic, index);
      const state = `${leader} isr ${isr} elr ${elr}`;
      counts[state] = (counts[state] ?? 0) + 1;
    }
  }
  return counts;
}

const all = topics.length * partitionsEach;

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('a controller with very many partitions', () => {
  it('fences a broker in parts, and commits each part before computing the next', () => {
    const cluster = largeCluster([11, 12]);
    cluster.clock.advance(5000);
    cluster.heartbeat(12);
    const { log } = cluster;
    const start = log.endOffset();
    log.autoCommit = false;
    cluster.clock.advance(5000);
    assert.equal(log.endOffset(), start + controllerLimits.changesPerPart);
    cluster.heartbeat(12);
    cluster.clock.advance(5000);
    assert.equal(log.endOffset(), start + controllerLimits.changesPerPart);
    assert.equal(cluster.image.written.broker(11)?.fenced, false);
    log.commit();
    cluster.clock.advance(1);
    assert.equal(log.endOffset(), start + all + 1);
    assert.equal(cluster.image.written.broker(11)?.fenced, true);
    assert.deepEqual(count(cluster), { '12 isr 12 elr ': all });
  });

  it('handles a controlled shutdown, a clean restart and an unclean restart in parts', () => {
    const cluster = clusterLedBy11();
    const leave = () => cluster.heartbeat(11, { shutDown: true }).shouldShutDown;
    assert.equal(leave(), false);
    assert.equal(count(cluster)['11 isr 11 elr '], all - controllerLimits.changesPerPart + 1);
    cluster.heartbeat(13);
    assert.equal(leave(), false);
    assert.deepEqual(count(cluster), { '-1 isr  elr 11': all });
    // The other brokers must replay the changes first.
    assert.equal(leave(), false);
    cluster.heartbeat(13);
    assert.equal(leave(), true);

    assert.equal(cluster.register(11, 1, true), 0);
    assert.equal(cluster.heartbeat(11).isFenced, true);
    assert.equal(count(cluster)['11 isr 11 elr '], controllerLimits.changesPerPart - 1);
    assert.equal(cluster.heartbeat(11).isFenced, false);
    cluster.clock.advance(5);
    assert.deepEqual(count(cluster), { '11 isr 11 elr ': all });

    cluster.clock.advance(10_000);
    assert.equal(cluster.image.written.broker(11)?.fenced, true);
    assert.deepEqual(count(cluster), { '-1 isr  elr 11': all });
    assert.equal(cluster.register(11, 2), errorCode.REQUEST_TIMED_OUT);
    assert.equal(cluster.register(11, 2), 0);
    assert.deepEqual(count(cluster), { '-1 isr  elr ': all });
  });

  it('leaves single-replica partitions unchanged when their broker stops and returns', () => {
    const cluster = largeCluster([11]);
    const end = cluster.log.endOffset();
    while (!cluster.heartbeat(11, { shutDown: true }).shouldShutDown) cluster.heartbeat(12);
    assert.equal(cluster.register(11, 1, true), 0);
    assert.equal(cluster.heartbeat(11).isFenced, false);
    assert.ok(cluster.log.endOffset() - end < 10);
    assert.deepEqual(count(cluster), { '11 isr 11 elr ': all });
    const gone = cluster.send<{ errorCode: number }>(64, 0, { brokerId: 11 });
    assert.equal(gone.errorCode, errorCode.REQUEST_TIMED_OUT);
    assert.equal(count(cluster)['-1 isr  elr 11'], controllerLimits.changesPerPart);
  });

  it('keeps the leader of a partition whose directory is assigned during shutdown, after any kind of restart', () => {
    for (const isClean of [true, false]) {
      const cluster = new FakeBrokers();
      cluster.register(11, 0, false, 2);
      cluster.heartbeat(11);
      cluster.createTopic('t', [[11]]);
      cluster.heartbeat(11, { shutDown: true });
      cluster.assign(11, 1, 't');
      assert.equal(cluster.partition('t').leader, 11);
      while (!cluster.heartbeat(11, { shutDown: true }).shouldShutDown);
      assert.equal(cluster.register(11, 1, isClean, 2), 0);
      cluster.heartbeat(11);
      assert.equal(cluster.partition('t').leader, 11);
    }
  });

  it('unregisters a live broker in parts, without letting it rejoin partitions in between', () => {
    const cluster = largeCluster([11, 12]);
    const unregister = () => cluster.send<{ errorCode: number }>(64, 0, { brokerId: 12 }).errorCode;
    assert.equal(unregister(), errorCode.REQUEST_TIMED_OUT);
    assert.equal(cluster.line('a'), '11 isr 11 elr  last ');
    assert.equal(cluster.alterIsr('a', 0, [11, 12]), errorCode.INELIGIBLE_REPLICA);
    assert.equal(unregister(), 0);
    assert.deepEqual(count(cluster), { '11 isr 11 elr ': all });
    assert.equal(cluster.image.written.broker(12), undefined);
  });

  it('fences two simultaneously failed brokers in sequence, and also the last remaining broker', () => {
    const cluster = largeCluster([11, 12]);
    cluster.clock.advance(10_000);
    assert.deepEqual(
      [11, 12].map((id) => cluster.image.written.broker(id)?.fenced),
      [true, true],
    );
    assert.deepEqual(count(cluster), { '-1 isr  elr 12': all });
  });

  it('moves no leaders when all brokers stop, and adds cleanly stopped brokers to the ELR at restart', () => {
    const cluster = largeCluster([11, 12]);
    const leave = (id: number) => cluster.heartbeat(id, { shutDown: true }).shouldShutDown;
    for (const topic of ['g', 'h', 'i', 'j', 'k', 'l', 'm', 'n', 'o', 'p']) {
      const assignments = Array.from({ length: partitionsEach }, () => [12, 11]);
      assert.equal(cluster.createTopic(topic, assignments), 0);
    }
    assert.deepEqual([leave(12), leave(11)], [false, false]);
    const end = cluster.log.endOffset();
    assert.deepEqual([leave(12), leave(11)], [true, true]);
    assert.equal(cluster.log.endOffset(), end);
    assert.equal(cluster.line('p'), '12 isr 12,11 elr  last ');

    while (cluster.register(11, 1, true) !== 0);
    assert.equal(cluster.line('p'), '-1 isr  elr 11,12 last 12');
    assert.equal(cluster.partition('p').partitionEpoch, 1);
    // A broker that may have lost records is not eligible, as after any other stop.
    while (cluster.register(12, 1, false) !== 0);
    assert.equal(cluster.line('p'), '-1 isr  elr 11 last 12');
    while (cluster.heartbeat(11).isFenced);
    cluster.clock.advance(50);
    assert.deepEqual(count(cluster), { '11 isr 11 elr ': all });
    assert.equal(cluster.line('p'), '11 isr 11 elr  last ');
  });

  it('restores the preferred leader and the ISR in one change when the brokers return together', () => {
    for (const [returning, expected] of [
      [[11, 12, 13], '12 isr 12,11,13 elr  last '],
      [[11, 13], '11 isr 11,13 elr  last '],
      // With min.insync.replicas=1, the absent brokers miss committed records from now on.
      [[13], '13 isr 13 elr  last '],
    ] as const) {
      const cluster = new FakeBrokers({ changesPerPart: 3 });
      cluster.start(11, 12, 13);
      for (const topic of ['first', 'last']) cluster.createTopic(topic, new Array(30).fill([12, 11, 13]));
      cluster.createTopic('others', [
        [11, 12],
        [13, 12],
      ]);
      for (const id of [11, 12, 13, 11, 12, 13]) cluster.heartbeat(id, { shutDown: true });
      for (const id of returning) while (cluster.register(id, 1, true) === errorCode.REQUEST_TIMED_OUT);
      for (const id of returning) cluster.heartbeat(id);
      cluster.clock.advance(50);
      assert.deepEqual([cluster.line('last'), cluster.partition('last').partitionEpoch], [expected, 2]);
    }
  });

  it('fences stopped brokers if the controller keeps running after a cluster-wide shutdown', () => {
    const cluster = largeCluster([11, 12]);
    for (const topic of ['g', 'h', 'i', 'j', 'k', 'l']) {
      assert.equal(cluster.createTopic(topic, new Array(partitionsEach).fill([11, 12])), 0);
    }
    for (const id of [11, 12, 11, 12]) cluster.heartbeat(id, { shutDown: true });
    assert.equal(cluster.line('l'), '11 isr 11,12 elr  last ');
    cluster.clock.advance(20_000);
    assert.deepEqual(
      [cluster.image.written.broker(11)?.fenced, cluster.image.written.broker(12)?.fenced],
      [true, true],
    );
    assert.equal(cluster.line('l'), '-1 isr  elr 11,12 last 11');
  });

  it('elects leaders on activation for partitions that its predecessor left leaderless', () => {
    const cluster = clusterLedBy11();
    for (let i = 0; i < 4; i++) cluster.heartbeat(i % 2 === 0 ? 11 : 13, { shutDown: i % 2 === 0 });
    cluster.heartbeat(11, { shutDown: true });
    assert.equal(cluster.register(11, 1, true), 0);
    cluster.heartbeat(11);
    assert.equal(count(cluster)['11 isr 11 elr '], controllerLimits.changesPerPart - 1);
    cluster.log.resign();
    cluster.log.lead();
    cluster.clock.advance(5);
    assert.deepEqual(count(cluster), { '11 isr 11 elr ': all });
  });

  it('limits the number of elections per request', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    const names = topics.slice(0, 3);
    const indexes = Array.from({ length: 0.8 * controllerLimits.recordsPerRequest }, (_, index) => index);
    for (const name of names)
      cluster.createTopic(
        name,
        indexes.map(() => [11, 12]),
      );
    while (!cluster.heartbeat(11, { fence: true }).isFenced);
    cluster.heartbeat(11);
    for (const name of names) for (const index of indexes) assert.equal(cluster.alterIsr(name, index, [12, 11]), 0);
    const looks = mock.method(cluster.image.written, 'partition');
    const elect = { electionType: 0, topicPartitions: null, timeoutMs: 1000 };
    const { errorCode: code } = cluster.send<{ errorCode: number }>(43, 2, elect);
    assert.equal(code, errorCode.POLICY_VIOLATION);
    assert.ok(looks.mock.callCount() < names.length * indexes.length, `${looks.mock.callCount()} looks`);
  });

  it('defers broker changes while the uncommitted backlog is too large', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]]);
    const { log } = cluster;
    log.autoCommit = false;
    log.uncommittedRecords = 10;
    const topic = { name: 'u', numPartitions: 20, replicationFactor: 1, assignments: [], configs: [] };
    assert.equal(cluster.send(19, 7, { topics: [topic], timeoutMs: 1000, validateOnly: false }), null);
    const start = log.endOffset();
    const looks = mock.method(cluster.image.written, 'partition');
    for (let i = 0; i < 12; i++) {
      cluster.clock.advance(1000);
      cluster.heartbeat(12);
    }
    assert.equal(log.endOffset(), start);
    // A decision that cannot be written is not recomputed in a loop.
    assert.ok(looks.mock.callCount() < 10, `${looks.mock.callCount()} looks`);
    log.commit();
    cluster.clock.advance(1);
    assert.equal(cluster.image.written.broker(11)?.fenced, true);
    assert.equal(cluster.line('t'), '12 isr 12 elr  last ');
  });
});
