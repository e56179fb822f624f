import assert from 'node:assert/strict';
import { test } from 'node:test';
import { directoryCondition } from '#engine/base/directory-health.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { FakeBrokers, uuid } from '../../../support/worlds/fake-brokers.ts';

const untouched = '11 isr 11,12,13 elr  last ';

class Cluster extends FakeBrokers {
  constructor(directories = 1) {
    super({ nodeId: 11 });
    this.register(11, 0, false, directories);
    this.heartbeat(11);
    this.start(12, 13);
    for (const name of ['t', '__consumer_offsets', '__millrace_mirror_state'])
      this.createTopic(name, [[11, 12, 13]], { 'min.insync.replicas': '2' });
  }

  /** Reports the broker's first directory, and returns whether the broker is fenced. */
  report(id: number, name: keyof typeof directoryCondition, wantFence = false): boolean {
    const { isFenced } = this.send<{ isFenced: boolean }>(63, 2, {
      brokerId: id,
      brokerEpoch: this.brokers.get(id)!.epoch,
      currentMetadataOffset: BigInt(this.log.endOffset()),
      wantFence,
      impairedLogDirs:
        name === 'healthy' ? [] : [{ id: uuid('directory', id, 0), condition: directoryCondition[name] }],
    });
    this.clock.advance(10);
    return isFenced;
  }
}

test('a hung replica leaves the ISR, and becomes leader again only after it has fully recovered', () => {
  const cluster = new Cluster();
  cluster.createTopic('single', [[11]]);
  cluster.report(11, 'slow');
  assert.equal(cluster.line('t'), untouched);
  cluster.report(11, 'hung');
  assert.equal(cluster.line('t'), '12 isr 12,13 elr  last ');
  assert.equal(cluster.partition('single').leader, 11);
  assert.equal(cluster.alterIsr('t', 0, [11, 12, 13]), errorCode.INELIGIBLE_REPLICA);
  cluster.report(11, 'recovering');
  assert.equal(cluster.alterIsr('t', 0, [11, 12, 13]), 0);
  for (let second = 0; second < 400; second++) {
    for (const id of [11, 12, 13]) cluster.report(id, id === 11 ? 'recovering' : 'healthy');
    cluster.clock.advance(1000);
  }
  assert.equal(cluster.partition('t').leader, 12);
  cluster.report(11, 'healthy');
  assert.equal(cluster.line('t'), untouched);
});

test('if all replicas are slow, the leader does not change until another replica recovers', () => {
  const cluster = new Cluster();
  for (const id of [11, 12, 13]) cluster.report(id, 'slow');
  for (const id of [11, 12, 13]) assert.equal(cluster.report(id, 'hung', true), false);
  assert.equal(cluster.line('t'), untouched);
  cluster.report(13, 'recovering');
  assert.equal(cluster.line('t'), '13 isr 11,12,13 elr  last ');
});

test('a broker whose shard is blocked by the only hung disk is fenced', () => {
  assert.equal(new Cluster().report(11, 'hung', true), true);
});

test('replicas on full disks leave the ISR down to min.insync.replicas, except in internal topics', () => {
  const cluster = new Cluster();
  for (const id of [11, 12, 13]) cluster.report(id, 'full');
  assert.equal(cluster.line('t'), '12 isr 12,13 elr  last ');
  assert.equal(cluster.line('__consumer_offsets'), untouched);
  assert.equal(cluster.line('__millrace_mirror_state'), untouched);
});

test('the other log directories of the broker keep their leaderships', () => {
  const cluster = new Cluster(2);
  cluster.assign(11, 0, '__consumer_offsets');
  cluster.assign(11, 1, 't');
  cluster.report(11, 'hung');
  assert.deepEqual([cluster.partition('__consumer_offsets').leader, cluster.line('t')], [12, untouched]);
});

test('new replicas in a full log directory also lose their leadership and leave the ISR', () => {
  const cluster = new Cluster();
  cluster.report(11, 'full');
  cluster.createTopic(
    'new',
    Array.from({ length: 2500 }, () => [11, 12]),
  );
  for (let second = 0; second < 15; second++) {
    for (const id of [11, 12, 13]) cluster.report(id, id === 11 ? 'full' : 'healthy');
    cluster.clock.advance(1000);
  }
  assert.equal(cluster.line('new', 2499), '12 isr 12 elr  last ');
});

test('broker sessions do not expire while a slow disk on the active controller delays metadata commits', () => {
  const cluster = new Cluster();
  cluster.report(11, 'slow');
  cluster.log.autoCommit = false;
  cluster.send(67, 0, { brokerId: 11, brokerEpoch: cluster.brokers.get(11)!.epoch });
  cluster.clock.advance(60_000);
  assert.equal(cluster.line('t'), untouched);
  cluster.log.commit();
  cluster.clock.advance(10_000);
  assert.notEqual(cluster.line('t'), untouched);
});

test('the controller keeps one timer however often a directory recovers', (t) => {
  const timersAfter = (recoveryCount: number): number => {
    const cluster = new Cluster();
    for (let i = 0; i < recoveryCount; i++) {
      cluster.report(12, 'recovering');
      cluster.report(12, 'healthy');
    }
    const { mock: timers } = t.mock.method(cluster.clock, 'schedule');
    cluster.clock.advance(5000);
    return timers.callCount();
  };
  assert.equal(timersAfter(5), timersAfter(1));
});
