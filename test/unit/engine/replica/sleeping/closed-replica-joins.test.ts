import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { type BrokerLoss, BrokerRestart } from '#engine/replica/common/broker-restart.ts';
import type { IsrChange } from '#engine/replica/common/isr-change.ts';
import { ClosedReplicaJoins } from '#engine/replica/sleeping/closed-replica-joins.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const brokerEpoch = 7;

/** Node 1 with a partition that has no log, in leader epoch 5. `proposed` has the ISRs sent to the controller. */
function leading(changes: object = {}, peek: () => object | undefined = () => undefined) {
  const term = { leader: 1, leaderEpoch: 5, partitionEpoch: 9, replicas: [1, 2, 3], isr: [1], ...changes };
  const partitions = {
    leaderAndIsrOf: () => term,
    partitionEpoch: () => term.partitionEpoch,
    topicRow: () => 0,
    partition: () => 0,
  };
  const topics = { idOf: () => 'AAAAAAAAAAAAAAAAAAAAAQ', nameOf: () => 'orders' };
  const proposed: number[][] = [];
  const rejections: (() => void)[] = [];
  const replication = {
    nodeId: 1,
    brokers: { activeEpoch: () => brokerEpoch, isAlive: () => true },
    expansions: { of: () => null, set: () => {} },
    lagTimeMaxMs: () => 30_000,
    alterPartition: (change: () => IsrChange, done: (asked: IsrChange, result: object) => void) => {
      const asked = change();
      proposed.push(asked.isr.map(({ brokerId }) => brokerId));
      rejections.push(() => done(asked, { errorCode: errorCode.INELIGIBLE_REPLICA }));
    },
    countIsrChange: () => {},
    lines: { info: () => {} },
  };
  const clock = new SteppedClock();
  const restart = new BrokerRestart(clock, () => 0);
  const settingsOf = () => ({ log: { writeCaching: false } });
  const host = { clock, replication, settingsOf, uncleanRecovery: { restart } };
  const joins = new ClosedReplicaJoins({ partitions, topics } as never, host as never, peek as never);
  return { term, proposed, rejections, joins, restart, brokers: replication.brokers };
}

test('an empty follower joins only the current leader in its current epoch, and with its current broker epoch', () => {
  const proposedFor = (changes: object, follower = 2, epoch = brokerEpoch) => {
    const { joins, proposed } = leading(changes);
    joins.join(0, 5, follower, epoch);
    return proposed;
  };
  assert.deepEqual(proposedFor({}), [[1, 2]]);
  for (const changes of [{ leader: 3 }, { leaderEpoch: 4 }, { leaderEpoch: 6 }, { isr: [1, 2] }])
    assert.deepEqual(proposedFor(changes), [], JSON.stringify(changes));
  assert.deepEqual(proposedFor({}, 4), []);
  assert.deepEqual(proposedFor({}, 2, brokerEpoch - 1), []);
});

test('a second empty follower joins only after the metadata shows the outcome of the first change', () => {
  const { term, joins, proposed } = leading();
  for (const follower of [2, 3]) joins.join(0, 5, follower, brokerEpoch);
  assert.deepEqual([proposed, joins.leadershipOf(0)?.maximalIsr], [[[1, 2]], [1, 2]]);
  Object.assign(term, { partitionEpoch: 10, isr: [1, 2] });
  joins.join(0, 5, 3, brokerEpoch);
  assert.deepEqual(proposed.slice(1), [[1, 2, 3]]);
});

test('an uncleanly elected leader adds an empty follower only when all live replicas are known to be empty', () => {
  const { joins, proposed } = leading({ isRecovering: true });
  for (const follower of [2, 2, 3]) joins.join(0, 5, follower, brokerEpoch);
  assert.deepEqual(proposed, [[1, 3]]);
});

test('after a system crash, the empty replicas of a durable partition must be a quorum without an emptied leader', () => {
  const joinsWith = (loss: BrokerLoss | undefined, replicas: number[]) => {
    const { joins, proposed, restart, brokers } = leading({ isRecovering: true, replicas });
    restart.started({ metadataOffset: 0, isOutdated: false, loss });
    brokers.isAlive = () => false;
    joins.join(0, 5, 2, brokerEpoch);
    return proposed.length > 0;
  };
  const [three, five] = [3, 5].map((length) => Array.from({ length }, (_, index) => index + 1));
  assert.deepEqual([joinsWith(undefined, five), joinsWith('unflushed', three)], [true, true]);
  assert.deepEqual([joinsWith('unflushed', five), joinsWith('flushed', three)], [false, false]);
});

test('a partition that was opened meanwhile learns of a rejection, if it is online and has inherited the change', () => {
  const endedCountWith = (overrides: object) => {
    let endedCount = 0;
    const replication = { isrChangeEnded: () => endedCount++ };
    const opened = () => ({ isOnline: true, leadership: joins.leadershipOf(0), replication, ...overrides });
    const { joins, rejections } = leading({}, opened);
    joins.join(0, 5, 2, brokerEpoch);
    rejections[0]();
    return endedCount;
  };
  assert.deepEqual([{}, { isOnline: false }, { leadership: null }].map(endedCountWith), [1, 0, 0]);
});
