/** A backup detects missing records, and prune keeps a lost cluster's backups after the cluster is rebuilt. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Manifest, PartitionEntry } from '#features/backup/format/manifest.ts';
import { summariesOf } from '#features/backup/generations.ts';
import { lossesOf } from '#features/backup/losses.ts';
import { keptBy } from '#features/backup/prune.ts';

const nowMs = 10_000;

function warnings(startOffset: number, settings: object, hasEarlier = true, name = 'a'): string {
  const segments = [0, 1].map((at) => ({
    startOffset: 50 * at,
    endOffset: 50 * at + 49,
    maxTimestampMs: 5000 + 4000 * at,
  }));
  const earlier = [{ partition: 0, startOffset: 0, endOffset: 100, segments }] as unknown as PartitionEntry[];
  const topic = {
    name,
    settings: { retentionMs: -1, retentionBytes: -1, isTiered: true, ...settings },
    starts: [startOffset],
    partitions: [{ partition: 0, startOffset } as PartitionEntry],
    earlier: hasEarlier ? earlier : [],
  };
  return lossesOf(topic, nowMs).join('\n');
}

test('a backup warns when the log start offset has moved past unexpired records', () => {
  assert.match(warnings(70, {}), /^topic a: the log start has moved past offsets 0 to 69 of partition 0.*remote check/);
  assert.match(warnings(70, {}, false), /moved past offsets 0 to 69/);
  assert.match(warnings(100, { retentionMs: 2000 }), /moved past offsets 0 to 99/);
  for (const limit of [{ retentionMs: 2000 }, { retentionBytes: 10 }]) assert.equal(warnings(70, limit), '');
  assert.equal(warnings(0, {}), '');
  assert.equal(warnings(70, { isTiered: false }, false), '');
});

test('a backup warns of records written and deleted since the last one, except in topics that Kafka Streams purges', () => {
  assert.match(
    warnings(150, { retentionMs: 1 }),
    /^topic a: offsets 100 to 149 of partition 0 were deleted before [\w ]+$/,
  );
  assert.equal(warnings(150, {}, true, 'app-counts-repartition'), '');
});

test('prune keeps the last backup of a lost cluster even if its replacement has the same cluster ID', async () => {
  const kept = async (...backups: (readonly [topicIds: string[], internalTopicIds?: string[]])[]) => {
    const manifests = backups.map(([ids, internalTopicIds], index) => {
      const topics = ids.map((id) => ({ id }));
      return {
        id: `${index}`,
        clusterId: 'same',
        selection: null,
        takenAtMs: index,
        topics,
        internalTopicIds,
        warnings: [],
      };
    });
    const all = await summariesOf(Object.keys(manifests), async (id) => manifests[Number(id)] as unknown as Manifest);
    return [...keptBy({ keepDaily: 30 }, all, nowMs)].join();
  };
  assert.equal(await kept([['a']], [['a', 'b']], [[]], [['c']], [['c']]), '1,4');
  assert.equal(await kept([['a'], ['offsets']], [['c'], ['other offsets']]), '0,1');
  assert.equal(await kept([['a']], [['a', 'b']], [['b']]), '2');
  assert.equal(await kept([['a'], ['offsets']], [['c'], ['offsets']]), '1');
});
