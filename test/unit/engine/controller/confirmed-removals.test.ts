import assert from 'node:assert/strict';
import { test } from 'node:test';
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
