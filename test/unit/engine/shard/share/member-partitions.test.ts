import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PartitionTable } from '#engine/metadata/columns/partition-table.ts';
import type { ShareFetchResponse } from '#engine/protocol/generated/share-fetch-response.js';
import { acknowledgeType } from '#engine/protocol/share-calls.ts';
import { SharePartitionLeader } from '#engine/shard/share/share-partition-leader.ts';
import { ShareWorld } from '../../../../support/worlds/share-world.ts';

const servedIn = ({ responses }: ShareFetchResponse): number[] =>
  responses.flatMap(({ partitions }) =>
    partitions.filter(({ acquiredRecords }) => acquiredRecords.length > 0).map((each) => each.partitionIndex),
  );

/** A member whose partitions are all loaded and idle. */
async function idleMember(world: ShareWorld, memberId: string) {
  const member = world.member(memberId);
  for (let round = 0; round < 3; round++) {
    await member.fetch({ maxWaitMs: 0 });
    await world.pass(50);
  }
  return member;
}

test('a share fetch visits only the partitions that have records', async (t) => {
  const offers = t.mock.method(SharePartitionLeader.prototype, 'offer').mock;
  const lookups = t.mock.method(PartitionTable.prototype, 'leader').mock;
  for (const shards of [1, 4]) {
    const visits: number[][] = [];
    for (const partitions of [10, 200]) {
      const world = await ShareWorld.start({ shards, partitions });
      const member = await idleMember(world, 'a');
      for (const mock of [offers, lookups]) mock.resetCalls();
      await member.fetch({ maxWaitMs: 0 });
      assert.deepEqual([offers.callCount(), lookups.callCount()], [0, 0]);
      const waiting = member.fetch({ maxWaitMs: 60_000 });
      await world.pass(1);
      await world.produce(1, 7);
      assert.deepEqual(servedIn(await waiting), [7]);
      visits.push([offers.callCount(), lookups.callCount()]);
    }
    assert.deepEqual(visits[1], visits[0]);
  }
});

test('an idle partition is served again after a release, a lock timeout, and a pause of its member', async () => {
  const world = await ShareWorld.start({ shards: 2, partitions: 4 });
  const [a, b] = [await idleMember(world, 'a'), await idleMember(world, 'b')];
  await world.produce(1);
  assert.deepEqual(servedIn(await a.fetch()), [0]);
  const afterRelease = b.fetch({ maxWaitMs: 60_000 });
  await world.pass(1);
  await a.settle([0, 0, acknowledgeType.release]);
  assert.deepEqual(servedIn(await afterRelease), [0]);
  const afterTimeout = a.fetch({ maxWaitMs: 60_000 });
  await world.pass(31_000);
  assert.deepEqual(servedIn(await afterTimeout), [0]);
  await world.produce(1, 3);
  assert.deepEqual(servedIn(await b.fetch({ maxWaitMs: 60_000 })), [3]);
});
