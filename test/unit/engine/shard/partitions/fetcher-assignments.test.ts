import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FetcherAssignments } from '#engine/shard/partitions/fetcher-assignments.ts';

test("a fetcher's partition count is limited, and removed partitions free their slots", () => {
  const places = new FetcherAssignments();
  const taken = Array.from({ length: 5000 }, () => places.take('1/0'));
  const counts = Map.groupBy(taken, (number) => number);
  assert.deepEqual(
    [...counts.values()].map(({ length }) => length),
    [2000, 2000, 1000],
  );
  assert.equal(places.take('2/0'), 0, 'each leader has fetchers of its own');
  places.release('1/0', 0);
  assert.equal(places.take('1/0'), 0);
  assert.equal(places.take('1/0'), 2);
});
