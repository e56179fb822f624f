import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restoreEpochStep } from '#engine/base/restore.ts';
import type { BackupDestination } from '#features/backup/format/destination.ts';
import type { Manifest, PartitionEntry, SegmentEntry, TopicEntry } from '#features/backup/format/manifest.ts';
import { choose } from '#features/backup/restore/choose.ts';
import { displacedBackup } from '#features/backup/restore/clusters.ts';
import { adaptToCluster, retentionRisks } from '#features/backup/restore/configs.ts';
import { historyOf, mergeHistories } from '#features/backup/restore/history.ts';
import { borrowable } from '#features/backup/restore/instant-restore.ts';
import { markText, readMark } from '#features/backup/restore/progress-mark.ts';
import { firstProducerId } from '#features/common/producer-ids.ts';
import { readTime } from '#features/common/text/time.ts';

test('a time without a zone is local, and one that does not exist is refused', (t) => {
  const zone = process.env.TZ;
  t.after(() => (zone === undefined ? delete process.env.TZ : (process.env.TZ = zone)));
  process.env.TZ = 'Europe/Berlin';
  assert.match(readTime('2026-12-24T10:15').explanation, /local time \(Europe\/Berlin\): 2026-12-24T09:15:00.000Z$/);
  for (const text of [
    '2026-12-24 10:15',
    '2026-12-24T09:15:00Z',
    '2026-12-24T14:45+0530',
    '2026-12-24 09:15:00.000999 UTC',
    String(Date.UTC(2026, 11, 24, 9, 15)),
    '2026-12-24T04:15:00,0-05',
  ]) {
    assert.equal(readTime(text).timeMs, Date.UTC(2026, 11, 24, 9, 15), text);
  }
  assert.equal(readTime('2026-07-01').timeMs, Date.UTC(2026, 5, 30, 22));
  for (const text of ['yesterday', '10:15', '1798000000', '']) assert.throws(() => readTime(text), /is not a time/);
  for (const text of ['2026-02-30', '2026-13-01', '2026-01-01T25:00'])
    assert.throws(() => readTime(text), /no such time/);
  assert.throws(() => readTime('2026-03-29T02:30'), /skipped that time/);
  assert.match(readTime('2026-10-25T02:30').explanation, /T00:30.* twice; the second is --at 2026-10-25T01:30/);
  for (const text of ['2026-10-25T01:59', '2026-10-25T03:00']) assert.doesNotMatch(readTime(text).explanation, /twice/);
});

const topic = (name: string, id = name, more: Partial<TopicEntry> = {}): TopicEntry => {
  return {
    name,
    id,
    partitionCount: 1,
    replicationFactor: 3,
    configs: {},
    sizeBytes: 0,
    segmentCount: 0,
    parts: [],
    ...more,
  };
};

/** Backups are taken at times 10, 20 and so on. A numeric topic ID is the time of the topic's first records. */
async function chosen(
  lists: readonly (readonly TopicEntry[])[],
  names: string[] | null,
  atMs: number | null,
  partial = -1,
) {
  const manifests = lists.map((topics, index) => {
    return {
      id: `b${index + 1}`,
      takenAtMs: 10 * (index + 1),
      topics,
      selection: index === partial ? [] : null,
    } as unknown as Manifest;
  });
  const backups = {
    ids: manifests.map(({ id }) => id),
    manifest: async (id: string) => manifests.find((each) => each.id === id)!,
    hadRecords: async ({ entry }: { entry: TopicEntry }, timeMs: number) => Number(entry.id) <= timeMs,
    isMissingEarliestRecords: async () => false,
  };
  const { topics, whole, differences } = await choose(backups, names, atMs);
  const texts = topics.map(
    ({ entry, manifest, before }) => `${entry.name} ${before?.manifest.id ?? ''}>${manifest.id}`,
  );
  const flagged = differences.filter(({ needsFlag }) => needsFlag).map(({ kind, topic }) => `${topic} ${kind}`);
  return [...texts, whole?.id ?? 'no access', ...flagged];
}

test('a topic comes from the newest backup that has it, and a full restore omits deleted topics', async () => {
  const lists = [[topic('a'), topic('gone')], [topic('a'), topic('b')], [topic('b')]];
  assert.deepEqual(await chosen(lists, ['gone'], null), ['gone >b1', 'no access']);
  assert.deepEqual(await chosen(lists, null, null), ['b >b3', 'b3']);
  assert.deepEqual(await chosen(lists, null, null, 2), ['a >b2', 'b >b3', 'b2']);
  await assert.rejects(chosen(lists, ['c'], null), /No backup has the topic c/);
});

test('a restore time selects the backups before and after it, and the topics that existed then', async () => {
  const lists = [
    [topic('a'), topic('again', '1')],
    [topic('a'), topic('again', '17'), topic('new', '18')],
  ];
  assert.deepEqual(await chosen(lists, null, 15), ['a b1>b2', 'again >b1', 'b1']);
  assert.deepEqual(await chosen(lists, null, 19), ['a b1>b2', 'again >b2', 'new >b2', 'b1', 'again other-topic']);
  assert.deepEqual(await chosen(lists, ['a'], 5), ['a >b1', 'no access']);
  assert.deepEqual(await chosen(lists, ['a'], 25), ['a >b2', 'no access']);
});

test('a recreated topic is not selected by timestamps that predate its creation', async () => {
  assert.deepEqual(await chosen([[topic('a', '1')], [topic('a', '5')]], ['a'], 15), ['a >b1', 'no access']);
});

test('a wildcard matches the topics of that time, or deleted topics if there are no others', async () => {
  const lists = [
    [topic('a1'), topic('a2'), topic('b1')],
    [topic('a2'), topic('a3')],
  ];
  assert.deepEqual(await chosen(lists, ['a*', 'b*'], null), ['a2 >b2', 'a3 >b2', 'b1 >b1', 'no access']);
  await assert.rejects(chosen(lists, ['c*'], null), /No backup has the topic c\*/);
});

test("the backup of a rebuilt cluster with the same ID is not mistaken for the lost cluster's", async () => {
  const differences = async (topics: TopicEntry[], offsetsTopicId: string, leaderEpoch = 0) => {
    const same = { clusterId: 'same', selection: null, warnings: [] };
    const manifests = [
      {
        ...same,
        id: '0',
        takenAtMs: 1,
        topics: [topic('a', 'old', { sizeBytes: 900 })],
        internalTopicIds: ['old offsets'],
      },
      { ...same, id: '1', takenAtMs: 2, topics, internalTopicIds: [offsetsTopicId] },
    ] as unknown as Manifest[];
    const place = { manifest: async (id: string) => manifests[Number(id)], partitions: async () => [{ leaderEpoch }] };
    const whole = manifests[1]!;
    const choice = {
      whole,
      topics: topics.map((entry) => ({ entry, manifest: whole, before: null })),
      differences: [],
    };
    const found = await displacedBackup(place as unknown as BackupDestination, ['0', '1'], choice, null);
    return found.map(({ needsFlag, text }) => `${needsFlag} ${text}`).join();
  };
  for (const topics of [[], [topic('a', 'new')]]) {
    assert.match(await differences(topics, 'new offsets'), /^true Backup 1 .* rebuilt.*`--backup 0`/);
  }
  assert.equal(await differences([topic('a', 'new')], 'old offsets'), '', 'only the topic was created again');
  assert.equal(await differences([topic('a', 'new')], 'new offsets', restoreEpochStep), '', 'it has been restored');
  assert.equal(await differences([topic('a', 'new', { sizeBytes: 800 })], 'new offsets'), '', 'it has been refilled');
});

test('producer IDs resume far above those of the backup and of any earlier restore', () => {
  const nowMs = Date.UTC(2026, 11, 24);
  const [first, second] = [firstProducerId(5n, nowMs), firstProducerId(5n, nowMs + 1000)];
  assert.ok(first > 1_000_000_000n && second >= first + 1_000_000n && second < 2n ** 53n);
  assert.ok(firstProducerId(second, nowMs) >= second + 1_000_000_000n);
});

const segment = (startOffset: number, endOffset: number, epoch = 0): SegmentEntry => ({
  segmentId: 'x',
  startOffset,
  endOffset,
  sizeBytes: 100,
  maxTimestampMs: 1,
  hasAborts: false,
  hasDelayMarks: false,
  leaderEpochs: [{ epoch, startOffset }],
  checksums: null,
});

const partition = (...segments: SegmentEntry[]): PartitionEntry => ({
  partition: 0,
  leaderEpoch: 5,
  segments,
  openTransactions: [],
  base: { takenAtMs: 0, sizeBytes: 0 },
  startOffset: segments[0]!.startOffset,
  endOffset: segments.at(-1)!.endOffset + 1,
});

const starts = (segments: readonly SegmentEntry[]) => segments.map(({ startOffset }) => startOffset);

test('the earlier of two backups supplies records that were deleted or compacted before the later', () => {
  const before = partition(segment(0, 9), segment(10, 19));
  const history = mergeHistories(before, partition(segment(15, 29), segment(30, 39)), 5);
  assert.deepEqual([history.startOffset, history.certainOffset, history.endOffset], [0, 20, 40]);
  assert.deepEqual(starts(history.segments), [0, 10, 15, 30]);
  assert.deepEqual(starts(borrowable(history, 40)), [0, 10], 'segments that overlap are copied');
  assert.deepEqual(starts(mergeHistories(before, partition(segment(0, 14), segment(15, 29, 1)), 5).segments), [0, 15]);
  const open = { ...before, openTransactions: [{ producerId: '1', producerEpoch: 0, firstOffset: 18 }] };
  const acrossGap = (atMs: number) => starts(mergeHistories(open, partition(segment(30, 39)), atMs).segments);
  assert.deepEqual([acrossGap(0), acrossGap(5)], [[0, 10], [30]], 'no transaction stays open across a gap');
});

test('segments are not served from a later backup if their indexes lack the earlier leader epochs', () => {
  const [first, second, third] = [segment(0, 9), segment(10, 19, 1), segment(20, 29, 2)];
  const borrowed = (...later: SegmentEntry[]) =>
    starts(borrowable(mergeHistories(partition(first, second), partition(...later), 5), 30));
  assert.deepEqual(borrowed(first, second, third), [0, 10, 20]);
  assert.deepEqual(borrowed(second, third), [0, 10]);
});

test('only segments entirely below the restore point are served directly from the backup', () => {
  const history = historyOf(partition(segment(0, 9), segment(10, 19)), true);
  assert.deepEqual(
    [9, 10, 19, 20].map((end) => borrowable(history, end).length),
    [0, 1, 1, 2],
  );
});

test('a smaller cluster gets fewer replicas, and a cluster without tiered storage gets no tiering configs', () => {
  const configs = {
    'min.insync.replicas': '2',
    'remote.storage.enable': 'true',
    'local.retention.ms': '1',
    'segment.ms': '9',
  };
  const small = adaptToCluster(topic('a', 'a', { configs }), 1, false);
  assert.deepEqual([small.replicationFactor, small.notes.length], [1, 3]);
  assert.deepEqual(Object.fromEntries(small.configs), { 'min.insync.replicas': '1', 'segment.ms': '9' });
  const chosenFactor = adaptToCluster(topic('a', 'a', { replicationFactor: 1 }), 3, true, 3);
  assert.deepEqual([chosenFactor.replicationFactor, chosenFactor.notes], [3, []]);
  const same = adaptToCluster(topic('a', 'a', { configs }), 5, true);
  assert.deepEqual([same.replicationFactor, Object.fromEntries(same.configs), same.notes], [3, configs, []]);
});

test('a mirrored topic is restored as a writable one', () => {
  const configs = {
    'millrace.mirror.name': 'old',
    'millrace.mirror.source.topic.id': 'id',
    'millrace.mirror.start.ms': '1',
    'retention.ms': '5',
  };
  const restored = adaptToCluster(topic('a', 'a', { configs }), 3, false);
  assert.deepEqual([...restored.configs.keys()], ['retention.ms']);
  assert.match(restored.notes[0]!, /restored as a writable topic/);
});

test('retention limits are raised only if they would delete restored records', () => {
  const hourMs = 3_600_000;
  const raised = (policy: string, ageMs: number, sizeBytes: number) => {
    const values = {
      'cleanup.policy': policy,
      'retention.ms': `${hourMs}`,
      'retention.bytes': '100',
      'segment.bytes': '50',
    };
    const found = retentionRisks(new Map(Object.entries(values)), { oldestMs: 1e12 - ageMs, sizeBytes }, 1e12);
    return found.map(({ key, value }) => `${key}=${value}`);
  };
  assert.deepEqual(raised('delete', hourMs, 150), []);
  assert.deepEqual(raised('compact,delete', 2 * hourMs, 151), [`retention.ms=${26 * hourMs}`, 'retention.bytes=251']);
  assert.deepEqual(raised('compact', 2 * hourMs, 151), []);
});

test('a restore mark round-trips', () => {
  const id = '20261225T211300123Z-1a2b3c';
  const mark = { backupId: id, topic: 'a', atMs: 5, newestId: id, isAtOnce: true };
  assert.deepEqual(readMark(markText(mark)), mark);
  assert.equal(readMark('../x a end y copy'), null);
});
