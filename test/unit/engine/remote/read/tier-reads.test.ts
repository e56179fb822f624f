import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lookupTimestamp } from '#engine/log/read/offset-lookup.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { OffsetOrError } from '#engine/replica/common/replica-tier.ts';
import { partOf } from '#engine/replica/reading/tier.ts';
import { type TestBatch, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { TierFixture } from './tier-fixture.ts';

const mib = 1024 * 1024;

/** Batches of one record each. */
function batches(from: number, count: number, batch: TestBatch = {}): Uint8Array[] {
  return Array.from({ length: count }, (_, at) => testBatch({ ...batch, baseOffset: from + at }));
}

test('a remote read continues after its fetch times out, and the next fetch uses the result', async () => {
  const stage = new TierFixture();
  await stage.addSegment(batches(0, 5));
  const partition = await stage.partition();
  const { promise, resolve } = Promise.withResolvers<null>();
  stage.bucket.fault = () => promise;
  assert.equal(await stage.fetch(partition, 0, { waitMs: 500 }), null);
  assert.equal(await stage.fetch(partition, 0, { waitMs: 20_000 }), errorCode.KAFKA_STORAGE_ERROR, 'after 10 s');
  await stage.pass(100, 50);
  assert.equal(await stage.fetch(partition, 0), null, 'the failure is not returned again at once');
  resolve(null);
  await stage.pass(10);
  stage.bucket.fault = () => assert.fail('the store is asked again');
  assert.equal((await stage.take(partition, 3, { waitMs: 0 })).upTo, 5);
});

test('a sequential reader gets read-ahead, across segments; a single read does not', async () => {
  const stage = new TierFixture();
  for (let from = 0; from < 40; from += 10) await stage.addSegment(batches(from, 10, { valueBytes: 100_000 }));
  const partition = await stage.partition();

  let { upTo } = await stage.take(partition, 0);
  const { get } = stage.bucket.counts;
  await stage.pass(20);
  assert.equal(stage.bucket.counts.get, get);
  upTo = (await stage.take(partition, upTo)).upTo;
  while (upTo < 40) {
    await stage.pass(10);
    const page = await stage.take(partition, upTo, { waitMs: 0 });
    assert.equal(page.from, upTo);
    upTo = page.upTo;
  }
});

test("partitions take turns loading pages, within the shard's memory limit", async () => {
  const stage = new TierFixture();
  await stage.addSegment(batches(0, 8, { valueBytes: 1_000_000 }));
  const partitions = await Promise.all(Array.from({ length: 8 }, () => stage.partition()));
  const look = () => partitions.map((partition) => stage.reads.page(partition, 0, 8 * mib, false) !== null);
  look();
  await stage.pass(100, 10);
  assert.deepEqual(look(), [...Array(5).fill(true), ...Array(3).fill(false)]);
  for (const partition of partitions) await stage.take(partition, 0, { maxBytes: 8 * mib });
});

test('corrupt bytes are not served, and the read succeeds once the store is repaired', async () => {
  const size = testBatch().length;
  const places = { 'base offset': 0, length: 9, 'small length': 11, 'last offset': 26, record: size - 1 };
  for (const [what, at] of Object.entries(places)) {
    const stage = new TierFixture();
    const log = await stage.addSegment(batches(0, 4));
    const partition = await stage.partition();
    log[2 * size + at] ^= 0x41;
    assert.equal((await stage.take(partition, 0)).upTo, 2, what);
    assert.equal(await stage.fetch(partition, 2), errorCode.KAFKA_STORAGE_ERROR, what);
    assert.equal(stage.health.problems()[0].reason, 'damaged', what);
    log[2 * size + at] ^= 0x41;
    await stage.pass(50, 50);
    assert.equal((await stage.take(partition, 2, { waitMs: 2000 })).upTo, 4, what);
  }
});

test('aborted transactions are found in later segments, and only overlapping ones are returned', async () => {
  const stage = new TierFixture();
  const transactional = { producerId: 7n, producerEpoch: 0, isTransactional: true };
  const early = { producerId: 6, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 };
  const long = { producerId: 7, firstOffset: 2, lastOffset: 11, lastStableOffset: 9 };
  const later = { producerId: 8, firstOffset: 9, lastOffset: 12, lastStableOffset: 13 };
  await stage.addSegment(batches(0, 5, transactional), { aborted: [early] });
  await stage.addSegment(batches(5, 5, transactional));
  await stage.addSegment(batches(10, 5, transactional), { aborted: [long, later] });
  const partition = await stage.partition();
  assert.equal((await stage.take(partition, 0)).aborted, null);
  const page = await stage.take(partition, 0, { readsCommitted: true });
  assert.deepEqual(page.aborted, [early, long]);
  assert.deepEqual(partOf(page, 0, 1, true).aborted, [early]);
  assert.deepEqual(partOf(page, 2, mib, true).aborted, [long]);
});

test('reads skip compacted offsets, and only deleted offsets return OFFSET_OUT_OF_RANGE', async () => {
  const stage = new TierFixture();
  await stage.addSegment(batches(13, 2), { covers: [10, 19] });
  const partition = await stage.partition();
  const empty = await stage.take(partition, 16);
  assert.deepEqual([empty.bytes.length, empty.upTo], [0, 20]);
  assert.equal(partOf(await stage.take(partition, 11), 11, mib, true).nextOffset, 20);
  assert.equal(await stage.fetch(partition, 8), errorCode.KAFKA_STORAGE_ERROR);
  stage.deletedBelow = 10;
  assert.equal(await stage.fetch(partition, 9), errorCode.OFFSET_OUT_OF_RANGE);
});

test('the remote fetch quota delays reads without returning an error', async () => {
  const stage = new TierFixture({ 'remote.log.manager.fetch.max.bytes.per.second': '1000' });
  for (const from of [0, 1]) await stage.addSegment(batches(from, 1, { valueBytes: 41_000 }));
  const partition = await stage.partition();
  await stage.take(partition, 0);
  // The quota allows 11,000 bytes in its window, so 30 s pass until the next read.
  assert.equal(await stage.fetch(partition, 1, { waitMs: 28_000 }), null);
  assert.equal((await stage.take(partition, 1, { waitMs: 4000 })).upTo, 2);
});

test("remote reads over the node's limits are queued, and a queued offset lookup times out", async () => {
  const stage = new TierFixture({ 'remote.log.reader.threads': '1', 'remote.log.reader.max.pending.tasks': '1' });
  for (const from of [0, 1, 2]) await stage.addSegment(batches(from, 1));
  const partition = await stage.partition();
  const { promise, resolve } = Promise.withResolvers<null>();
  stage.bucket.fault = () => promise;
  const before = stage.bucket.counts.get;
  for (const offset of [0, 1, 2]) assert.equal(await stage.fetch(partition, offset), null);
  assert.equal(stage.bucket.counts.get, before + 1);
  const responses: OffsetOrError[] = [];
  stage.reads.lookUp(partition, 0, 300, (found) => responses.push(found));
  await stage.pass(400, 50);
  resolve(null);
  for (const offset of [2, 1, 0]) assert.equal((await stage.take(partition, offset, { waitMs: 400 })).from, offset);
  assert.deepEqual(responses, [errorCode.REQUEST_TIMED_OUT]);
});

test('a replica reads tiered records even if it knows only the leader epochs of its local log', async () => {
  for (const epoch of [null, 0, 3]) {
    const stage = new TierFixture();
    for (const from of [0, 5]) await stage.addSegment(batches(from, 5, { timestampMs: 1 }));
    const partition = await stage.partition([]);
    if (epoch !== null) partition.log.epochs.assign(epoch);
    for (const offset of [0, 7]) assert.equal((await stage.take(partition, offset)).from, offset);
    const found: unknown[] = [];
    for (const at of [0, lookupTimestamp.latestTiered]) {
      stage.reads.lookUp(partition, at, 300, (one) => found.push(typeof one === 'number' ? one : one.offset));
      await stage.pass(20);
    }
    stage.reads.timeAround(partition, 2, (timestampMs) => found.push(timestampMs));
    await stage.pass(20);
    assert.deepEqual(found, [0, 9, 1]);
  }
});

test('the max timestamp lookup skips the deleted records of a remote segment', async () => {
  const stage = new TierFixture();
  await stage.addSegment(
    [9000, 5000, 7000, 6000].map((timestampMs, baseOffset) => testBatch({ baseOffset, timestampMs })),
    { maxTimestampMs: 9000 },
  );
  await stage.addSegment(batches(4, 1, { timestampMs: 6500 }), { maxTimestampMs: 6500 });
  const partition = await stage.partition();
  const offsets: unknown[] = [];
  for (const start of [0, 1, 3]) {
    partition.log.retention.deleteRecordsBefore(start);
    stage.reads.lookUp(partition, lookupTimestamp.maxTimestamp, 1000, (found) =>
      offsets.push(typeof found === 'number' ? found : found.offset),
    );
    await stage.pass(50);
  }
  assert.deepEqual(offsets, [0, 2, 4]);
});
