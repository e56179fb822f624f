import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ControllerSettings } from '#engine/controller/decision.ts';
import { defaultMinIsrFeature } from '#engine/metadata/config/min-insync-replicas.ts';
import { supportedFeatures } from '../../../support/worlds/controller-fixture.ts';
import { FakeBrokers } from '../../../support/worlds/fake-brokers.ts';

const key = 'min.insync.replicas';

function start(settings: Partial<ControllerSettings> = {}): FakeBrokers {
  const cluster = new FakeBrokers(settings);
  cluster.features = [...supportedFeatures, defaultMinIsrFeature];
  cluster.start(11, 12, 13, 14);
  return cluster;
}

/** The eligible leader replicas of a new topic whose ISR has shrunk to its leader. */
function eligibleOf(cluster: FakeBrokers, topic: string, replicas: number[], configs = {}): readonly number[] {
  assert.equal(cluster.createTopic(topic, [replicas], configs), 0);
  for (let size = replicas.length - 1; size > 0; size--)
    assert.equal(cluster.alterIsr(topic, 0, replicas.slice(0, size)), 0);
  return cluster.partition(topic).elr;
}

test('by default, three or more replicas need two in sync, and two need one', () => {
  const cluster = start();
  assert.deepEqual(eligibleOf(cluster, 'two', [11, 12]), []);
  assert.deepEqual(eligibleOf(cluster, 'three', [11, 12, 13]), [12]);
  assert.deepEqual(eligibleOf(cluster, 'four', [11, 12, 13, 14]), [12]);
});

test("a 1 that is set for the topic, for the cluster or in the controller's file wins", () => {
  assert.deepEqual(eligibleOf(start(), 't', [11, 12, 13], { [key]: '1' }), []);
  assert.deepEqual(eligibleOf(start({ minInsyncReplicas: 1 }), 't', [11, 12, 13]), []);
  const cluster = start();
  assert.deepEqual(eligibleOf(cluster, 'before', [11, 12, 13]), [12]);
  cluster.setConfig(4, '', key, '1');
  assert.deepEqual(cluster.partition('before').elr, [], 'its leader now commits alone');
  assert.deepEqual(eligibleOf(cluster, 'after', [11, 12, 13]), []);
});

test('deleting a cluster-wide 1 restores the default, and leaves a value in the metadata', () => {
  const cluster = start({ minInsyncReplicas: 1 });
  const resources = [{ resourceType: 4, resourceName: '', configs: [{ name: key, configOperation: 1, value: null }] }];
  cluster.send(44, 1, { resources, validateOnly: false });
  assert.equal(cluster.image.written.configs(4, '').get(key), '1');
  assert.deepEqual(eligibleOf(cluster, 't', [11, 12, 13]), [12]);
});

test('no replica stays eligible beside a broker that would commit alone', () => {
  const cluster = start();
  cluster.features = supportedFeatures;
  cluster.start(15);
  assert.deepEqual(eligibleOf(cluster, 't', [15, 12, 13]), []);
});

test('a leader that returns with an older release ends the eligibility of the others', () => {
  const cluster = start();
  eligibleOf(cluster, 't', [11, 12, 13]);
  for (const id of [12, 13]) cluster.heartbeat(id, { fence: true });
  cluster.heartbeat(11, { shutDown: true });
  assert.deepEqual(cluster.partition('t').elr, [11, 12]);
  cluster.features = supportedFeatures;
  cluster.clock.advance(10_000);
  assert.equal(cluster.register(11, 1, true), 0);
  cluster.heartbeat(11);
  assert.equal(cluster.line('t'), '11 isr 11 elr  last ');
});

test('a replica that is being added counts only while it is in sync', () => {
  const cluster = start();
  cluster.createTopic('t', [[11, 12]]);
  cluster.reassign('t', 0, [11, 12, 13, 14]);
  assert.equal(cluster.alterIsr('t', 0, [11]), 0);
  assert.equal(cluster.line('t'), '11 isr 11 elr  last ');
  assert.equal(cluster.alterIsr('t', 0, [11, 13]), 0);
  cluster.heartbeat(11, { fence: true });
  assert.equal(cluster.line('t'), '13 isr 13 elr 11 last ');
  cluster.heartbeat(13, { fence: true });
  cluster.heartbeat(11);
  assert.equal(cluster.line('t'), '11 isr 11 elr  last ', 'with two replicas that count, 11 commits alone');
});
