/** What a replicated batch allocates and reads, on real sockets and files. See docs/decisions/0063-log-tails.md. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getHeapStatistics } from 'node:v8';
import { RoundTrips } from './round-trips.ts';

/** The bytes that one more batch in a request may allocate on the leader and on each follower. */
const batchLimits = [200, 100, 100];
/** A third of the 38,400 bytes that the three nodes of release 0.5.0 allocate for a round trip of one batch. */
const roundTripLimit = 12_800;
const smallValueBytes = 900;
const maxRounds = 60;

const skip = 'total_allocated_bytes' in getHeapStatistics() ? false : 'this release of Node does not count allocations';
const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

/** Repeats a measurement until the code is warm. Compilation and periodic tasks only add to it, so the least counts. */
async function minimumOf(
  measure: () => Promise<number[]>,
  isLowEnough: (least: readonly number[]) => boolean,
): Promise<number[]> {
  let least = await measure();
  for (let round = 1; round < maxRounds && !isLowEnough(least); round++)
    least = (await measure()).map((value, at) => Math.min(value, least[at]));
  return least;
}

/**
 * Four shards may allocate twice as much. A request that reaches further shards also causes their own requests and
 * fetches, which is a fixed cost that the larger number of partitions spreads.
 */
const layouts = [
  { shards: 1, factor: 1, partitionCount: 48, fullTrips: 100 },
  { shards: 4, factor: 2, partitionCount: 600, fullTrips: 40 },
];

for (const { shards, factor, partitionCount, fullTrips } of layouts) {
  for (const usesTls of [false, true]) {
    const title = `a replicated batch allocates little ${usesTls ? 'over TLS' : 'in plaintext'} on ${shards} shards`;
    test(title, async (t) => {
      if (skip !== false) return t.skip(skip);
      const trips = await RoundTrips.start(t, { shards, usesTls, partitionCount });
      const bytesOf = async (count: number, batchCount: number) =>
        (await trips.workOf(count, batchCount, smallValueBytes)).map(({ heapBytes }) => heapBytes!);
      const perBatch = (least: readonly number[]) =>
        batchLimits.map((_, node) => Math.round((least[3 + node] - least[node]) / (partitionCount - 1)));
      const isWithinLimits = (least: readonly number[]) =>
        sum(least.slice(0, 3)) <= factor * roundTripLimit &&
        perBatch(least).every((bytes, node) => bytes <= factor * batchLimits[node]);
      const least = await minimumOf(
        async () => [...(await bytesOf(300, 1)), ...(await bytesOf(fullTrips, partitionCount))],
        isWithinLimits,
      );
      const figures = `round trip: ${least.slice(0, 3).map(Math.round)}; one more batch: ${perBatch(least)}`;
      t.diagnostic(figures);
      assert.ok(isWithinLimits(least), figures);
    });
  }
}

test('readers at the tail cause no read of a file and no new buffer, with batches of 1 kB and 1 MB', async (t) => {
  const trips = await RoundTrips.start(t, { shards: 1, usesTls: false, partitionCount: 48, countsBuffers: true });
  // The last request is larger than any chunk of the arena.
  for (const [count, batchCount, valueBytes] of [
    [200, 1, 1000],
    [20, 1, 1_000_000],
    [3, 6, 1_000_000],
  ]) {
    const measure = async () =>
      (await trips.workOf(count, batchCount, valueBytes)).flatMap(({ fileReads, arrayBuffers }) => [
        fileReads,
        arrayBuffers,
      ]);
    const least = await minimumOf(measure, (counts) => sum(counts) === 0);
    assert.deepEqual(least, [0, 0, 0, 0, 0, 0], `${batchCount} values of ${valueBytes} bytes`);
  }
});
