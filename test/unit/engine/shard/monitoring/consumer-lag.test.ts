import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Slices } from '#engine/base/slices.ts';
import { type LagReport, lagAt } from '#engine/metrics/lag.ts';
import { LagReports, oldestReportMs, shardWaitMs } from '#engine/metrics/lag-reports.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { positionsPerRequest, unreadTime } from '#engine/protocol/unread-times.ts';
import {
  ConsumerLagFinder,
  leaderWaitMs,
  longestGroupId,
  reportLifeMs,
} from '#engine/shard/monitoring/consumer-lag.ts';
import type { UnreadResponse } from '#engine/shard/monitoring/local-unread.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

/** `sizes` has each group's partition count. All committed offsets are 3. */
function finderOf(sizes: readonly number[], maxPositions: number, leaderOf: (partition: number) => number, name = 'g') {
  const clock = new SteppedClock();
  const asked: { leader: number; count: number; respond(each: UnreadResponse): void }[] = [];
  const reports: LagReport[] = [];
  const finder = new ConsumerLagFinder({
    clock,
    slices: new Slices({ clock, defer: (run) => run() }),
    maxPositions,
    groups: () =>
      sizes.map((count, at) => {
        const positions = () => Array.from({ length: count }, (_, partition) => ({ topic: 't', partition, offset: 3 }));
        return { group: `${name}${at}`, isShare: false, members: 1, count, positions };
      }),
    leaderOf: ({ partition }) => leaderOf(partition),
    ask: (leader, positions, onResponse) =>
      asked.push({ leader, count: positions.length, respond: (each) => onResponse(positions.map(() => each)) }),
  });
  return { clock, asked, reports, find: () => finder.find((report) => reports.push(report)) };
}

test("an unresponsive, failing or missing leader makes only its own partitions' lag unknown", () => {
  const { clock, asked, reports, find } = finderOf([4], 10, (partition) => partition - 1);
  find();
  asked[0].respond({ endOffset: 10, timestampMs: clock.wallMs() });
  asked[1].respond(errorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(reports.length, 0);
  clock.advance(leaderWaitMs);
  asked[2].respond({ endOffset: 10, timestampMs: 0 });
  const lags = reports.map(({ groups }) => groups[0].partitions.map(({ records, seconds }) => [records, seconds]));
  assert.deepEqual(lags, [
    [
      [null, null],
      [7, leaderWaitMs / 1000],
      [null, null],
      [null, null],
    ],
  ]);
});

test('scrapes that arrive during a search or soon after share its result', () => {
  const { clock, asked, reports, find } = finderOf([1], 10, () => 1);
  find();
  find();
  asked[0].respond({ endOffset: 3, timestampMs: unreadTime.none });
  find();
  assert.deepEqual([asked.length, reports.length], [1, 3]);
  clock.advance(reportLifeMs);
  find();
  assert.deepEqual([asked.length, reports.length], [2, 3]);
});

test('a group over the limit is omitted entirely, and each leader gets one request at a time', () => {
  const { asked, reports, find } = finderOf([positionsPerRequest, 50, 5], positionsPerRequest + 10, () => 1);
  find();
  assert.equal(asked.length, 1);
  for (const request of asked) request.respond({ endOffset: 4, timestampMs: unreadTime.unknown });
  assert.deepEqual(
    asked.map(({ count }) => count),
    [positionsPerRequest, 5],
  );
  assert.deepEqual([reports[0].groups.map(({ group }) => group), reports[0].leftOut], [['g0', 'g2'], 50]);
  assert.deepEqual(
    reports[0].groups.map(({ partitions }) => partitions.length),
    [positionsPerRequest, 5],
  );
  assert.ok(reports[0].groups.every(({ partitions }) => partitions.every(({ records }) => records === 1)));
});

test('a group with a very long id is left out, and counted', () => {
  const { reports, find } = finderOf([3], 10, () => 1, 'g'.repeat(longestGroupId));
  find();
  assert.deepEqual(reports, [{ groups: [], leftOut: 3 }]);
});

test('lag is never negative, and excludes the finished records of a share group', () => {
  const lag = (offset: number, timestampMs: number, finished = 0) => {
    const { records, seconds } = lagAt(
      { topic: 't', partition: 0, offset, finished },
      { endOffset: 10, timestampMs },
      5000,
    );
    return [records, seconds];
  };
  assert.deepEqual(lag(12, unreadTime.unknown), [0, 0]);
  assert.deepEqual(lag(9, unreadTime.none), [1, 0]);
  assert.deepEqual(lag(9, unreadTime.unknown), [1, null]);
  assert.deepEqual(lag(9, 9000), [1, 0]);
  assert.deepEqual(lag(2, 500, 3), [5, 4.5]);
});

test("a scrape uses a slow shard's last report until the report expires", async () => {
  const clock = new SteppedClock();
  const asked: number[] = [];
  const reports = new LagReports(clock, (shard) => asked.push(shard));
  const part = (partition: number, members: number | null): LagReport => ({
    groups: [
      {
        group: 'g',
        isShare: true,
        members,
        partitions: [{ topic: 't', partition, offset: 0, records: 1, seconds: 1 }],
      },
    ],
    leftOut: 1,
  });
  const first = [reports.refresh([0, 1]), reports.refresh([0, 1])];
  reports.reported(0, part(0, null), 0);
  reports.reported(1, part(1, 4), 0);
  await Promise.all(first);
  const second = reports.refresh([0, 1]);
  reports.reported(0, part(0, null), 1);
  clock.advance(shardWaitMs);
  await second;
  assert.deepEqual(asked, [0, 1, 0, 1]);
  const sizes = (nowMs: number) =>
    reports.all(nowMs).groups.map(({ members, partitions }) => [members, partitions.length]);
  assert.deepEqual([sizes(shardWaitMs), sizes(oldestReportMs + 1)], [[[4, 2]], [[null, 1]]]);
});
