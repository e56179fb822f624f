import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Leadership } from '#engine/replica/leading/leadership.ts';
import { offsetsOf, reportOf } from './positions.ts';

const lagMs = 1000;
const racks = [0, 11, 12, 13];

function leadership(epochs: ReadonlyMap<number, number> = new Map([1, 2, 3].map((id) => [id, id * 10]))): Leadership {
  const made = new Leadership(
    1,
    {
      activeEpoch: (id) => epochs.get(id),
      isAlive: (id) => epochs.has(id),
      rackOf: (id) => racks[id] ?? 0,
      countsFlushes: () => true,
    },
    () => lagMs,
  );
  made.assign({ replicas: [1, 2, 3], isr: [1, 2], leaderEpoch: 5, partitionEpoch: 7 }, 100, 0);
  return made;
}

test('the high watermark is the minimum over the ISR and replicas about to join, and never decreases', () => {
  const made = leadership();
  assert.equal(made.commit(offsetsOf(100, 40), 1, 0), 40, 'an in-sync follower has not fetched yet');
  assert.ok(made.fetched(2, reportOf(90, 0, 20), 100, 10));
  assert.equal(made.commit(offsetsOf(100, 40), 1, 10), 90);
  // A caught-up replica counts even outside the ISR, because it may have joined by the time the record is lost
  // elsewhere.
  assert.ok(made.fetched(3, reportOf(100, 0, 30), 100, 20));
  assert.ok(made.fetched(2, reportOf(110, 0, 20), 110, 30));
  assert.equal(made.commit(offsetsOf(110, 90), 1, 30), 100);
  assert.equal(made.commit(offsetsOf(110, 100), 1, 30 + lagMs), 110, 'it is not about to join any longer');
  assert.equal(made.commit(offsetsOf(110, 200), 1, 30), 200);
  assert.equal(made.commit(offsetsOf(110, 90), 3, 30), 90, 'too few are in sync for anything to be committed');
});

test('by default three replicas need two in sync, and one that is being added counts once it has been in sync', () => {
  const made = leadership();
  assert.equal(made.effectiveMinIsr(null), 2);
  made.assign({ replicas: [1, 2], isr: [1], leaderEpoch: 5, partitionEpoch: 8 }, 100, 0);
  assert.equal(made.effectiveMinIsr(null), 1);
  made.assign({ replicas: [1, 2, 3], addingReplicas: [3], isr: [1], leaderEpoch: 5, partitionEpoch: 9 }, 100, 0);
  assert.equal(made.effectiveMinIsr(null), 1);
  // The controller completes the reassignment, but only its responses arrive, and not the metadata.
  assert.ok(made.fetched(3, reportOf(100, 0, 30), 100, 10));
  assert.ok(
    made.altered(made.expansion(3, offsetsOf(100, 100))!, {
      errorCode: 0,
      isr: [1, 3],
      leaderEpoch: 5,
      partitionEpoch: 10,
    }),
  );
  assert.equal(made.effectiveMinIsr(null), 2);
  assert.ok(
    made.altered(made.shrinking(offsetsOf(120, 0), 1, 10 * lagMs)!, {
      errorCode: 0,
      isr: [1],
      leaderEpoch: 5,
      partitionEpoch: 11,
    }),
  );
  assert.equal(made.effectiveMinIsr(null), 2);
});

test('the high watermark does not wait for a replica that the controller has just removed', () => {
  const made = leadership();
  assert.ok(made.fetched(2, reportOf(100, 0, 20), 100, 10));
  assert.equal(made.commit(offsetsOf(101, 100), 1, 20), 100);
  // The replica's directory has failed, but its broker is alive and the epoch is unchanged.
  made.assign({ replicas: [1, 2, 3], isr: [1], leaderEpoch: 5, partitionEpoch: 8 }, 101, 20);
  assert.equal(made.commit(offsetsOf(101, 100), 1, 20), 101);
  assert.ok(made.fetched(2, reportOf(101, 0, 20), 102, 30));
  assert.equal(made.commit(offsetsOf(102, 101), 1, 30), 101, 'it is there after all, and about to join');
});

test('the high watermark does not wait for a replica outside the ISR whose disk is full', () => {
  const made = leadership();
  assert.ok(made.fetched(3, reportOf(1, 0, 30), 160, 10));
  // DeleteRecords lets it skip past the log end offset of its previous fetch, which counts as catching up.
  assert.ok(made.fetched(3, reportOf(161, 161, 30), 165, 20));
  assert.ok(made.fetched(2, reportOf(166, 161, 20), 166, 30));
  assert.equal(made.commit(offsetsOf(166, 165), 1, 30), 165);
  made.paused(3);
  assert.equal(made.commit(offsetsOf(166, 165), 1, 30), 166);
  made.paused(2);
  assert.equal(made.commit(offsetsOf(167, 166), 1, 40), 166);
  assert.equal(made.shrinking(offsetsOf(167, 0), 1, 40), null, 'an in-sync replica keeps its lag time');
});

test("a follower joins the ISR once it reaches both the high watermark and the leader epoch's start offset", () => {
  const made = leadership();
  assert.ok(made.fetched(3, reportOf(99, 0, 30), 120, 10));
  assert.equal(made.expansion(3, offsetsOf(90, 90)), null, 'it lacks records from before this epoch');
  assert.ok(made.fetched(3, reportOf(105, 0, 30), 120, 20));
  assert.equal(made.expansion(3, offsetsOf(106, 106)), null);
  const change = made.expansion(3, offsetsOf(105, 105));
  assert.deepEqual(change, {
    leaderEpoch: 5,
    partitionEpoch: 7,
    isr: [
      { brokerId: 1, brokerEpoch: 10 },
      { brokerId: 2, brokerEpoch: 20 },
      { brokerId: 3, brokerEpoch: 30 },
    ],
  });
  assert.deepEqual(made.maximalIsr, [1, 2, 3]);
  assert.deepEqual(made.isr, [1, 2]);
  assert.equal(made.expansion(3, offsetsOf(105, 105)), null);
  assert.equal(made.shrinking(offsetsOf(120, 0), 1, 10 * lagMs), null);
  assert.ok(made.altered(change!, { errorCode: 0, isr: [1, 2, 3], leaderEpoch: 5, partitionEpoch: 8 }));
  assert.deepEqual(made.isr, [1, 2, 3]);
  assert.equal(made.isChanging, false);
});

test('brokers that are fenced, or have registered again since their fetch, do not join the ISR', () => {
  const epochs = new Map([
    [1, 10],
    [2, 20],
  ]);
  const made = leadership(epochs);
  assert.ok(made.fetched(3, reportOf(110, 0, 30), 110, 10));
  assert.equal(made.expansion(3, offsetsOf(90, 90)), null);
  epochs.set(3, 31);
  assert.equal(made.expansion(3, offsetsOf(90, 90)), null);
  assert.equal(made.fetched(3, reportOf(110, 0, 30), 110, 20), false, 'its fetch comes from its earlier life');
  assert.ok(made.fetched(3, reportOf(110, 0, 31), 110, 30));
  assert.notEqual(made.expansion(3, offsetsOf(90, 90)), null);
  assert.equal(made.fetched(4, reportOf(110, 0, 40), 110, 30), false);
});

test('a lagging follower leaves the ISR, and a stale AlterPartition response is ignored', () => {
  const made = leadership();
  assert.ok(made.fetched(2, reportOf(100, 0, 20), 100, 500));
  assert.equal(made.shrinking(offsetsOf(100, 0), 1, 10 * lagMs), null, 'it has everything, and need not ask');
  assert.equal(made.shrinking(offsetsOf(120, 0), 1, 500 + lagMs), null);
  const change = made.shrinking(offsetsOf(120, 0), 1, 501 + lagMs)!;
  assert.deepEqual(
    change.isr.map(({ brokerId }) => brokerId),
    [1],
  );
  assert.deepEqual(made.maximalIsr, [1, 2], 'it may be in it still');
  // The metadata update arrives before the response, and by then another ISR change is needed.
  const assignment = { replicas: [1, 2, 3], isr: [1], leaderEpoch: 5, partitionEpoch: 8 };
  assert.ok(made.assign(assignment, 120, 2000));
  assert.ok(made.fetched(2, reportOf(120, 0, 20), 120, 2000));
  const next = made.expansion(2, offsetsOf(110, 110))!;
  assert.equal(made.altered(change, { errorCode: 0, isr: [1], leaderEpoch: 5, partitionEpoch: 8 }), false);
  made.withdraw(change);
  assert.equal(made.isChanging, true);
  assert.ok(made.assign(assignment, 120, 2000), 'the same image again');
  assert.equal(made.isChanging, true);
  assert.equal(made.assign({ ...assignment, partitionEpoch: 7 }, 120, 2000), false);
  made.withdraw(next);
  assert.deepEqual(made.maximalIsr, [1]);
});

test('a follower that reaches the log end offset as of its previous fetch was caught up at that fetch', () => {
  const made = leadership();
  assert.ok(made.fetched(2, reportOf(100, 0, 20), 150, 1000));
  // More records have arrived since, but the follower has everything that existed at its last fetch.
  assert.ok(made.fetched(2, reportOf(150, 0, 20), 200, 1900));
  assert.equal(made.shrinking(offsetsOf(200, 0), 1, 2000), null);
  assert.notEqual(made.shrinking(offsetsOf(200, 0), 1, 2001), null);
});

test('follower state survives an epoch bump of the same leader, but not a leader change', () => {
  const made = leadership();
  assert.ok(made.fetched(2, reportOf(100, 0, 20), 100, 10));
  made.assign({ replicas: [1, 2], isr: [1, 2], leaderEpoch: 6, partitionEpoch: 8 }, 130, 20);
  assert.equal(made.followers.length, 1);
  assert.equal(made.epochStartOffset, 130);
  assert.equal(made.commit(offsetsOf(130, 50), 1, 20), 100);
});

test('follower state is reset if another node may have led in between, because followers may have truncated', () => {
  const made = leadership();
  assert.ok(made.fetched(2, reportOf(100, 0, 20), 100, 10));
  // One image covers both later epochs; another node was the leader in epoch 6.
  made.assign({ replicas: [1, 2, 3], isr: [1, 2], leaderEpoch: 7, partitionEpoch: 9 }, 100, 20);
  assert.equal(made.commit(offsetsOf(100, 50), 1, 20), 50);
  assert.ok(made.fetched(2, reportOf(60, 0, 20), 100, 30));
  assert.equal(made.commit(offsetsOf(100, 50), 1, 30), 60);
});

test('a consumer is redirected to an in-sync replica in its rack that has its fetch offset', () => {
  const made = leadership();
  assert.ok(made.fetched(2, reportOf(80, 10, 20), 100, 10));
  assert.ok(made.fetched(3, reportOf(100, 0, 30), 100, 10));
  assert.equal(made.preferredReplica(11, 50), -1, "the leader's own rack");
  assert.equal(made.preferredReplica(12, 50), 2);
  assert.equal(made.preferredReplica(12, 90), -1, 'it does not have that yet');
  assert.equal(made.preferredReplica(12, 5), -1, 'it does not have that any more');
  assert.equal(made.preferredReplica(13, 50), -1, 'it is not in sync');
  assert.equal(made.preferredReplica(14, 50), -1, 'no replica is in that rack');
});

test('the low watermark is the minimum log start of live replicas, and unknown until all have fetched', () => {
  const epochs = new Map([1, 2, 3].map((id) => [id, id * 10]));
  const leader = leadership(epochs);
  assert.equal(leader.lowWatermark(50), -1);
  assert.equal(leader.fetched(2, reportOf(100, 40, 20), 100, 0), true);
  assert.equal(leader.lowWatermark(50), -1);
  assert.equal(leader.fetched(3, reportOf(100, 10, 30), 100, 0), true);
  assert.equal(leader.lowWatermark(50), 10);
  epochs.delete(3);
  assert.equal(leader.lowWatermark(50), 40);
  leader.fetched(2, reportOf(100, 60, 20), 100, 0);
  assert.equal(leader.lowWatermark(50), 50);
});

test('ISR expansion backs off while the controller rejects it, without holding back the high watermark', () => {
  const made = leadership();
  let proposals = 0;
  for (let nowMs = 0; nowMs <= 60_000; nowMs += 100) {
    made.fetched(3, reportOf(100, 0, 30), 100, nowMs);
    const change = made.expansion(3, offsetsOf(100, 100));
    if (change === null) continue;
    proposals += 1;
    made.withdraw(change);
  }
  assert.equal(proposals, 16);
  made.fetched(3, reportOf(100, 0, 30), 100, 80_000);
  made.fetched(2, reportOf(110, 0, 20), 110, 80_600);
  assert.equal(made.commit(offsetsOf(110, 100), 1, 80_600), 110);
});

test('an assignment with an older leader epoch or partition epoch is ignored', () => {
  const made = leadership();
  const stale = { replicas: [1, 2, 3], isr: [1] };
  assert.equal(made.assign({ ...stale, leaderEpoch: 4, partitionEpoch: 8 }, 100, 0), false);
  assert.equal(made.assign({ ...stale, leaderEpoch: 5, partitionEpoch: 6 }, 100, 0), false);
  assert.deepEqual(made.isr, [1, 2]);
});

test('a retried expansion keeps the broker epoch in which the follower had the records', () => {
  const epochs = new Map([1, 2, 3].map((id) => [id, id * 10]));
  const made = leadership(epochs);
  assert.ok(made.fetched(3, reportOf(100, 0, 30), 100, 10));
  const first = made.expansion(3, offsetsOf(100, 100));
  assert.deepEqual(first?.isr.at(-1), { brokerId: 3, brokerEpoch: 30 });
  // The follower returns with an empty disk before the controller has responded.
  epochs.set(3, 31);
  assert.ok(made.fetched(3, reportOf(0, 0, 31), 100, 20));
  assert.deepEqual(made.proposal(), first);
});

test("every replica holds back the high watermark until the metadata has reached a predecessor's partition epoch", () => {
  const made = leadership();
  const sent = { partitionEpoch: 8, follower: null };
  assert.equal(made.resume(sent, 0), false);
  assert.ok(made.fetched(2, reportOf(100, 0, 20), 100, 10));
  assert.deepEqual([made.commit(offsetsOf(100, 40), 1, 10 * lagMs), made.proposal()], [40, null]);
  made.assign({ replicas: [1, 2, 3], isr: [1, 2], leaderEpoch: 5, partitionEpoch: 8 }, 100, 20);
  assert.equal(made.resume(sent, 20), false);
  assert.equal(made.commit(offsetsOf(100, 40), 1, 10 * lagMs), 100);
});

test("a follower that joins the ISR through a predecessor's proposal gets the whole lag time for its first fetch", () => {
  const made = leadership();
  const resumedMs = 10 * lagMs;
  assert.equal(made.resume({ partitionEpoch: 7, follower: { brokerId: 3, brokerEpoch: 30 } }, resumedMs), true);
  made.assign({ replicas: [1, 2, 3], isr: [1, 2, 3], leaderEpoch: 5, partitionEpoch: 8 }, 100, resumedMs);
  assert.ok(made.fetched(2, reportOf(100, 0, 20), 100, resumedMs));
  assert.equal(made.shrinking(offsetsOf(100, 0), 1, resumedMs + lagMs), null);
  assert.deepEqual(
    made.shrinking(offsetsOf(100, 0), 1, resumedMs + lagMs + 1)?.isr.map(({ brokerId }) => brokerId),
    [1, 2],
  );
});
