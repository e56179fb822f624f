import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultMinIsrFeature } from '#engine/metadata/config/min-insync-replicas.ts';
import { flushQuorumFeature } from '#engine/protocol/features.ts';
import { supportedFeatures } from '../../../support/worlds/controller-fixture.ts';
import { FakeBrokers } from '../../../support/worlds/fake-brokers.ts';

/** Broker 14 runs an older release. Each topic loses its last replica. */
function shrunk(replicas: number[]): FakeBrokers {
  const cluster = new FakeBrokers({});
  cluster.start(14);
  cluster.features = [...supportedFeatures, flushQuorumFeature];
  cluster.start(11, 12, 13);
  assert.equal(cluster.createTopic('t', [replicas]), 0);
  const partitions = [{ partitionIndex: 0, replicas: replicas.slice(0, -1) }];
  cluster.send(45, 1, { timeoutMs: 1000, allowReplicationFactorChange: true, topics: [{ name: 't', partitions }] });
  return cluster;
}

test('a reassignment removes a replica only at the request of the leader', () => {
  const cluster = shrunk([11, 12, 13]);
  assert.deepEqual(cluster.partition('t').replicas, [11, 12, 13]);
  assert.equal(cluster.alterIsr('t', 0, [11, 12, 13]), 0);
  assert.deepEqual(cluster.partition('t').replicas, [11, 12]);
});

test('it does not wait if a replica would never make that request as the leader', () => {
  assert.deepEqual(shrunk([11, 14, 13]).partition('t').replicas, [11, 14]);
});

function currentCluster(): FakeBrokers {
  const cluster = new FakeBrokers({});
  cluster.features = [...supportedFeatures, defaultMinIsrFeature, flushQuorumFeature];
  cluster.start(11, 12, 13, 14);
  return cluster;
}

test('one member of a crashed ISR of two is elected when a majority is back, unless a topic with caching has set its minimum', () => {
  const leaderWith = (returning: number[], configs: Record<string, string> = {}) => {
    const cluster = currentCluster();
    assert.equal(cluster.createTopic('t', [[11, 12, 13]], configs), 0);
    cluster.alterIsr('t', 0, [11, 12]);
    cluster.log.resign();
    cluster.log.lead();
    for (let ms = 0; ms < 10_000; ms += 500) cluster.clock.advance(500);
    for (const id of returning) assert.equal(cluster.register(id, 1, false), 0);
    for (let ms = 0; ms < 20_000; ms += 2000) {
      for (const id of returning) cluster.heartbeat(id);
      cluster.clock.advance(2000);
    }
    return cluster.partition('t').leader;
  };
  assert.deepEqual([leaderWith([11, 13]), leaderWith([13, 11]), leaderWith([11])], [11, 11, -1]);
  const explicit = (caching: boolean) => ({ 'min.insync.replicas': '2', 'millrace.write.caching': String(caching) });
  assert.deepEqual([leaderWith([11, 13], explicit(false)), leaderWith([11, 13], explicit(true))], [11, -1]);
});

test('a last leader that returns with a new disk is replaced once all others are back, if each commit needed two', () => {
  const leaderWith = (returning: number[], configs: Record<string, string> = {}) => {
    const cluster = currentCluster();
    assert.equal(cluster.createTopic('t', [[11, 12, 13]], configs), 0);
    for (const id of [12, 13, 11]) cluster.heartbeat(id, { fence: true });
    cluster.clock.advance(10_000);
    for (const id of [11, 12, 13]) assert.equal(cluster.register(id, 1, false, 1, id === 11 ? 1 : 0), 0);
    for (const id of returning) cluster.heartbeat(id);
    return cluster.partition('t').leader;
  };
  assert.deepEqual([leaderWith([11, 12, 13]), leaderWith([13, 12, 11])], [12, 12]);
  assert.deepEqual([leaderWith([11, 12]), leaderWith([12, 13])], [-1, -1]);
  assert.equal(leaderWith([11, 12, 13], { 'min.insync.replicas': '1' }), -1);
  assert.equal(leaderWith([11, 12, 13], { 'min.insync.replicas': '2', 'millrace.write.caching': 'true' }), -1);
});

test('the last known leader stays recorded until its substitute has recovered, also if that fails meanwhile', () => {
  const cluster = currentCluster();
  assert.equal(cluster.createTopic('t', [[11, 12, 13]]), 0);
  for (const id of [12, 13, 11]) cluster.heartbeat(id, { fence: true });
  cluster.clock.advance(10_000);
  for (const id of [11, 12, 13]) assert.equal(cluster.register(id, 1, false, 1, id === 11 ? 1 : 0), 0);
  const afterReturn = (id: number) => {
    cluster.heartbeat(id);
    const { leader, lastKnownElr } = cluster.partition('t');
    return [leader, lastKnownElr];
  };
  assert.deepEqual([11, 12, 13].map(afterReturn).at(-1), [12, [11]]);
  cluster.heartbeat(12, { fence: true });
  assert.deepEqual(afterReturn(12), [12, [11]]);
  cluster.heartbeat(12, { fence: true });
  cluster.clock.advance(10_000);
  assert.equal(cluster.register(12, 2), 0);
  for (const id of [11, 13]) cluster.heartbeat(id);
  assert.deepEqual(afterReturn(12), [12, [11]]);
  assert.equal(cluster.alterIsr('t', 0, [12, 13]), 0);
  assert.deepEqual(afterReturn(12), [12, []]);
});

test('replicas that are still being added stay so when the target of the reassignment changes', () => {
  const cluster = currentCluster();
  assert.equal(cluster.createTopic('t', [[11]]), 0);
  for (const last of [13, 14]) {
    const partitions = [{ partitionIndex: 0, replicas: [11, 12, last] }];
    cluster.send(45, 1, { timeoutMs: 1000, allowReplicationFactorChange: true, topics: [{ name: 't', partitions }] });
  }
  assert.deepEqual(cluster.partition('t').addingReplicas, [12, 13, 14]);
  assert.equal(cluster.alterIsr('t', 0, [11, 12, 14]), 0);
  assert.deepEqual(cluster.partition('t').replicas, [11, 12, 14]);
});
