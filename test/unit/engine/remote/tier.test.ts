import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Uuid } from '#engine/base/brands.ts';
import { borrowedMetadata } from '#engine/buckets/custom-metadata.ts';
import { changeEvent, encodeRemoteEvent, finishedEvents } from '#engine/remote/metadata-records.ts';
import type { Workers } from '#engine/remote/replica-task.ts';
import { segmentState } from '#engine/remote/segment-metadata.ts';
import { scrub } from '#engine/remote/shard-services.ts';
import type { BucketFault } from '../../../support/worlds/memory-bucket.ts';
import { bytesPerOffset, TierWorld } from '../../../support/worlds/tier-world.ts';

/** Longer than the grace period for other brokers' unfinished work. */
const settleRounds = 14;

async function worldWith(segmentCount: number): Promise<TierWorld> {
  const world = new TierWorld();
  world.seal(10, segmentCount);
  await world.run(2);
  assert.equal(world.segments.length, segmentCount);
  return world;
}

/** Runs `change` once for each step that it causes, with the thread dying there. */
async function atEveryCrashPoint(
  prepare: () => Promise<TierWorld> | TierWorld,
  change: (world: TierWorld) => void,
  check: (world: TierWorld) => void,
): Promise<number> {
  for (let step = 0; ; step++) {
    const world = await prepare();
    world.diesAtStep = world.stepCount + step;
    change(world);
    for (let round = 0; round < settleRounds + 2; round++) {
      await world.run(1);
      if (world.fate === 'kept' && round < 3) await world.assertNothingLost();
    }
    if (world.fate === 'kept') await world.assertNothingLost();
    world.assertNoLeftovers();
    check(world);
    if (world.stepCount <= world.diesAtStep) return step;
  }
}

test('a crash at any step of an upload loses no data and leaves no orphaned object', async () => {
  const steps = await atEveryCrashPoint(
    () => new TierWorld(),
    (world) => world.seal(10, 2),
    (world) => assert.deepEqual([world.ranges, world.onDisk, world.logStartOffset], [['0-9', '10-19'], [], 0]),
  );
  assert.equal(steps, 2 * 2 * (5 + 2));
});

test('size-based retention advances the log start offset before deleting, even with a crash at any step', async () => {
  const steps = await atEveryCrashPoint(
    () => worldWith(3),
    (world) => Object.assign(world.rules, { retentionBytes: 10 * bytesPerOffset }),
    (world) => assert.deepEqual([world.ranges, world.logStartOffset], [['20-29'], 20]),
  );
  assert.ok(steps > 20);
});

for (const fate of ['deleted', 'disabled'] as const) {
  test(`the segments of a topic that is ${fate} are deleted, even with a crash at any step`, async () => {
    const steps = await atEveryCrashPoint(
      () => worldWith(2),
      (world) => Object.assign(world, { fate }),
      (world) => assert.deepEqual(world.ranges, []),
    );
    assert.ok(steps > 20);
  });
}

test('the segments of a topic that is merely absent are kept and reported, unless their deletion has begun', async () => {
  const world = await worldWith(2);
  world.fate = 'unconfirmed';
  await world.run(4 * settleRounds);
  assert.deepEqual(world.ranges, ['0-9', '10-19']);
  assert.match(world.tier.report().problems[0].message, /are kept, because no broker has seen .* --claim \S+`/);
  const begun = world.segments.map((segment) => changeEvent({ ...segment, state: segmentState.deleteStarted }));
  await world.topic.append(0, [encodeRemoteEvent(begun[0])]);
  await world.run(3);
  assert.deepEqual(world.ranges, ['10-19']);
  await world.topic.append(0, [encodeRemoteEvent(begun[1])]);
  await world.run(3);
  assert.deepEqual([world.ranges, world.tier.report().problems], [[], []]);
});

test('a broker that has seen a deletion completes it, although it leads nothing', async () => {
  const world = await worldWith(2);
  Object.assign(world, { fate: 'deleted', ledMetadataPartitions: [] });
  world.kill();
  await world.run(4 * settleRounds);
  assert.deepEqual(world.ranges, []);
});

test('a broker whose metadata lags does not consider a topic deleted', async () => {
  const world = await worldWith(2);
  Object.assign(world, { fate: 'deleted', controllerOffset: 8, imageOffset: 7 });
  await world.run(2 * settleRounds);
  assert.equal(world.segments.length, 2);
  Object.assign(world, { controllerOffset: 20, imageOffset: 8 });
  await world.run(2);
  assert.equal(world.segments.length, 0);
});

test('an isolated broker does not sweep segments uploaded after tiering was re-enabled', async () => {
  const world = await worldWith(1);
  const [old] = world.segments;
  world.bucket.fault = (call) => (call === 'delete' ? 'unreachable' : null);
  world.fate = 'disabled';
  await world.run(2);
  world.controllerOffset = 8;
  const ofNewLeader = { ...old, segmentId: 'AAAAAAAAAAAAAAAAAAAAAw' as Uuid, startOffset: 10, endOffset: 19 };
  await world.topic.append(0, finishedEvents(ofNewLeader).map(encodeRemoteEvent));
  world.bucket.fault = () => null;
  await world.run(settleRounds);
  assert.equal(world.segments.at(-1)?.state, segmentState.copyFinished);
});

test('a leader whose catalog lags does not consider a finished upload abandoned', async () => {
  const world = await worldWith(1);
  const ofOther = { ...world.segments[0], segmentId: 'AAAAAAAAAAAAAAAAAAAAAw' as Uuid, startOffset: 10, endOffset: 19 };
  const [started, finished] = finishedEvents(ofOther).map(encodeRemoteEvent);
  await world.topic.append(0, [started]);
  await world.run(1);
  // The reader is not woken.
  world.topic.partitions[0].values.push(finished);
  await world.run(settleRounds);
  assert.equal(world.segments[1]?.state, segmentState.copyFinished);
});

test('a leader that has lost its leader epoch checkpoint restores it from the tier, and deletes nothing', async () => {
  const world = await worldWith(3);
  world.epochs.push({ epoch: 2, startOffset: 15 });
  Object.assign(world, { logEndOffset: 10, onDisk: [] });
  world.seal(20);
  await world.run(2);
  const { epochs, ranges } = world;
  // A follower may have deleted more from disk since the loss.
  for (const rebuilt of [
    { epoch: 2, startOffset: 30 },
    { epoch: 3, startOffset: 30 },
    { epoch: 2, startOffset: 20 },
  ]) {
    world.epochs = [rebuilt];
    await world.run(2);
    assert.deepEqual([world.logStartOffset, world.ranges, world.epochs.slice(0, 2)], [0, ranges, epochs]);
  }
});

test('time-based retention deletes expired segments, and the segment with the log start offset is kept', async () => {
  const world = await worldWith(2);
  await world.run(10);
  world.seal(10, 2);
  world.rules.retentionMs = 8000;
  await world.run(2);
  assert.deepEqual([world.ranges, world.logStartOffset], [['20-29', '30-39'], 20]);
  world.logStartOffset = 35;
  await world.run(1);
  assert.deepEqual([world.ranges, world.logStartOffset], [['30-39'], 35]);
});

test('the lines about retention are limited, and those that are omitted are counted', async (t) => {
  const world = await worldWith(3);
  const message = 'tiered segments have exceeded their retention';
  const info = t.mock.method(world.logger, 'info');
  const linesOf = (text: string) => info.mock.calls.filter((call) => call.arguments[1] === text);
  // As if 999 other partitions of the topic had just expired.
  const { retentionLog } = Reflect.get(world.tier, 'workers') as Workers;
  for (let line = 0; line < 999; line++) retentionLog.admits(message, 'orders');
  for (const offsets of [20, 10]) {
    world.rules.retentionBytes = offsets * bytesPerOffset;
    await world.run(1);
  }
  assert.deepEqual([world.logStartOffset, linesOf(message).length], [20, 1]);
  await world.run(60);
  const [summary] = linesOf('similar log lines were omitted in the last minute');
  assert.deepEqual(summary.arguments[0], { event: message, source: 'orders', omitted: 1 });
});

test('remote segments never expire unless cleanup.policy includes delete', async () => {
  const world = await worldWith(2);
  Object.assign(world.rules, { retentionMs: 1, retentionBytes: 0, cleanupDelete: false });
  await world.run(3);
  assert.equal(world.segments.length, 2);
});

test('only a leader with uploads enabled copies segments, and a follower deletes only local segments', async () => {
  const world = await worldWith(1);
  world.onDisk = [
    { baseOffset: 0, nextOffset: 4, sizeBytes: 4 * bytesPerOffset },
    { baseOffset: 4, nextOffset: 14, sizeBytes: 10 * bytesPerOffset },
  ];
  Object.assign(world, { isLeader: false, logEndOffset: 14 });
  world.rules.retentionMs = 1;
  await world.run(3);
  assert.deepEqual([world.ranges, world.onDisk.length], [['0-9'], 1]);
  world.isLeader = true;
  Object.assign(world.rules, { retentionMs: -1, isCopyDisabled: true });
  await world.run(3);
  assert.deepEqual(world.ranges, ['0-9']);
  world.rules.isCopyDisabled = false;
  await world.run(2);
  assert.deepEqual(world.ranges, ['0-9', '4-13']);
});

test('after an unclean election, divergent segments are kept until the log start offset advances', async () => {
  const world = await worldWith(3);
  world.epochs.push({ epoch: 1, startOffset: 15 });
  Object.assign(world, { logEndOffset: 10, onDisk: [] });
  world.seal(8);
  await world.run(2);
  assert.deepEqual([world.ranges, world.onDisk], [['0-9', '10-19', '10-17', '20-29'], []]);
  Object.assign(world, { logStartOffset: 16, epochs: [{ epoch: 1, startOffset: 16 }] });
  await world.run(1);
  assert.deepEqual(world.ranges, ['10-17']);
});

test('a redundant segment is deleted, and a log start offset below the first segment is raised', async () => {
  const world = await worldWith(3);
  Object.assign(world, { logEndOffset: 10 });
  world.seal(25);
  await world.run(2);
  assert.deepEqual(world.ranges, ['0-9', '10-34']);
  world.logStartOffset = 10;
  await world.run(1);
  world.logStartOffset = 0;
  await world.run(1);
  assert.equal(world.logStartOffset, 10);
  world.assertNoLeftovers();
});

test('a leader that is deposed during an upload rolls it back', async () => {
  const world = await worldWith(1);
  world.bucket.fault = (call, key) => {
    if (call === 'head' && key.endsWith('.log')) world.isLeader = false;
    return null;
  };
  world.seal(10);
  await world.run(1);
  assert.deepEqual([world.ranges, world.onDisk.length, world.tier.report().total.copyErrors], [['0-9'], 1, 0]);
  world.assertNoLeftovers();
});

for (const fault of ['full', 'forbidden', 'unreachable', 'lost-response', 'forget'] satisfies BucketFault[]) {
  test(`a five-minute bucket fault (${fault}) causes only five warnings and one metadata record`, async () => {
    const world = await worldWith(1);
    const recordCount = world.topic.partitions[0].values.length;
    world.bucket.fault = (call) => (call === 'put' ? fault : null);
    world.seal(10, 2);
    await world.run(300);
    assert.equal(world.onDisk.length, 2);
    assert.equal(world.topic.partitions[0].values.length, recordCount + 1);
    assert.equal(world.logger.lines.filter(({ level }) => level === 'warn').length, 5);
    const { problems, total } = world.tier.report();
    const reason = { forget: 'damaged', 'lost-response': 'unreachable' }[fault as string] ?? fault;
    assert.deepEqual(
      problems.map((each) => [each.work, each.reason]),
      [['copy', reason]],
    );
    assert.deepEqual([total.copyErrors, total.copyLagSegments, total.copyLagBytes], [300, 2, 20 * bytesPerOffset]);
    world.bucket.fault = () => null;
    await world.run(1);
    assert.deepEqual([world.onDisk, world.tier.report().problems], [[], []]);
    await world.assertNothingLost();
    world.assertNoLeftovers();
  });
}

test('an upload to a bucket that hangs is aborted and retried', async () => {
  const world = await worldWith(0);
  world.bucket.fault = () => new Promise(() => {});
  world.seal(10);
  await world.run(302);
  assert.match(world.tier.report().problems[0].message, /made no progress for 300 s/);
  world.bucket.fault = () => null;
  await world.run(302);
  assert.deepEqual([world.ranges, world.onDisk], [['0-9'], []]);
});

test('a bucket that refuses to delete does not stop the uploads', async () => {
  const world = await worldWith(2);
  world.bucket.fault = (call) => (call === 'delete' ? 'forbidden' : null);
  world.logStartOffset = 10;
  world.seal(10);
  await world.run(2);
  assert.deepEqual(
    world.segments.map(({ state }) => state),
    [segmentState.deleteStarted, 1, 1],
  );
  assert.deepEqual(
    world.tier.report().problems.map(({ work }) => work),
    ['delete'],
  );
  world.bucket.fault = () => null;
  await world.run(1);
  world.assertNoLeftovers();
});

test('deleting a borrowed segment removes it from the catalog but keeps its objects', async () => {
  const world = await worldWith(1);
  const [own] = world.segments;
  const customMetadata = borrowedMetadata(own, world.store.prefix, 'local');
  const borrowed = { ...own, topicId: 'AAAAAAAAAAAAAAAAAAAAAg', customMetadata };
  await world.topic.append(0, finishedEvents(borrowed).map(encodeRemoteEvent));
  await world.run(1);
  assert.equal(world.tier.parts.metadata.partition(borrowed)?.segments.length, 1);
  world.statusOfOthers = 'deleted';
  await world.run(settleRounds);
  assert.equal(world.tier.parts.metadata.partition(borrowed), undefined);
  await world.assertNothingLost();
});

test('a corrupt segment is not tiered until it has been repaired', async () => {
  const world = await worldWith(0);
  world.corrupt.add(10);
  world.seal(10, 2);
  await world.run(3);
  assert.deepEqual([[...world.suspected], world.onDisk.length], [[10], 1]);
  assert.match(world.tier.report().problems[0]!.message, /corrupt near offset 19/);
  world.corrupt.clear();
  await world.run(settleRounds);
  assert.deepEqual([world.ranges, world.onDisk], [['0-9', '10-19'], []]);
  await world.assertNothingLost();
});

test('uploads respect their quota, even if it changes while they wait', async () => {
  const world = await worldWith(0);
  world.dynamicConfigs = [['remote.log.manager.copy.max.bytes.per.second', String(100 * bytesPerOffset)]];
  await world.run(1);
  world.seal(200, 20);
  await world.run(10);
  assert.equal(world.tier.report().total.copyBytes, 1000 * bytesPerOffset);
  world.dynamicConfigs = [];
  await world.run(3);
  assert.equal(world.onDisk.length, 0);
});

test('an invalid metadata record is skipped and reported', async () => {
  const world = await worldWith(1);
  await world.topic.append(0, [Uint8Array.of(1, 9, 0)]);
  world.seal(10);
  await world.run(1);
  assert.equal(world.onDisk.length, 0);
  assert.match(world.tier.report().problems[0].message, /offset 2 of __remote_log_metadata-0 was skipped/);
});

test('obsolete metadata records are deleted after a few minutes, even if there are only a few', async () => {
  const world = await worldWith(0);
  const gone = encodeRemoteEvent({ ...(await worldWith(1)).segments[0], partition: 1, kind: 'partition', state: 2 });
  await world.topic.append(0, [gone, gone, gone]);
  await world.run(20);
  assert.equal(world.topic.partitions[0].values.length, 3);
  await world.run(200);
  assert.deepEqual(world.topic.partitions[0], { startOffset: 3, values: [] });
});

test('the remote log metadata topic stays small even if one segment never expires', async () => {
  const world = await worldWith(1);
  const [old] = world.segments;
  let longest = 0;
  for (let round = 0; round < 150; round++) {
    // Other partitions are created and deleted.
    const other = { ...old, partition: 1 + round };
    const [started, finished] = finishedEvents(other).map(encodeRemoteEvent);
    const gone = encodeRemoteEvent({ ...other, kind: 'partition', state: 2 });
    await world.topic.append(0, [started, ...Array.from({ length: 98 }, () => finished), gone]);
    await world.run(1);
    longest = Math.max(longest, world.topic.partitions[0].values.length);
  }
  assert.ok(longest < 5000, `${longest} of 15,000 records were kept`);
  world.kill();
  await world.run(2);
  assert.deepEqual([world.ranges, world.logStartOffset], [['0-9'], 0]);
  await world.assertNothingLost();
});

const losses: Readonly<Record<string, readonly [from: number, to: number, missing: string]>> = {
  'all of its records': [0, 6, '0 to 29'],
  'its oldest records': [0, 2, '0 to 9'],
  'records in the middle': [2, 4, '10 to 19'],
  'the record that finished an upload': [5, 6, '20 to 29'],
};

for (const [what, [from, to, missing]] of Object.entries(losses)) {
  test(`if the metadata topic loses ${what}, the loss is reported and no data is deleted`, async () => {
    const world = await worldWith(3);
    const keys = [...world.bucket.contents.keys()];
    world.kill();
    const lost = world.topic.partitions[0].values.splice(from, to - from);
    await world.run(30);
    assert.deepEqual([world.logStartOffset, [...world.bucket.contents.keys()]], [0, keys]);
    const [{ reason, message }] = world.tier.report().problems;
    assert.deepEqual([reason, /offsets (.*) of orders-0/.exec(message)?.[1]], ['unlisted', missing]);
    assert.ok(world.tier.report().total.unlistedOffsets >= 10);
    await world.topic.append(0, lost);
    await world.run(2);
    assert.deepEqual([world.tier.report().problems, world.tier.report().total.unlistedOffsets], [[], 0]);
    await world.assertNothingLost();
  });
}

test('segments stay on disk while the store does not support range reads', async (t) => {
  const world = await worldWith(0);
  const get = world.bucket.get.bind(world.bucket);
  const whole = t.mock.method(world.bucket, 'get', (key: string) => get(key, null));
  world.seal(10);
  await world.run(3);
  assert.deepEqual([world.onDisk.length, world.tier.report().problems[0].work], [1, 'copy']);
  whole.mock.restore();
  await world.run(2);
  assert.equal(world.onDisk.length, 0);
});

test('a scrub finds a lost object, which is reported until it is back', async () => {
  const world = await worldWith(3);
  const scrubbed = async (topics: string[] | null) =>
    (await Promise.all([world.shardLink.call(scrub, topics), world.run(1)]))[0];
  assert.deepEqual(await scrubbed(null), { segmentCount: 3, missingCount: 0, missing: [] });
  const [key] = world.store.keysOf(world.segments[1]);
  const lost = world.bucket.contents.get(key)!;
  world.bucket.contents.delete(key);
  assert.equal((await scrubbed(['other'])).missingCount, 0);
  const message = `orders-0, offsets 10 to 19: s3://memory/${key} is missing`;
  assert.deepEqual(await scrubbed(['orders']), { segmentCount: 3, missingCount: 1, missing: [message] });
  // Neither time nor a restart makes the broker forget it.
  for (const rounds of [1000, 610]) {
    await world.run(rounds);
    assert.partialDeepStrictEqual(world.tier.report().problems, [{ work: 'read', reason: 'missing', message }]);
    if (rounds === 1000) world.kill();
  }
  world.bucket.contents.set(key, lost);
  await world.run(settleRounds);
  assert.deepEqual(world.tier.report().problems, []);
});

test('a scrub does not take a segment that expires meanwhile for lost', async () => {
  const world = await worldWith(2);
  const listing = Promise.withResolvers<null>();
  world.bucket.fault = (call) => (call === 'list' ? listing.promise : null);
  const scrubbed = world.shardLink.call(scrub, null);
  await world.run(1);
  world.logStartOffset = 10;
  await world.run(2);
  listing.resolve(null);
  await world.run(1);
  assert.deepEqual([world.ranges, await scrubbed], [['10-19'], { segmentCount: 2, missingCount: 0, missing: [] }]);
});
