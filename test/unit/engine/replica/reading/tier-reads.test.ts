/** How a replica uses tiered storage, which is scripted here. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import type { OffsetOrError, ReplicaTier, TierPage } from '#engine/replica/common/replica-tier.ts';
import type { ReplicationOutcome } from '#engine/replica/following/followed-log.ts';
import { FollowedPartition } from '#engine/replica/following/follower.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { findOffset } from '#engine/replica/reading/find-offset.ts';
import { checksum } from '#native/checksum.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { leaderInEpoch } from '../importing/read-only-cluster.ts';

const beginning = { localLogStartOffset: 10, epochs: [{ epoch: 0, startOffset: 0 }], producerSnapshot: null };
const batchAt = (baseOffset: number) => testBatch({ baseOffset, partitionLeaderEpoch: 0, count: 2 });
const pageOf = (from: number, upTo: number, ...batches: Uint8Array[]): TierPage => {
  return { from, upTo, bytes: Buffer.concat(batches), hasDelayMarks: false, aborted: null };
};

function useTier({ host }: Partition, tier: Partial<ReplicaTier> | undefined): void {
  Object.defineProperty(host, 'tier', { value: tier && { served() {}, forget() {}, ...tier }, configurable: true });
}

async function tiered() {
  const world = await leaderInEpoch(1, { checksFetches: false });
  world.configure({ log: { ...world.partition.logConfig, isTiered: true } });
  return world;
}

/** A leader whose offsets 0 to 9 are only in the tier. */
async function leaderAfterTier() {
  const world = await tiered();
  const { cluster, partition } = world;
  await cluster.finish(new Promise((done) => partition.log.beginWith({ ...beginning, logStartOffset: 0 }, done)));
  partition.logChanged('truncated');
  return world;
}

test('a consumer gets tiered records, past the ranges that compaction has emptied', async () => {
  const { cluster, partition } = await leaderAfterTier();
  const served: number[] = [];
  useTier(partition, {
    page: (_, offset) => (offset < 4 ? pageOf(0, 4) : pageOf(4, 10, batchAt(4), batchAt(8))),
    served: (_partition, _page, nextOffset) => served.push(nextOffset),
  });
  const { errorCode: code, records } = await cluster.fetchAndWait(1, 0, 1, '');
  assert.deepEqual([code, [...records!]], [0, [...batchAt(4), ...batchAt(8)]]);
  assert.deepEqual([served[0], served.at(-1)], [4, 10]);
});

test('a consumer gets no records while a page loads, and an error if the tier fails or is disabled', async () => {
  const { cluster, partition } = await leaderAfterTier();
  const fetchWith = async (tier: Partial<ReplicaTier> | undefined) => {
    useTier(partition, tier);
    const { errorCode: code, records } = await cluster.fetchAndWait(1, 0, 1, '', 5);
    return [code, records?.length ?? 0];
  };
  assert.deepEqual(await fetchWith({ page: () => null }), [0, 0]);
  assert.deepEqual(await fetchWith({ page: () => errorCode.CORRUPT_MESSAGE }), [errorCode.CORRUPT_MESSAGE, 0]);
  assert.deepEqual(await fetchWith(undefined), [errorCode.KAFKA_STORAGE_ERROR, 0]);
});

test('ListOffsets asks the tier for times and for its end, but not for the ends of the log', async () => {
  const { cluster, partition } = await leaderAfterTier();
  const offsetAt = async (timestampMs: number) => {
    const found = await cluster.finish(
      new Promise<OffsetOrError>((done) => findOffset(partition, timestampMs, 0, done)),
    );
    return typeof found === 'number' ? -found : found.offset;
  };
  useTier(partition, {
    lookUp(_partition, _at, _timeoutMs, done) {
      // The tier's lookup reads the local log too, which must stay open for it.
      assert.equal(partition.usage.isBusy, true);
      done({ offset: 7, timestampMs: 0, leaderEpoch: 0 });
    },
  });
  assert.deepEqual(await Promise.all([1000, -5, -2, -4, -1].map(offsetAt)), [7, 7, 0, 10, 10]);
  useTier(partition, undefined);
  assert.equal(await offsetAt(1000), -errorCode.KAFKA_STORAGE_ERROR);
  assert.equal(partition.usage.isBusy, false);
});

test('a follower starts after the tiered segments only if it still wants to, and their state is known', async () => {
  const { cluster, partition, configure } = await tiered();
  partition.follow(2);
  const begin = async (isWanted: boolean, logStartOffset = 0, offset = 10) => {
    const followed = new FollowedPartition(partition, 2, checksum);
    const start = { logStartOffset, offset, epoch: 0 };
    const outcome = await cluster.finish(
      new Promise<ReplicationOutcome>((done) => followed.beginAfterTier(start, () => isWanted, done)),
    );
    return [outcome, partition.log.logStartOffset, partition.log.logEndOffset];
  };
  const finding = (found: typeof beginning | string) =>
    useTier(partition, { beginning: (_partition, _offset, _epoch, done) => done(found) });
  assert.deepEqual(await begin(true), ['later', 0, 0]);
  finding('the metadata is loading');
  assert.deepEqual(await begin(true), ['later', 0, 0]);
  finding(beginning);
  assert.deepEqual(await begin(false), ['gone', 0, 0]);
  assert.deepEqual(await begin(true, 3), ['ok', 3, 10]);
  assert.deepEqual(await begin(true, 20, 20), ['ok', 20, 20]);
  configure({});
  assert.deepEqual(await begin(true, 20, 30), ['later', 20, 20]);
});
