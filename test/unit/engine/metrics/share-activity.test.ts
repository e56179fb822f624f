import assert from 'node:assert/strict';
import { test } from 'node:test';
import { oldestReportMs } from '#engine/metrics/lag-reports.ts';
import { noShareCounts, type ShareReport, ShareTotals, shareSeriesLifeMs } from '#engine/metrics/share-activity.ts';

function report(group: string, partitions: readonly number[], leftOut = 0): ShareReport {
  const activity = {
    counts: { ...noShareCounts(), shareAccepts: 5 },
    records: { available: 0, acquired: 2, archiving: 0 },
  };
  return { partitions: partitions.map((partition) => ({ group, topic: 't', partition, ...activity })), leftOut };
}

function shown(totals: ShareTotals, nowMs: number): string[] {
  const { groups, partitions, omitted } = totals.all(nowMs);
  const lines = [...groups, ...partitions].map(
    ({ labels, counts, records }) => `${labels.join('/')} ${counts.shareAccepts} ${records.acquired}`,
  );
  return [...lines, `omitted ${omitted}`];
}

test('counters continue when a share partition moves to another shard, and gauges count it once', () => {
  const totals = new ShareTotals(10);
  totals.reported(0, report('g', [0]), 0);
  totals.reported(0, report('g', []), 1);
  totals.reported(1, report('g', [0]), 1);
  for (const nowMs of [1, 2]) assert.deepEqual(shown(totals, nowMs), ['g 10 2', 'g/t/0 10 2', 'omitted 0']);
  assert.deepEqual(shown(totals, 2 + oldestReportMs), ['g 10 0', 'g/t/0 10 0', 'omitted 0']);
});

test('the number of series is limited, and idle series are evicted', () => {
  const totals = new ShareTotals(1);
  totals.reported(0, report('g', [0, 1], 7), 0);
  totals.reported(1, report('h', [0]), 0);
  assert.deepEqual(shown(totals, 0), ['g 10 4', 'g/t/0 5 2', 'omitted 9']);
  const laterMs = shareSeriesLifeMs + 1;
  assert.deepEqual(shown(totals, laterMs), ['omitted 0']);
  totals.reported(1, report('h', [0]), laterMs);
  assert.deepEqual(shown(totals, laterMs), ['h 5 2', 'h/t/0 5 2', 'omitted 0']);
});
