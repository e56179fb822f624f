import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BatchMatch, compareBatches, ForkSearch } from '#engine/forks/fork-search.ts';

/** Searches a log with the epochs 1 to 20, of which the first and the last batch are samples, from its end. */
function searchWith(matches: readonly BatchMatch[]) {
  const samples = Array.from({ length: 40 }, (_, at) => ({ epoch: 1 + (at >> 1), isFirstOfEpoch: at % 2 === 0 }));
  const search = new ForkSearch(samples);
  for (const match of matches) search.record(match);
  return [search.next === undefined ? 'ended' : 'goes on', search.unsharedEpoch, search.isFork];
}

const unknown = (count: number): BatchMatch[] => Array(count).fill('unknown');

test('two batches are the same only with the same epoch and checksum, and a corrupt epoch proves nothing', () => {
  const matchOf = (epoch: number, crc: number) => compareBatches({ epoch: 5, crc: 1 }, { epoch, crc });
  assert.deepEqual(
    [matchOf(5, 1), matchOf(5, 2), matchOf(4, 1), matchOf(6, 1), matchOf(4, 2), matchOf(6, 2)],
    ['same', 'forked', 'unknown', 'unknown', 'earlier-epoch', 'absent'],
  );
});

test('a search ends at the first shared batch, and names the earliest epoch that the peer does not share', () => {
  assert.deepEqual(searchWith(['same']), ['ended', undefined, false]);
  assert.deepEqual(searchWith(['forked', 'forked', 'forked', 'same']), ['ended', 19, true]);
  assert.deepEqual(searchWith(['earlier-epoch', 'same']), ['ended', 20, false]);
});

test('an epoch is unshared if the peer lacks its first batch, but not if the peer only lags within it', () => {
  assert.deepEqual(searchWith(['absent', 'same']), ['ended', undefined, false]);
  assert.deepEqual(searchWith(['absent', 'absent']), ['goes on', 20, false]);
});

test('a search gives up after 32 batches that cannot be compared, and keeps what it has found', () => {
  assert.deepEqual(searchWith(unknown(31)), ['goes on', undefined, false]);
  assert.deepEqual(searchWith(unknown(32)), ['ended', undefined, false]);
  assert.deepEqual(searchWith(['unknown', 'forked', ...unknown(30)]), ['goes on', 20, true]);
  assert.deepEqual(searchWith(['unknown', 'forked', ...unknown(31)]), ['ended', 20, true]);
});
