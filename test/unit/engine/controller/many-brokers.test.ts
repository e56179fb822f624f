import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { registerBroker } from '#engine/controller/apis/62-broker-registration.ts';
import { brokerHeartbeat } from '#engine/controller/apis/63-broker-heartbeat.ts';
import { controllerLimits } from '#engine/controller/limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { assertProportional } from '../../../support/nodes/growth.ts';
import { DecisionFixture, settings, supportedFeatures } from '../../../support/worlds/controller-fixture.ts';
import { dumpWritten } from '../../../support/worlds/dump-image.ts';
import { FakeBrokers, uuid } from '../../../support/worlds/fake-brokers.ts';

const twoInsync = { 'min.insync.replicas': '2' };

/** Advances time while only the given brokers send heartbeats. */
function advanceTime(cluster: FakeBrokers, ms: number, ...alive: readonly number[]): void {
  for (let left = ms; left > 0; left -= 1000) {
    cluster.clock.advance(Math.min(left, 1000));
    for (const id of alive) cluster.heartbeat(id);
  }
}

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('a controller with many brokers', () => {
  it('fences brokers in the order of their last heartbeats', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13);
    cluster.createTopic('t', [[11, 12, 13]], twoInsync);
    advanceTime(cluster, 2000, 12, 13);
    advanceTime(cluster, 2000, 13);
    advanceTime(cluster, 6000, 13);
    assert.equal(cluster.line('t'), '12 isr 12,13 elr  last ');
    advanceTime(cluster, 3000, 13);
    assert.equal(cluster.line('t'), '13 isr 13 elr 12 last ');
    advanceTime(cluster, 10_000);
    assert.equal(cluster.line('t'), '-1 isr  elr 12,13 last 13');
    cluster.heartbeat(12);
    assert.equal(cluster.line('t'), '12 isr 12 elr 13 last ');
  });

  it('fences all brokers whose sessions expire together, oldest heartbeat first', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]], twoInsync);
    cluster.clock.advance(1);
    cluster.heartbeat(11);
    cluster.clock.advance(60_000);
    assert.equal(cluster.line('t'), '-1 isr  elr 11,12 last 11');
  });

  it('does not count its own pauses against broker sessions', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]]);
    advanceTime(cluster, 1000, 11, 12);
    const offset = cluster.log.endOffset();
    for (let i = 0; i < 3; i++) {
      cluster.clock.stall(20_000);
      // After a pause, timers fire before the queued requests are read.
      cluster.clock.advance(5);
      cluster.heartbeat(11);
      cluster.clock.advance(1000);
    }
    assert.equal(cluster.log.endOffset(), offset);
    advanceTime(cluster, 9000, 11);
    assert.equal(cluster.line('t'), '11 isr 11 elr  last ');
  });

  it('handles heartbeats even while it rejects client requests', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]]);
    cluster.log.autoCommit = false;
    const configs = [{ name: 'retention.ms', configOperation: 0, value: '1' }];
    const alter = { resources: [{ resourceType: 2, resourceName: 't', configs }], validateOnly: false };
    for (let i = 0; i < controllerLimits.waitingRequests; i++) assert.equal(cluster.send(44, 1, alter), null);
    assert.notEqual(cluster.send(44, 1, alter), null);
    advanceTime(cluster, 12_000, 11);
    assert.equal(cluster.line('t'), '11 isr 11 elr  last ');
  });

  it("restarts every broker's session timeout when it becomes the active controller", () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]]);
    cluster.clock.advance(8000);
    cluster.log.resign();
    cluster.clock.advance(60_000);
    assert.equal(cluster.heartbeat(11).errorCode, errorCode.NOT_CONTROLLER);
    cluster.log.lead();
    cluster.clock.advance(8000);
    assert.equal(cluster.line('t'), '11 isr 11,12 elr  last ');
    cluster.heartbeat(11);
    cluster.clock.advance(2000);
    assert.equal(cluster.line('t'), '11 isr 11 elr  last ');
  });

  it('immediately fences a disconnected broker whose port is closed, and accepts its next incarnation', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]]);
    // This gives the controller time to reach the broker's port.
    advanceTime(cluster, 100, 11, 12);
    cluster.drop(11, true);
    cluster.clock.advance(200);
    assert.equal(cluster.line('t'), '12 isr 12 elr  last ');
    assert.equal(cluster.register(11, 1), 0);
    cluster.refusing.delete(11);
    assert.equal(cluster.heartbeat(11).isFenced, false);
    cluster.clock.advance(5000);
    assert.equal(cluster.image.written.broker(11)?.fenced, false);
  });

  it('keeps the session of a disconnected broker that still listens or resumes heartbeats', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]]);
    advanceTime(cluster, 100, 11, 12);
    cluster.drop(11, false);
    cluster.clock.advance(5000);
    assert.equal(cluster.line('t'), '11 isr 11,12 elr  last ');
    cluster.drop(12, true);
    cluster.clock.advance(10);
    cluster.heartbeat(12);
    cluster.clock.advance(2000);
    assert.equal(cluster.line('t'), '11 isr 11,12 elr  last ');
    cluster.drop(11, true);
    cluster.clock.advance(10);
    cluster.refusing.delete(11);
    cluster.clock.advance(1000);
    assert.equal(cluster.image.written.broker(11)?.fenced, false);
  });

  it('probes every broker on activation, in case the previous active controller was a broker that died', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]]);
    cluster.log.resign();
    // A standby controller probes brokers too, because it may become active.
    cluster.clock.advance(100);
    cluster.refusing.add(11);
    cluster.drop(11, true);
    cluster.log.lead();
    cluster.clock.advance(200);
    assert.equal(cluster.line('t'), '12 isr 12 elr  last ');
  });

  it('does not fence a broker on a refused connection if it was never reachable, since it may be firewalled', () => {
    const cluster = new FakeBrokers();
    for (const id of [11, 12]) cluster.refusing.add(id);
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]]);
    advanceTime(cluster, 5000, 11, 12);
    cluster.drop(11, false);
    cluster.clock.advance(1000);
    assert.equal(cluster.line('t'), '11 isr 11,12 elr  last ');
    cluster.log.resign();
    cluster.log.lead();
    cluster.clock.advance(1000);
    assert.equal(cluster.line('t'), '11 isr 11,12 elr  last ');
  });

  it('ignores the closed port of a re-registered broker until a probe has succeeded', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    advanceTime(cluster, 1000, 11, 12);
    cluster.heartbeat(11, { shutDown: true });
    cluster.refusing.add(11);
    assert.equal(cluster.register(11, 1, true), 0);
    cluster.heartbeat(11);
    cluster.log.resign();
    cluster.log.lead();
    cluster.clock.advance(1000);
    assert.equal(cluster.image.written.broker(11)?.fenced, false);
    cluster.refusing.delete(11);
    advanceTime(cluster, 1000, 11, 12);
    cluster.drop(11, true);
    cluster.clock.advance(200);
    assert.equal(cluster.image.written.broker(11)?.fenced, true);
  });

  it('discards all uncommitted decisions', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]], twoInsync);
    const before = dumpWritten(cluster.image);
    const offset = cluster.log.endOffset();
    cluster.log.autoCommit = false;
    assert.equal(cluster.heartbeat(11, { fence: true }), null);
    assert.equal(cluster.line('t'), '12 isr 12 elr 11 last ');
    cluster.log.resign();
    assert.deepEqual(dumpWritten(cluster.image), before);
    cluster.log.autoCommit = true;
    cluster.log.lead();
    assert.equal(cluster.log.endOffset(), offset);
    assert.equal(cluster.line('t'), '11 isr 11,12 elr  last ');
    // A controlled shutdown in progress is discarded too, so it waits for a new offset.
    assert.equal(cluster.heartbeat(11, { shutDown: true }).shouldShutDown, false);
    cluster.heartbeat(12);
    assert.equal(cluster.heartbeat(11, { shutDown: true }).shouldShutDown, true);
  });

  it('accepts a new incarnation after a controlled shutdown at once, and after a crash on session expiry', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.heartbeat(11, { shutDown: true });
    assert.equal(cluster.register(11, 1, true), 0);
    assert.equal(cluster.register(12, 1), errorCode.DUPLICATE_BROKER_REGISTRATION);
    cluster.clock.advance(10_000);
    assert.equal(cluster.register(12, 1), 0);
  });

  it('keeps a broker eligible after a clean shutdown, but not after a crash', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13);
    cluster.createTopic('t', [[11, 12, 13]], { 'min.insync.replicas': '3' });
    for (const id of [12, 13]) cluster.heartbeat(id, { shutDown: true });
    assert.equal(cluster.line('t'), '11 isr 11 elr 12,13 last ');
    assert.equal(cluster.register(12, 1, true), 0);
    assert.equal(cluster.register(13, 1, false), 0);
    assert.equal(cluster.line('t'), '11 isr 11 elr 12 last ');
  });

  it('completes a reassignment while a retained replica is down, unless it lowers the replication factor', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13, 14);
    const replicas = [11, 12, 13];
    cluster.createTopic('t', [replicas, replicas]);
    cluster.heartbeat(12, { fence: true });
    cluster.reassign('t', 0, [11, 12, 14]);
    cluster.reassign('t', 1, [11, 12]);
    assert.equal(cluster.alterIsr('t', 0, [11, 13, 14]), 0);
    const reached = (index: number) => [cluster.partition('t', index).replicas, cluster.partition('t', index).isr];
    assert.deepEqual(reached(0), [
      [11, 12, 14],
      [11, 14],
    ]);
    assert.deepEqual(reached(1), [replicas, [11, 13]]);
  });

  it('periodically elects preferred replicas that are in sync', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [
      [11, 12],
      [11, 12],
    ]);
    cluster.heartbeat(11, { fence: true });
    cluster.heartbeat(11);
    assert.equal(cluster.alterIsr('t', 0, [12, 11]), 0);
    advanceTime(cluster, 200_000, 11, 12);
    assert.equal(cluster.line('t'), '12 isr 12,11 elr  last ');
    advanceTime(cluster, 100_000, 11, 12);
    assert.equal(cluster.line('t'), '11 isr 12,11 elr  last ');
    assert.equal(cluster.line('t', 1), '12 isr 12 elr  last ');
    const offset = cluster.log.endOffset();
    advanceTime(cluster, 301_000, 11, 12);
    assert.equal(cluster.log.endOffset(), offset);
  });

  it('scans each partition once during a large preferred leader election', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    const indexes = Array.from({ length: 5000 }, (_, index) => index);
    const replicas = indexes.map(() => [11, 12]);
    cluster.createTopic('t', replicas);
    cluster.heartbeat(11, { fence: true });
    cluster.heartbeat(11);
    for (const index of indexes) assert.equal(cluster.alterIsr('t', index, [12, 11]), 0);
    advanceTime(cluster, 1000, 11, 12);
    const { written } = cluster.image;
    const looks = mock.method(written, 'partitionLeader');
    advanceTime(cluster, 301_000, 11, 12);
    const { id } = written.topicByName('t')!;
    assert.deepEqual(new Set(indexes.map((index) => written.partition(id, index)?.leader)), new Set([11]));
    assert.equal(looks.mock.callCount(), indexes.length);
  });

  it('does not rebalance leaders if that is disabled', () => {
    const cluster = new FakeBrokers({ balanceIntervalMs: Number.POSITIVE_INFINITY });
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]]);
    cluster.heartbeat(11, { fence: true });
    cluster.heartbeat(11);
    assert.equal(cluster.alterIsr('t', 0, [12, 11]), 0);
    advanceTime(cluster, 1_000_000, 11, 12);
    assert.equal(cluster.partition('t').leader, 12);
  });

  it('periodically runs unclean elections once they are enabled', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]]);
    cluster.heartbeat(12, { fence: true });
    cluster.heartbeat(11, { fence: true });
    cluster.heartbeat(12);
    advanceTime(cluster, 301_000, 12);
    assert.equal(cluster.line('t'), '-1 isr  elr 11 last 11');
    assert.equal(cluster.setConfig(4, '', 'unclean.leader.election.enable', 'true'), 0);
    advanceTime(cluster, 301_000, 12);
    assert.equal(cluster.line('t'), '12 isr 12 elr  last  recovering');
  });

  it('clears the ELR when min.insync.replicas changes', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]], twoInsync);
    cluster.createTopic('u', [[11, 12]], twoInsync);
    cluster.heartbeat(12, { fence: true });
    const epochs = () => ['t', 'u'].map((topic) => cluster.partition(topic).partitionEpoch);
    assert.equal(cluster.line('t'), '11 isr 11 elr 12 last ');
    assert.deepEqual(epochs(), [1, 1]);
    assert.equal(cluster.setConfig(2, 't', 'min.insync.replicas', '1'), 0);
    assert.equal(cluster.line('t'), '11 isr 11 elr  last ');
    assert.equal(cluster.line('u'), '11 isr 11 elr 12 last ');
    assert.deepEqual(epochs(), [2, 1]);
    assert.equal(cluster.setConfig(4, '', 'min.insync.replicas', '2'), 0);
    assert.equal(cluster.line('u'), '11 isr 11 elr  last ');
    assert.deepEqual(epochs(), [2, 2]);
  });

  it('elects no replica in an offline directory', () => {
    const cluster = new FakeBrokers();
    assert.equal(cluster.register(11, 0, false, 2), 0);
    cluster.heartbeat(11);
    cluster.start(12);
    cluster.createTopic('t', [[11, 12]], twoInsync);
    const topicId = cluster.image.written.topicByName('t')?.id;
    const lost = uuid('directory', 11, 1);
    const directories = [{ id: lost, topics: [{ topicId, partitions: [{ partitionIndex: 0 }] }] }];
    cluster.send(73, 0, { brokerId: 11, brokerEpoch: cluster.brokers.get(11)?.epoch, directories });
    cluster.heartbeat(11, { offline: [lost] });
    assert.equal(cluster.line('t'), '12 isr 12 elr 11 last ');
    cluster.heartbeat(12, { fence: true });
    assert.equal(cluster.line('t'), '-1 isr  elr 11,12 last 12');
    cluster.heartbeat(11, { fence: true });
    cluster.heartbeat(11);
    assert.equal(cluster.partition('t').leader, -1);
    cluster.heartbeat(12);
    assert.equal(cluster.line('t'), '12 isr 12 elr 11 last ');
  });

  it('fences a broker whose log directories have all failed, and writes the change only once', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]], twoInsync);
    const offline = [uuid('directory', 11, 0)];
    assert.equal(cluster.heartbeat(11, { offline }).isFenced, true);
    assert.equal(cluster.line('t'), '12 isr 12 elr 11 last ');
    const end = cluster.log.endOffset();
    for (let i = 0; i < 3; i++) assert.equal(cluster.heartbeat(11, { offline }).isFenced, true);
    assert.equal(cluster.log.endOffset(), end);
    // The broker is still eligible, and would lead a partition that it cannot read.
    cluster.heartbeat(12, { fence: true });
    assert.equal(cluster.line('t'), '-1 isr  elr 11,12 last 12');
    assert.equal(cluster.createTopic('u', [[11]]), errorCode.INVALID_REPLICA_ASSIGNMENT);
    assert.equal(cluster.heartbeat(11, { offline, shutDown: true }).shouldShutDown, true);
  });

  it('elects a replica as soon as it is assigned to an online directory', () => {
    const cluster = new FakeBrokers();
    cluster.register(11, 0, false, 2);
    cluster.heartbeat(11);
    cluster.createTopic('t', [[11]]);
    const topicId = cluster.image.written.topicByName('t')?.id;
    const liesIn = (id: string) => {
      const directories = [{ id, topics: [{ topicId, partitions: [{ partitionIndex: 0 }] }] }];
      cluster.send(73, 0, { brokerId: 11, brokerEpoch: cluster.brokers.get(11)?.epoch, directories });
    };
    liesIn(uuid('directory', 11, 0));
    cluster.heartbeat(11, { offline: [uuid('directory', 11, 0)] });
    assert.equal(cluster.partition('t').leader, -1);
    liesIn(uuid('directory', 11, 1));
    assert.equal(cluster.partition('t').leader, 11);
  });

  it('checks the replication factor against the target replicas of an ongoing reassignment', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13, 14);
    cluster.createTopic('t', [[11, 12]]);
    assert.equal(cluster.reassign('t', 0, [11, 12, 13]), 0);
    assert.equal(cluster.reassign('t', 0, [13, 14], false), errorCode.INVALID_REPLICATION_FACTOR);
    assert.equal(cluster.reassign('t', 0, [11, 12, 14], false), 0);
    assert.deepEqual(cluster.partition('t').addingReplicas, [14]);
  });

  it('completes a superseding reassignment immediately if its target replicas are in sync', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13);
    cluster.createTopic('t', [[11, 12]]);
    assert.equal(cluster.reassign('t', 0, [11, 13]), 0);
    assert.equal(cluster.reassign('t', 0, [12]), 0);
    const { replicas, addingReplicas, removingReplicas, leader, isr } = cluster.partition('t');
    assert.deepEqual(
      { replicas, addingReplicas, removingReplicas, leader, isr },
      {
        replicas: [12],
        addingReplicas: [],
        removingReplicas: [],
        leader: 12,
        isr: [12],
      },
    );
  });

  it('bumps the leader epoch when a replica is removed, so that the leader stops tracking it', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13);
    cluster.createTopic('t', [[11, 12]]);
    assert.equal(cluster.reassign('t', 0, [11, 13]), 0);
    assert.deepEqual([cluster.partition('t').leader, cluster.partition('t').leaderEpoch], [11, 0]);
    assert.equal(cluster.alterIsr('t', 0, [11, 12, 13]), 0);
    const { replicas, isr, leader, leaderEpoch } = cluster.partition('t');
    assert.deepEqual(
      { replicas, isr, leader, leaderEpoch },
      { replicas: [11, 13], isr: [11, 13], leader: 11, leaderEpoch: 1 },
    );
  });

  it('keeps the last ISR member if ELR is disabled', () => {
    const cluster = new FakeBrokers();
    const featureUpdates = [{ feature: 'eligible.leader.replicas.version', maxVersionLevel: 0, upgradeType: 2 }];
    cluster.send(57, 2, { timeoutMs: 1000, featureUpdates, validateOnly: false });
    cluster.start(11, 12);
    cluster.createTopic('t', [[11, 12]], twoInsync);
    cluster.heartbeat(12, { fence: true });
    cluster.heartbeat(11, { fence: true });
    assert.equal(cluster.line('t'), '-1 isr 11 elr  last ');
    cluster.heartbeat(12);
    assert.equal(cluster.line('t'), '-1 isr 11 elr  last ');
    cluster.heartbeat(11);
    assert.equal(cluster.line('t'), '11 isr 11 elr  last ');
  });

  it('validates a duplicate AlterPartition entry against the result of the first entry', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13);
    cluster.createTopic('t', [[11, 12, 13]], { 'min.insync.replicas': '3' });
    const epochs = [11, 12].map((brokerId) => ({ brokerId, brokerEpoch: -1n }));
    const wanted = { partitionIndex: 0, leaderEpoch: 0, leaderRecoveryState: 0, partitionEpoch: 0 };
    const partitions = [
      { ...wanted, newIsrWithEpochs: epochs.slice(0, 1) },
      { ...wanted, newIsrWithEpochs: epochs },
    ];
    const topics = [{ topicId: cluster.image.written.topicByName('t')?.id, partitions }];
    const response = cluster.send<{ topics: { partitions: { errorCode: number }[] }[] }>(56, 3, {
      brokerId: 11,
      brokerEpoch: cluster.brokers.get(11)?.epoch,
      topics,
    });
    assert.deepEqual(
      response.topics[0].partitions.map((one) => one.errorCode),
      [0, errorCode.INVALID_UPDATE_VERSION],
    );
    assert.equal(cluster.line('t'), '11 isr 11 elr 12,13 last ');
  });

  it('allocates disjoint producer IDs to brokers', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12);
    const ask = (id: number) =>
      cluster.send<{ errorCode: number; producerIdStart: bigint; producerIdLen: number }>(67, 0, {
        brokerId: id,
        brokerEpoch: cluster.brokers.get(id)?.epoch,
      });
    const starts = [ask(11), ask(12), ask(11)].map(({ producerIdStart }) => producerIdStart);
    assert.deepEqual(
      starts.map((start) => start - starts[0]),
      [0n, 1000n, 2000n],
    );
    cluster.brokers.set(11, { id: 11, incarnation: 0, epoch: 1n });
    assert.equal(ask(11).errorCode, errorCode.STALE_BROKER_EPOCH);
  });

  it('registers many log directories and marks them offline in linear time', async () => {
    const features = supportedFeatures.map((range) => ({ ...range, maxSupportedVersion: 100 }));
    await assertProportional(1000, (count) => {
      const fixture = new DecisionFixture();
      for (const brokerId of [5, 6]) {
        const logDirs = Array.from({ length: count }, () => randomUuid(fixture.random));
        const incarnationId = randomUuid(fixture.random);
        const request = { brokerId, clusterId: settings.clusterId, incarnationId, listeners: [], features, logDirs };
        const { response } = fixture.run(registerBroker, 4, { ...request, rack: null, previousBrokerEpoch: -1n });
        assert.equal(response.errorCode, 0);
        const { brokerEpoch } = response;
        const offlineLogDirs = logDirs.slice(1).reverse();
        const heartbeat = { brokerId, brokerEpoch, currentMetadataOffset: brokerEpoch, offlineLogDirs };
        fixture.run(brokerHeartbeat, 2, { ...heartbeat, cordonedLogDirs: logDirs });
        assert.deepEqual(fixture.image.written.broker(brokerId)?.logDirs, logDirs.slice(0, 1));
      }
    });
  });
});
