import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FakeBrokers, uuid } from '../../../support/worlds/fake-brokers.ts';

describe('eligible leaders (KIP-966) that have lost their logs', () => {
  it('does not elect a removed and re-added replica, because its log is new', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13, 14);
    cluster.createTopic('t', [[11, 12]], { 'min.insync.replicas': '2' });
    cluster.heartbeat(12, { fence: true });
    cluster.reassign('t', 0, [11, 13, 14]);
    assert.equal(cluster.alterIsr('t', 0, [11, 13]), 0);
    assert.equal(cluster.alterIsr('t', 0, [11]), 0);
    assert.equal(cluster.line('t'), '11 isr 11 elr 13 last ');
    cluster.reassign('t', 0, null);
    cluster.reassign('t', 0, [11, 13, 14]);
    assert.equal(cluster.line('t'), '11 isr 11 elr  last ');
    cluster.heartbeat(11, { fence: true });
    assert.equal(cluster.line('t'), '-1 isr  elr 11 last 11');
  });

  it('does not elect a replica that lost its directory while its new log is catching up', () => {
    const cluster = new FakeBrokers();
    cluster.start(11);
    assert.equal(cluster.register(12, 0, false, 2), 0);
    cluster.heartbeat(12);
    cluster.createTopic('t', [[11, 12]], { 'min.insync.replicas': '2' });
    cluster.assign(12, 1, 't');
    // The broker's disk fails, and it restarts without that disk.
    cluster.heartbeat(12, { offline: [uuid('directory', 12, 1)] });
    cluster.heartbeat(12, { shutDown: true });
    assert.equal(cluster.register(12, 1, true, 1), 0);
    cluster.heartbeat(12);
    cluster.assign(12, 0, 't');
    assert.equal(cluster.line('t'), '11 isr 11 elr  last ');
    cluster.heartbeat(11, { fence: true });
    assert.equal(cluster.line('t'), '-1 isr  elr 11 last 11');
  });

  it('does not elect a last known leader that is no longer a replica', () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13, 14);
    const configs = { 'min.insync.replicas': '2', 'unclean.leader.election.enable': 'true' };
    cluster.createTopic('t', [[11, 12]], configs);
    const die = (id: number, incarnation: number) => {
      cluster.heartbeat(id, { fence: true });
      cluster.send(64, 0, { brokerId: id });
      assert.equal(cluster.register(id, incarnation), 0);
    };
    cluster.reassign('t', 0, [13, 14]);
    assert.equal(cluster.alterIsr('t', 0, [11, 12, 13]), 0);
    for (const id of [14, 12, 11, 13]) die(id, 1);
    assert.equal(cluster.line('t'), '-1 isr  elr  last 13');
    assert.equal(cluster.reassign('t', 0, null), 0);
    die(11, 2);
    cluster.heartbeat(13);
    assert.deepEqual([cluster.partition('t').replicas, cluster.partition('t').leader], [[11, 12], -1]);
  });
});

describe('a broker that returns after an unclean shutdown', () => {
  it("loses its eligibility, and causes no election in the topic's other partitions", () => {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13, 14);
    cluster.createTopic('t', [
      [11, 14],
      [12, 13],
    ]);
    for (const id of [14, 11, 13, 12]) cluster.heartbeat(id, { fence: true });
    cluster.heartbeat(13);
    cluster.clock.advance(8000);
    cluster.heartbeat(13);
    cluster.clock.advance(8000);
    cluster.setConfig(2, 't', 'unclean.leader.election.enable', 'true');
    const lines = () => [cluster.line('t', 0), cluster.line('t', 1)];
    assert.deepEqual(lines(), ['-1 isr  elr 11 last 11', '-1 isr  elr 12 last 12']);
    assert.equal(cluster.register(11, 1), 0);
    assert.deepEqual(lines(), ['-1 isr  elr  last 11', '-1 isr  elr 12 last 12']);
  });
});

describe('the only replica of a partition that is reassigned while its broker is fenced', () => {
  function reassigned(): FakeBrokers {
    const cluster = new FakeBrokers();
    cluster.start(11, 12, 13);
    cluster.createTopic('t', [[11]]);
    cluster.heartbeat(11, { fence: true });
    assert.equal(cluster.reassign('t', 0, [11, 12, 13]), 0);
    assert.equal(cluster.line('t'), '-1 isr 11 elr  last ');
    return cluster;
  }

  for (const [event, incarnation, isClean, line, recovery] of [
    ['a repeated registration', 0, false, '-1 isr 11 elr  last ', ''],
    ['a clean restart', 1, true, '-1 isr  elr 11 last 11', ''],
    ['an unclean restart', 1, false, '-1 isr  elr  last 11', ' recovering'],
  ] as const) {
    it(`leads again after ${event}`, () => {
      const cluster = reassigned();
      // The session of the previous process expires.
      cluster.clock.advance(20_000);
      assert.equal(cluster.register(11, incarnation, isClean), 0);
      assert.equal(cluster.line('t'), line);
      cluster.heartbeat(11);
      assert.equal(cluster.line('t'), `11 isr 11 elr  last ${recovery}`);
    });
  }

  it('leads again after the reassignment is cancelled', () => {
    const cluster = reassigned();
    assert.equal(cluster.reassign('t', 0, null), 0);
    cluster.heartbeat(11);
    assert.equal(cluster.line('t'), '11 isr 11 elr  last ');
    assert.deepEqual(cluster.partition('t', 0).replicas, [11]);
  });
});
