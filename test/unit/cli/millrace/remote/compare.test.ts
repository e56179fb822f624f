import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compare, repair, type TierView } from '#cli/millrace/remote/compare.ts';
import { restoreEpochStep } from '#engine/base/restore.ts';
import { AivenLayout } from '#engine/buckets/aiven/aiven-layout.ts';
import { borrowedMetadata } from '#engine/buckets/custom-metadata.ts';
import { Catalog } from '#engine/remote/catalog.ts';
import { markedSegmentId } from '#engine/remote/segment-mark.ts';
import { type RemoteSegment, segmentState } from '#engine/remote/segment-metadata.ts';
import { idOf, sampleSegment } from '../../../../support/samples/tiered-segments.ts';
import { MemoryBucket } from '../../../../support/worlds/memory-bucket.ts';
import { keysIn } from '../../../../support/worlds/store-contract.ts';

const clusterId = idOf('cluster');
const own = (seed: string) => markedSegmentId(idOf(seed), clusterId, 2);

function world() {
  const clock = { nowMs: 0 };
  const bucket = new MemoryBucket(() => clock.nowMs);
  bucket.pageCount = 4;
  const store = new AivenLayout(bucket, { prefix: 'tier/' });
  const write = async (segmentId: string, changes = {}, into = store) => {
    const { segment, content } = sampleSegment('a', 10, { segmentId, ...changes });
    await into.copy(segment, content);
    const rest = { epochs: segment.leaderEpochs, state: segmentState.copyFinished, isTransactionIndexEmpty: false };
    return { ...segment, ...rest } as unknown as RemoteSegment;
  };
  /** `before` and `after` are the cluster's segments before and after the bucket is listed. */
  const run = async (before: RemoteSegment[], after = before, claimed: string[] = []) => {
    const views = [before, after].map((segments): TierView => {
      const catalog = new Catalog();
      for (const segment of segments) catalog.replay({ kind: 'segment', segment }, 0);
      const topics = new Map([[idOf('topic'), { name: 'orders-1.eu', leaderEpochs: Array(8).fill(5) }]]);
      return { clusterId, topics, catalog };
    });
    const rules = { quietSinceMs: 1000, claimedTopicIds: new Set(claimed) };
    const comparison = await compare(store, async () => views.shift()!, rules);
    await repair(store, comparison);
    return comparison;
  };
  return { clock, bucket, store, write, run };
}

test("a repair removes only this cluster's old, unlisted objects", async () => {
  const { clock, bucket, write, run } = world();
  const listed = await write(own('listed'));
  const begunMeanwhile = { ...(await write(own('begun'))), state: segmentState.copyStarted };
  const lender = await write(own('lender'));
  const borrower = { ...listed, segmentId: idOf('b'), customMetadata: borrowedMetadata(lender, 'tier/', 'aiven') };
  await write(idOf('by Apache Kafka'));
  await write(markedSegmentId(idOf('other cluster'), idOf('other'), 2));
  await write(markedSegmentId(idOf('restored under the same id'), clusterId, restoreEpochStep + 2));
  await write(own('other topic'), { topicId: idOf('gone') });
  await write(own('longer prefix'), {}, new AivenLayout(bucket, { prefix: 'tier/b-' }));
  await write(own('backup'), {}, new AivenLayout(bucket, { prefix: 'tier/backup/segments/' }));
  await bucket.put('tier/notes.log', Buffer.from('x'));
  clock.nowMs = 1001;
  await write(own('young'));
  const kept = await keysIn(bucket);
  clock.nowMs = 1000;
  await write(own('orphan'));
  const segments = [listed, borrower as RemoteSegment];
  const { strays, losses, busyCount } = await run(segments, [...segments, begunMeanwhile]);
  assert.deepEqual(await keysIn(bucket), kept);
  const counts = ['orphan', 'recent', 'foreign'].map((kind) => strays.filter((each) => each.standing === kind).length);
  assert.deepEqual([counts, losses, busyCount], [[3, 3, 15], [], 1]);

  await run([...segments, begunMeanwhile], undefined, [idOf('gone')]);
  assert.deepEqual(
    await keysIn(bucket),
    kept.filter((key) => !key.includes(idOf('gone'))),
  );
});

test('an object counts as missing only if its segment was finished before and after the listing', async () => {
  const { bucket, store, write, run } = world();
  const [lost, expired, late] = [await write(own('lost')), await write(own('expired')), await write(own('late'))];
  for (const segment of [lost, expired, late]) await bucket.delete(store.keysOf(segment)[1]);
  const { losses } = await run([lost, expired], [lost, { ...expired, state: segmentState.deleteStarted }, late]);
  assert.deepEqual(
    losses.map(({ keys }) => keys),
    [[store.keysOf(lost)[1]]],
  );
});

test('an upload is kept while its copy is listed as started, or while it is receiving bytes', async () => {
  const { bucket, store, write, run } = world();
  const finished = await write(own('finished'));
  const begun = { ...finished, segmentId: own('begun'), state: segmentState.copyStarted } as RemoteSegment;
  const keyOf = (segmentId: string) => store.keysOf({ ...finished, segmentId })[0];
  const staying = [
    { key: keyOf(own('begun')), id: 'slow', activeMs: 0 },
    { key: keyOf(own('deposed')), id: 'active', activeMs: 2000 },
    { key: keyOf(idOf('foreign')), id: 'foreign', activeMs: 0 },
    { key: 'tier/film.mp4', id: 'no segment', activeMs: 0 },
  ];
  const going = [own('crashed'), own('finished')].map((id) => ({ key: keyOf(id), id, activeMs: 0 }));
  for (const upload of [...staying, ...going]) bucket.uploads.add(upload);
  await run([finished, begun]);
  assert.deepEqual([...bucket.uploads], staying);
  await store.delete(begun);
  assert.deepEqual([...bucket.uploads], staying.slice(1));
});
