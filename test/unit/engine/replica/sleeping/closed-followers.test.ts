import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleepLimits, summaryLimits } from '#engine/base/partition-limits.ts';
import { Slices } from '#engine/base/slices.ts';
import { endDoubt } from '#engine/metadata/columns/partition-runtime.ts';
import { summaryFlag } from '#engine/metadata/columns/summary-table.ts';
import { logVerdict } from '#engine/protocol/log-summary.ts';
import type { ClosedLog } from '#engine/protocol/wake-list.ts';
import { ClosedFollowers } from '#engine/replica/sleeping/closed-followers.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

/** Node 2 has closed in-sync replicas whose files are checked, but which it has not compared with their leader's. */
function following(count: number, health = { isFull: false, isHung: false }) {
  const clock = new SteppedClock();
  const rows = Array.from({ length: count }, (_, row) => row);
  const unconfirmed = new Set(rows);
  const metadata = {
    topics: { idOf: () => 'AAAAAAAAAAAAAAAAAAAAAQ', nameOf: () => 'orders' },
    partitions: {
      ...{ topicRow: () => 0, topicGeneration: () => 0, leader: () => 1, leaderEpoch: () => 0, isInSync: () => true },
      partition: (row: number) => row,
    },
    runtime: { logDirectory: () => 0, endDoubt: () => endDoubt.none, setEndDoubt: () => {} },
    summaries: {
      has: (row: number, flag: number) => flag === summaryFlag.unconfirmed && unconfirmed.has(row),
      unmark: (row: number) => unconfirmed.delete(row),
    },
  };
  const directories = [{ disk: { health } }];
  const summaries = { usable: () => ({ closedMs: 1 }) };
  const requests: { logs: readonly ClosedLog[]; judged(verdicts: number[]): void }[] = [];
  const compare = (logs: readonly ClosedLog[], judged: (verdicts: number[]) => void) => requests.push({ logs, judged });
  const listener = { state: 'listening', compare };
  const opened: number[] = [];
  const leader = { lookupsLeft: Number.POSITIVE_INFINITY };
  const followers = new ClosedFollowers({
    replicas: { metadata, directories, summaries, choice: { ids: [] }, serves: () => true } as never,
    host: { clock, replication: { nodeId: 2, brokers: { activeEpoch: () => 7 } } } as never,
    slices: () => new Slices({ clock, defer: (run) => run() }),
    listenerFor: () => (leader.lookupsLeft-- > 0 ? (listener as never) : undefined),
    open: (row) => void opened.push(row),
  });
  /** Gives this verdict on all summaries that are sent next, and returns their partitions. */
  const judge = (verdict: number): number[] => {
    clock.advance(summaryLimits.gatherMs);
    return requests.splice(0).flatMap(({ logs, judged }) => {
      judged(logs.map(() => verdict));
      return logs.map(({ partition }) => partition);
    });
  };
  for (const row of rows) followers.update(row);
  return { followers, leader, opened, judge, retry: () => followers.retry(clock.monotonicMs()) };
}

test('a follower sends its summary until its leader has confirmed it, and not after later changes', () => {
  const { followers, opened, judge, retry } = following(1);
  assert.deepEqual(judge(logVerdict.later), [0]);
  retry();
  assert.deepEqual(judge(logVerdict.same), [0]);
  followers.update(0);
  retry();
  assert.deepEqual([judge(logVerdict.same), opened], [[], []]);
});

test('a follower whose summary differs is opened, and does not send it again', () => {
  const { opened, judge, retry } = following(1);
  assert.deepEqual(judge(logVerdict.differs), [0]);
  retry();
  assert.deepEqual([judge(logVerdict.differs), opened], [[], [0]]);
});

test('followers whose leaders cannot tell yet give their turns to those that wait', () => {
  const { judge } = following(sleepLimits.joinsAtOnce + 1);
  assert.equal(judge(logVerdict.later).length, sleepLimits.joinsAtOnce);
  assert.deepEqual(judge(logVerdict.same), [sleepLimits.joinsAtOnce]);
});

test('a follower in a full or hung directory is opened instead, so that its leader learns of that', () => {
  for (const isFull of [true, false]) {
    const { opened, judge } = following(1, { isFull, isHung: !isFull });
    assert.deepEqual([judge(logVerdict.same), opened], [[], [0]]);
  }
});

test('a partition may lose its leader at any moment while the summaries are gathered', () => {
  for (const lookupsLeft of [0, 1, 2]) {
    const { leader, opened, judge } = following(2);
    leader.lookupsLeft = lookupsLeft;
    assert.deepEqual([judge(logVerdict.same).length, opened], [lookupsLeft, []]);
  }
});
