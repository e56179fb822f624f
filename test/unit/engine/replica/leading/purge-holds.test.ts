import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CleaningJobs, CleaningRequest, CompactedSegment } from '#engine/log/compaction/cleaning-request.ts';
import { heedingHolds, maxStallMs, PurgeHolds } from '#engine/replica/leading/purge-holds.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';

const none = Number.POSITIVE_INFINITY;

function leaderOf(deleteRetentionMs: number) {
  const world = { nowMs: 0, alive: new Set([2, 3]), replicas: new Set([2, 3]) };
  const leadership = {
    isr: [1],
    isFullyReplicated: false,
    stateOf: (id: number) => (world.replicas.has(id) ? {} : undefined),
  };
  const host = {
    clock: { monotonicMs: () => world.nowMs },
    replication: { brokers: { isAlive: (id: number) => world.alive.has(id) } },
  };
  const holds = new PurgeHolds({ leadership, host, logConfig: { deleteRetentionMs } } as unknown as Partition);
  return { world, leadership, holds };
}

test('the slowest copy holds purges back until it joins the ISR or is reassigned', () => {
  const { world, leadership, holds } = leaderOf(1000);
  holds.fetched(2, 10);
  holds.fetched(3, 20);
  assert.equal(holds.retainedOffset, 10);
  leadership.isr = [1, 2];
  assert.equal(holds.retainedOffset, 20);
  world.replicas.delete(3);
  assert.equal(holds.retainedOffset, none);
});

test('a replica that keeps fetching without progress loses its hold, and regains it when it advances', () => {
  const { world, holds } = leaderOf(1000);
  const retainedAt = (nowMs: number, offset: number) => {
    world.nowMs = nowMs;
    holds.fetched(2, offset);
    return holds.retainedOffset;
  };
  assert.deepEqual([retainedAt(0, 10), retainedAt(maxStallMs, 10), retainedAt(maxStallMs + 1, 10)], [10, 10, none]);
  assert.equal(retainedAt(maxStallMs + 2, 11), 11);
});

test('the hold of a broker that is down lasts for delete.retention.ms', () => {
  for (const retentionMs of [1000, 2 * maxStallMs]) {
    const { world, holds } = leaderOf(retentionMs);
    holds.fetched(2, 10);
    world.alive.delete(2);
    world.nowMs = retentionMs;
    assert.equal(holds.retainedOffset, 10);
    world.nowMs++;
    assert.equal(holds.retainedOffset, none);
  }
});

test("a leader's hold replaces the replica's own, and ends when it is withdrawn, expires or has no cause", () => {
  const { world, leadership, holds } = leaderOf(1000);
  holds.fetched(2, 5);
  holds.leaderResponded(0);
  assert.equal(holds.retainedOffset, 0);
  holds.leaderResponded(-1);
  assert.equal(holds.retainedOffset, none);
  holds.leaderResponded(10);
  world.nowMs = maxStallMs;
  assert.equal(holds.retainedOffset, 10);
  world.nowMs++;
  assert.equal(holds.retainedOffset, none);
  holds.leaderResponded(10);
  leadership.isFullyReplicated = true;
  assert.equal(holds.retainedOffset, none);
});

test('an inherited hold is not passed on, so elections do not renew it', () => {
  const { holds } = leaderOf(1000);
  holds.leaderResponded(10);
  assert.deepEqual([holds.retainedOffset, holds.reportedOffset], [10, none]);
  holds.fetched(3, 20);
  assert.deepEqual([holds.retainedOffset, holds.reportedOffset], [10, 20]);
});

test('a running cleaning stops at a purge if a copy has begun since it started', () => {
  const verdictOf = (
    heldAtStart: number,
    heldNow: number,
    purgedTombstoneOffset: number,
    purgedMarkerOffset: number,
  ) => {
    let verdict = '';
    const jobs: CleaningJobs = {
      clean(_root, _request, replace) {
        replace({ purgedTombstoneOffset, purgedMarkerOffset } as CompactedSegment, (given) => (verdict = given));
        return { stop() {} };
      },
    };
    const heeding = heedingHolds(jobs, { replication: { retainedOffset: heldNow } } as Partition);
    heeding.clean(
      '/',
      { retainedOffset: heldAtStart } as CleaningRequest,
      (_cleaned, respond) => respond('replaced'),
      () => {},
    );
    return verdict;
  };
  assert.deepEqual([verdictOf(none, 5, 9, 0), verdictOf(20, 5, 0, 9)], ['stop', 'stop']);
  assert.deepEqual([verdictOf(none, 5, 0, 0), verdictOf(20, 20, 9, 9)], ['replaced', 'replaced']);
});
