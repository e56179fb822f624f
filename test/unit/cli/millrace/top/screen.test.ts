import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overviewOf } from '#cli/millrace/top/overview.ts';
import { screenOf } from '#cli/millrace/top/screen.ts';
import { loadRates } from '#client/load.ts';
import type { ShardLoad } from '#engine/protocol/load-report.ts';

function shard(sinceMs: number, atMs: number, bytesIn: number): ShardLoad {
  const partitions = [0, 1, 2].map((partition) => ({
    topic: 't',
    partition,
    bytesIn: partition * bytesIn,
    bytesOut: 0,
  }));
  const clients = [
    { user: 'alice', clientId: 'a\nb', host: 'h', bytesIn: 3 * bytesIn, bytesOut: 0, requests: bytesIn / 1000 },
  ];
  const groups = [{ group: 'g', isShare: true, members: null, records: 999_600, seconds: atMs }];
  return {
    sinceMs,
    atMs,
    busyMs: (atMs - sinceMs) / 2,
    requests: 0,
    connections: 2,
    partitions,
    clients,
    groups,
    delayed: [],
  };
}

test('rates are computed per shard, so a restarted or dead shard does not distort them', () => {
  const before = { handoffs: 0, shards: [shard(0, 1000, 500), shard(0, 1000, 9e9), shard(0, 1000, 9e9)] };
  const rates = loadRates(before, { handoffs: 0, shards: [shard(0, 3000, 700), shard(2500, 3000, 5), null] });
  assert.deepEqual(
    rates.partitions.map(({ partition, bytesIn }) => [partition, bytesIn]),
    [
      [1, 110],
      [2, 220],
    ],
  );
  assert.deepEqual([rates.bytesIn, rates.busy, rates.connections], [330, 0.5, 4]);
  assert.deepEqual([loadRates(before, before).bytesIn, loadRates(before, before).busy], [0, 0]);
});

test('top fits its tables to the screen, sums the brokers, and marks unresponsive brokers', () => {
  const rates = loadRates({ handoffs: 0, shards: [] }, { handoffs: 0, shards: [shard(0, 1000, 1e6)] });
  const readings = [rates, rates, 'no response'].map((each, at) => ({ node: at + 1, address: `h:${at}`, rates: each }));
  const overview = { time: '2026-01-02T03:04:05.000Z', clusterId: 'c', ...overviewOf(readings) };
  const lines = (height: number) => screenOf(overview, 1, height).map(({ text }) => text);
  assert.deepEqual(lines(100), [
    '03:04:05 UTC   in 6.0 MB/s   out 0 B/s   cluster c',
    '',
    '      IN/S      OUT/S REQUESTS/S       BUSY      CONNS  BROKER',
    '    3.0 MB        0 B          0        50%          2  1 h:0',
    '    3.0 MB        0 B          0        50%          2  2 h:1',
    '         -          -          -          -          -  3 no response',
    '',
    '      IN/S      OUT/S     BROKER  PARTITION (1 of 2)',
    '    4.0 MB        0 B          1  t-2',
    '',
    '      IN/S      OUT/S REQUESTS/S  CLIENT',
    '    6.0 MB        0 B      2.0 k  a\u{fffd}b  alice@h',
    '',
    '       LAG   TIME LAG    MEMBERS  GROUP',
    '     2.0 M     17 min          -  g (share)',
  ]);
  assert.deepEqual([lines(13).length, lines(13).at(-1)], [13, lines(100).at(-1)]);
});
