/** What a leader commits when its replicas flush at different speeds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { meetsEveryMajority, quorumSetsOf } from '#engine/replica/leading/flush-quorum.ts';
import { type Assignment, Leadership } from '#engine/replica/leading/leadership.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { offsetsOf } from './positions.ts';

const lagMs = 1000;
const brokers = { activeEpoch: () => 1, isAlive: () => true, rackOf: () => 0, countsFlushes: () => true };

/** Node 1, which began to lead an empty log. */
function leaderOf(assignment: Pick<Assignment, 'replicas' | 'isr'>) {
  const leadership = new Leadership(1, brokers, () => lagMs);
  leadership.assign({ ...assignment, leaderEpoch: 0, partitionEpoch: 0 }, 0, 0);
  const fetch = (id: number, endOffset: number, flushedOffset: number, nowMs = 0, leaderEnd = endOffset) =>
    leadership.fetched(id, { endOffset, flushedOffset, logStartOffset: 0, brokerEpoch: 1 }, leaderEnd, nowMs);
  const commit = (endOffset: number, flushedOffset: number, highWatermark = 0) =>
    leadership.commit(offsetsOf(endOffset, highWatermark, flushedOffset), 1, 0);
  const admits = (id: number, highWatermark: number, flushedOffset = highWatermark) =>
    leadership.expansion(id, offsetsOf(highWatermark, highWatermark, flushedOffset)) !== null;
  return { leadership, fetch, commit, admits };
}

const three = { replicas: [1, 2, 3], isr: [1, 2, 3] };

test('records are committed when the whole ISR has written them and a majority has flushed them', () => {
  const { fetch, commit } = leaderOf(three);
  fetch(2, 10, 0);
  fetch(3, 9, 0);
  assert.equal(commit(10, 10), 0);
  fetch(2, 10, 10);
  assert.equal(commit(10, 10), 9, 'the slow disk may be that of a follower');
  fetch(3, 10, 8);
  assert.equal(commit(10, 0), 8, "or the leader's");
});

test('an ISR that is smaller than a majority commits what all its members have flushed', () => {
  const { fetch, commit } = leaderOf({ replicas: [1, 2, 3, 4, 5], isr: [1, 2] });
  fetch(2, 10, 4);
  assert.deepEqual([commit(10, 10), commit(10, 3)], [4, 3]);
});

test('a follower joins once it has flushed up to the high watermark at which it caught up, and delays no commit before', () => {
  const { fetch, commit, admits } = leaderOf({ replicas: [1, 2, 3], isr: [1, 2] });
  fetch(3, 10, 0);
  assert.equal(admits(3, 10), false);
  fetch(2, 20, 20);
  assert.equal(commit(20, 20, 10), 20);
  fetch(3, 20, 9);
  assert.equal(admits(3, 20), false);
  fetch(3, 20, 10);
  assert.equal(admits(3, 20), true);
});

test('a follower joins only when it has flushed all that a minority has committed', () => {
  const { fetch, commit, admits } = leaderOf({ replicas: [1, 2, 3], isr: [1] });
  fetch(3, 10, 0);
  assert.equal(admits(3, commit(10, 10)), false);
  assert.equal(commit(20, 20, 10), 20);
  fetch(3, 20, 10);
  assert.equal(admits(3, 20), false);
  assert.equal(commit(30, 30, 20), 20, 'commits now wait for it');
  fetch(3, 20, 20);
  assert.equal(admits(3, 20), true);
});

test('a follower that lags in flushing leaves the ISR, unless the minimum needs it', () => {
  const isrAfter = (minimum: number, nowMs: number) => {
    const { leadership, fetch } = leaderOf(three);
    for (const atMs of [0, nowMs]) for (const id of [2, 3]) fetch(id, 10, 5 - id, atMs);
    return leadership.shrinking(offsetsOf(10, 0), minimum, nowMs)?.isr.map(({ brokerId }) => brokerId);
  };
  assert.equal(isrAfter(1, lagMs), undefined);
  assert.deepEqual([isrAfter(1, lagMs + 1), isrAfter(2, lagMs + 1), isrAfter(3, lagMs + 1)], [[1], [1, 2], undefined]);
});

test('a follower whose every flush takes longer than the lag time does not join again', () => {
  const { fetch, admits } = leaderOf({ replicas: [1, 2, 3], isr: [1, 2] });
  for (let step = 1; step <= 20; step++) {
    // Each flush takes three steps, and covers what was written when it began.
    fetch(3, step, Math.max(0, 3 * Math.floor(step / 3) - 3), step * 0.6 * lagMs);
    assert.equal(admits(3, step), false, `step ${step}`);
  }
});

test('a reassignment commits with a majority of both the old and the new replicas', () => {
  const moving = { replicas: [4, 5, 6, 1, 2, 3], addingReplicas: [4, 5, 6], removingReplicas: [1, 2, 3] };
  const { fetch, commit } = leaderOf({ ...moving, isr: [1, 2, 3, 4, 5] });
  for (const id of [2, 3, 4]) fetch(id, 10, 10);
  fetch(5, 10, 6);
  assert.equal(commit(10, 10), 6);
  fetch(5, 10, 10);
  for (const id of [2, 3]) fetch(id, 10, id + 5);
  assert.equal(commit(10, 10), 8);
});

test('the last new replica joins only when a majority of the remaining ones has flushed', () => {
  const { leadership, fetch, admits } = leaderOf({ replicas: [1, 2, 3, 4, 5], isr: [1, 2, 3, 4, 5] });
  const moving = { replicas: [4, 5, 6, 1, 2, 3], addingReplicas: [6], removingReplicas: [1, 2, 3] };
  leadership.assign({ ...moving, isr: [1, 2, 3, 4, 5], leaderEpoch: 0, partitionEpoch: 1 }, 10, 0);
  for (const id of [4, 5]) fetch(id, 10, 9);
  fetch(6, 10, 10);
  assert.equal(admits(6, 10), false);
  fetch(5, 10, 10);
  assert.equal(admits(6, 10), true);
});

test('a leader confirms a removal once, when a majority of the remaining replicas has flushed', () => {
  const { leadership, fetch } = leaderOf(three);
  const confirm = () => leadership.confirmRemoval(offsetsOf(10, 10));
  assert.equal(confirm(), 'none');
  leadership.assign({ ...three, removingReplicas: [2], leaderEpoch: 0, partitionEpoch: 1 }, 10, 0);
  fetch(2, 10, 10);
  fetch(3, 10, 9);
  assert.equal(confirm(), 'early');
  fetch(3, 10, 10);
  assert.equal(confirm(), 'proposed');
  leadership.altered(leadership.proposal()!, { errorCode: 0, isr: three.isr, leaderEpoch: 0, partitionEpoch: 1 });
  assert.equal(confirm(), 'none');
});

test('a shrink does not complete a reassignment before the target has flushed', () => {
  const { leadership, fetch } = leaderOf(three);
  leadership.assign({ ...three, removingReplicas: [2, 3], leaderEpoch: 0, partitionEpoch: 1 }, 10, 0);
  fetch(2, 11, 11, lagMs);
  const shrinks = (flushedOffset: number) =>
    leadership.shrinking(offsetsOf(11, 10, flushedOffset), 1, lagMs + 1) !== null;
  assert.deepEqual([shrinks(9), shrinks(10)], [false, true]);
});

test('a completed reassignment that has only added a replica ends the quorum of the original ones', () => {
  const { leadership, fetch, commit } = leaderOf({ ...three, isr: [1, 2] });
  leadership.assign({ ...three, addingReplicas: [3], isr: [1, 2], leaderEpoch: 0, partitionEpoch: 1 }, 0, 0);
  fetch(3, 0, 0);
  const asked = leadership.expansion(3, offsetsOf(0, 0))!;
  leadership.altered(asked, { errorCode: 0, isr: three.isr, leaderEpoch: 0, partitionEpoch: 2 });
  leadership.assign({ ...three, leaderEpoch: 0, partitionEpoch: 2 }, 0, 0);
  fetch(2, 10, 0);
  fetch(3, 10, 10);
  assert.equal(commit(10, 10), 10);
});

test('records of earlier epochs need the flush of the whole ISR, until one of this epoch is committed with them', () => {
  const { leadership, fetch, commit } = leaderOf(three);
  leadership.assign({ ...three, leaderEpoch: 2, partitionEpoch: 2 }, 10, 0);
  fetch(2, 10, 10);
  fetch(3, 10, 4);
  assert.equal(commit(10, 10), 4);
  fetch(2, 11, 11);
  fetch(3, 11, 4);
  assert.equal(commit(11, 11), 11);
});

test('in random histories, every quorum that an ISR member may compare has flushed all that is committed', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const replicas = Array.from({ length: 2 + random.below(5) }, (_, index) => index + 1);
    const moved = random.oneIn(2) ? replicas.slice(2) : [];
    const assigned = {
      replicas,
      addingReplicas: moved.filter((id) => id % 2 === 0),
      removingReplicas: moved.filter((id) => id % 2 === 1),
    };
    const { leadership, fetch } = leaderOf({ ...assigned, isr: replicas });
    const logs = replicas.map(() => ({ written: 0, flushed: 0, pace: 1 + random.below(30) }));
    const [own] = logs;
    let highWatermark = 0;
    for (let nowMs = 0; nowMs < 20 * lagMs; nowMs += random.below(100)) {
      const id = 1 + random.below(replicas.length);
      const log = logs[id - 1];
      if (random.oneIn(50)) log.pace = 1 + random.below(30);
      if (random.oneIn(log.pace)) log.flushed = log.written;
      log.written = id === 1 ? own.written + 1 : own.written;
      const offsets = offsetsOf(own.written, highWatermark, own.flushed);
      fetch(id, log.written, log.flushed, nowMs, own.written);
      if (leadership.expansion(id, offsets) === null) leadership.shrinking(offsets, 1, nowMs);
      highWatermark = leadership.commit(offsets, 1, nowMs);
      const asked = random.oneIn(3) ? leadership.proposal() : null;
      if (asked !== null) {
        const isr = asked.isr.map(({ brokerId }) => brokerId);
        leadership.altered(asked, { errorCode: 0, isr, leaderEpoch: 0, partitionEpoch: asked.partitionEpoch + 1 });
      }
      const unflushed = replicas.filter((each) => logs[each - 1].flushed < highWatermark);
      const mayLead = leadership.maximalIsr.some((each) => unflushed.includes(each));
      assert.ok(!mayLead || !meetsEveryMajority(quorumSetsOf(assigned), unflushed), `seed ${seed} at ${nowMs} ms`);
    }
    assert.ok(highWatermark > 0, `seed ${seed} commits`);
  }
});
