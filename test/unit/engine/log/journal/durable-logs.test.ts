import assert from 'node:assert/strict';
import { test } from 'node:test';
import { journalLimits } from '#engine/base/io-limits.ts';
import { completed } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { isJournalName } from '#engine/log/journal/journal-file.ts';
import type { LogData } from '#engine/log/lifecycle/log-transfer.ts';
import { resumeLog } from '#engine/log/open-log.ts';
import { claimDirectory, type LoadedStorage } from '#engine/quorum/kraft-storage.ts';
import { decodeMetaProperties } from '#engine/quorum/meta-properties.ts';
import { manifestIn } from '../../../../support/samples/manifests.ts';
import {
  formattedFiles,
  shardWithJournal,
  type TestJournalOptions,
  testJournals,
} from '../../../../support/worlds/journal-fixture.ts';
import { appendTo, logFixture, openTestLog, testBatch, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { type DiskOperation, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const config = { flushMessages: 1 };
const segment = 'topic-0/00000000000000000000.log';
const turn = () => new Promise(setImmediate);
type Files = Record<string, Uint8Array>;

/** A durable log with one flushed record. Syncs of the paths that match `holds` wait until they are released. */
async function setUp() {
  const syncs: string[] = [];
  const held: (() => void)[] = [];
  const gate = { holds: /^$/ };
  const defer = ({ kind, path }: DiskOperation, run: () => void) => {
    if (kind === 'sync') syncs.push(isJournalName(path) ? 'journal' : path);
    if (kind === 'sync' && gate.holds.test(path)) held.push(run);
    else run();
  };
  const disk = new SimulatedDisk({ files: formattedFiles, defer });
  const fixture = logFixture();
  const journals = testJournals(disk, fixture, { journalBytes: 4 << 20 });
  const log = await openTestLog(disk, await shardWithJournal(disk, fixture, journals), { config });
  await appendTo(log);
  await completed((done) => log.flush(done));
  syncs.length = 0;
  return { disk, fixture, journals, log, syncs, held, gate };
}

/** The files after a power failure that has left four records only in the journal. */
async function crashedFiles(): Promise<{ files: Files; journal: string }> {
  const { disk, log } = await setUp();
  for (let count = 0; count < 4; count++) await appendTo(log);
  const files = { ...disk.crashImage({ survives: () => false }).files };
  assert.equal(files[segment].length, testBatch().length);
  return { files, journal: Object.keys(files).find(isJournalName)! };
}

async function recover(files: Files, options: TestJournalOptions = {}, disk = new SimulatedDisk({ files })) {
  const fixture = logFixture();
  const journals = testJournals(disk, fixture, options);
  await journals.recover();
  const names = Object.keys(disk.contents()).filter((name) => name.startsWith('millrace-journal'));
  assert.equal(decodeMetaProperties(disk.contents()['meta.properties']).journals, undefined);
  const { logEndOffset, evidence } = await openTestLog(disk, fixture, { config, cleanShutdown: false });
  const { expectedEnd } = evidence;
  return { logEndOffset, isInDoubt: expectedEnd !== null, lossCount: journals.lossCount, names };
}

test('a small append syncs only the journal, and a large one only its segment', async () => {
  const { log, syncs } = await setUp();
  await appendTo(log);
  await appendTo(log, { valueBytes: journalLimits.largeAppendBytes });
  await appendTo(log);
  assert.deepEqual(syncs, ['journal', segment, 'journal']);
  assert.deepEqual([log.flushedOffset, log.recoveryPoint], [4, 3]);
});

test('a batch can be replicated before it is durable, but not committed', async () => {
  const { log, gate, held } = await setUp();
  gate.holds = /journal/;
  const bytes = testBatch({ baseOffset: 1, partitionLeaderEpoch: 0 });
  log.stage(bytes, 0, bytes.length);
  await completed((done) => log.write(done));
  await turn();
  log.setHighWatermark(log.committableOffset);
  assert.deepEqual(
    [log.logEndOffset, log.committableOffset, log.highWatermark, log.lifecycle.isIdle],
    [2, 1, 1, false],
  );
  held.pop()!();
  log.setHighWatermark(log.committableOffset);
  assert.deepEqual([log.committableOffset, log.highWatermark, log.lifecycle.isIdle], [2, 2, true]);
});

test('a journaled append is not acknowledged before the flush of an earlier one', async () => {
  const { log, gate, held, syncs } = await setUp();
  gate.holds = /\.log$/;
  const acknowledged: number[] = [];
  void appendTo(log, { valueBytes: journalLimits.largeAppendBytes }).then((offset) => acknowledged.push(offset));
  // The simulated disk would make the next write wait for the fsync of the same file.
  log.setConfig({ ...defaultLogConfig, ...config, segmentBytes: 1000 });
  void appendTo(log).then((offset) => acknowledged.push(offset));
  await turn();
  assert.deepEqual([syncs.includes('journal'), acknowledged, log.flushedOffset], [true, [], 1]);
  gate.holds = /^$/;
  held.pop()!();
  await turn();
  assert.deepEqual([acknowledged, log.flushedOffset], [[1, 2], 3]);
});

test('a segment that the former shard has created keeps the records that the next one has checkpointed', async () => {
  const disk = new SimulatedDisk({ files: formattedFiles });
  const journals = testJournals(disk, logFixture(), { maxJournalCount: 2 });
  const former = await openTestLog(disk, await shardWithJournal(disk, logFixture(), journals), { config });
  await appendTo(former);
  let data!: LogData;
  await completed((done) => (data = structuredClone(former.lifecycle.export(done))));
  const { environment, counts } = await shardWithJournal(disk, logFixture(), journals, 1);
  const place = { disk, environment, topic: 'topic', partition: 0, topicId: testTopicId };
  const log = resumeLog({ ...place, config: { ...defaultLogConfig, ...config } }, data);
  while (counts.checkpoints < 2) await appendTo(log);
  assert.equal((await recover({ ...disk.crashImage({ survives: () => false }).files })).logEndOffset, log.logEndOffset);
});

test('turning the setting on flushes the records before the next append', async () => {
  const { log, disk, syncs } = await setUp();
  log.setConfig(defaultLogConfig);
  // This append is still durable, and removes the marker.
  await appendTo(log);
  syncs.length = 0;
  await appendTo(log);
  assert.deepEqual(syncs, []);
  log.setConfig({ ...defaultLogConfig, ...config });
  await appendTo(log);
  assert.equal((await recover({ ...disk.crashImage({ survives: () => false }).files })).logEndOffset, 4);
});

test('a log that was closed properly can commit its last record without another append', async () => {
  const { log, disk, fixture } = await setUp();
  await completed((done) => log.flushForClose(done));
  await completed((done) => log.close(done));
  const reopened = await openTestLog(disk, fixture, { config, recoveryPoint: log.recoveryPoint });
  reopened.setHighWatermark(reopened.committableOffset);
  assert.equal(reopened.highWatermark, 1);
});

test('recovery restores the records, and leaves a directory that any broker opens', async () => {
  const { files } = await crashedFiles();
  assert.match(Buffer.from(files['meta.properties']).toString(), /^version=.*millrace node replay-journals/m);
  assert.deepEqual(await recover(files), { logEndOffset: 5, isInDoubt: false, lossCount: 0, names: [] });
});

const losses: Record<string, (files: Files, journal: string) => unknown> = {
  'a missing journal': (files, journal) => delete files[journal],
  'a journal that is corrupt in the middle': (files, journal) => files[journal].fill(0, 12_288, 12_296),
  'a journal that meta.properties does not list': (files) => Object.assign(files, formattedFiles),
  'a corrupt journal.id of version 4': (files) => (files['topic-0/journal.id'] = Buffer.from('0\n7\n0\n')),
};

for (const [name, damage] of Object.entries(losses)) {
  test(`${name} is evidence of a loss, unless only the process has died`, async () => {
    const { files, journal } = await crashedFiles();
    damage(files, journal);
    const names = journal in files ? [`${journal}.stray`] : [];
    const logEndOffset = name.includes('middle') ? 2 : 1;
    assert.deepEqual(await recover(files), { logEndOffset, isInDoubt: true, lossCount: 1, names });
    const afterKill = await recover(files, { previousBrokerEpoch: 5 });
    assert.deepEqual(afterKill, { logEndOffset, isInDoubt: false, lossCount: 0, names });
  });
}

test('entries of a log whose manifest is corrupt or missing are evidence of a loss', async () => {
  const { files } = await crashedFiles();
  const { 'topic-0/partition.metadata': metadata, ...others } = files;
  for (const damaged of [others, { ...files, 'topic-0/partition.metadata': metadata.with(60, 0) }]) {
    const { logEndOffset, lossCount } = await recover(damaged);
    assert.deepEqual([logEndOffset, lossCount], [1, 1]);
  }
});

test('after the death of a process, the segments of a missing journal are synced', async () => {
  const { disk, log } = await setUp();
  await appendTo(log);
  await completed((done) => disk.remove(Object.keys(disk.contents()).find(isJournalName)!, done));
  await testJournals(disk, logFixture(), { previousBrokerEpoch: 5 }).recover();
  assert.equal(disk.crashImage({ survives: () => false }).files[segment].length, 2 * testBatch().length);
});

test('recovery revokes the entries of the records that it truncates', async () => {
  const { disk, log, fixture } = await setUp();
  for (let count = 0; count < 2; count++) await appendTo(log);
  await completed((done) => disk.write(disk.file(segment), testBatch().length + 40, [Uint8Array.of(255)], done));
  assert.equal((await openTestLog(disk, fixture, { cleanShutdown: false })).logEndOffset, 1);
  assert.equal((await recover(disk.contents())).logEndOffset, 1);
});

test('an older copy of a journal does not overwrite what has replaced its records', async () => {
  const { disk, log } = await setUp();
  for (let count = 0; count < 4; count++) await appendTo(log, { valueBytes: 50 });
  const journal = Object.keys(disk.contents()).find(isJournalName)!;
  const copy = disk.contents()[journal];
  await completed((done) => log.truncateTo(2, done));
  await appendTo(log, { valueBytes: 7 });
  const restored = new SimulatedDisk({ files: { ...disk.contents(), [journal]: copy } });
  assert.equal((await recover({}, {}, restored)).logEndOffset, 3);
  assert.deepEqual(restored.contents()[segment], disk.contents()[segment]);
});

test('a directory that gets a new meta.properties keeps its journal', async () => {
  const { 'meta.properties': _lost, ...files } = (await crashedFiles()).files;
  const disk = new SimulatedDisk({ files });
  const storage = { clusterId: testTopicId, nodeId: 1, directoryIds: new Map([[disk.root, testTopicId]]) };
  await claimDirectory(disk, storage as unknown as LoadedStorage, logFixture().clock);
  assert.equal((await recover({}, {}, disk)).logEndOffset, 5);
});

test('a journal takes at most a sixteenth of the free space, and none is created without room', async () => {
  const create = (disk: SimulatedDisk, usableBytes: number | undefined) =>
    testJournals(disk, logFixture(), { journalBytes: 1 << 20, usableBytes: async () => usableBytes }).create(0);
  assert.equal((await create(new SimulatedDisk({ files: formattedFiles }), 1 << 20))?.sizeBytes, 65_536);
  for (const usableBytes of [100_000, undefined, 1 << 30]) {
    const disk = new SimulatedDisk({ files: formattedFiles, capacityBytes: 100_000 });
    assert.equal(await create(disk, usableBytes), null);
    assert.deepEqual([disk.isOnline(), disk.contents()], [true, formattedFiles]);
  }
});

test('a shutdown that could not close all logs still syncs and removes the journals', async () => {
  const { disk, log, journals } = await setUp();
  await appendTo(log);
  await journals.close(false);
  const { files } = disk.crashImage({ survives: () => false });
  assert.equal(decodeMetaProperties(files['meta.properties']).journals, undefined);
  assert.equal(files[segment].length, 2 * testBatch().length);
});

test('the journals of all shards together take at most a sixteenth of the free space', async () => {
  const [freeBytes, maxJournalCount] = [16 << 20, 8];
  let usedBytes = 0;
  const options = { journalBytes: 64 << 20, maxJournalCount, usableBytes: async () => freeBytes - usedBytes };
  const journals = testJournals(new SimulatedDisk({ files: formattedFiles }), logFixture(), options);
  for (let shard = 0; shard < maxJournalCount; shard++) usedBytes += (await journals.create(shard))!.maxBytes;
  assert.ok(usedBytes <= freeBytes / 16 && usedBytes > freeBytes / 20, `${usedBytes} bytes`);
});

async function durabilityAfterPowerFailure(disk: SimulatedDisk) {
  const crashed = disk.crash({ survives: () => false });
  return (await openTestLog(crashed, logFixture(), { config, cleanShutdown: false })).evidence.durability;
}

test('a log is known to be durable after recovery has revoked its entries', async () => {
  const { disk, log, fixture } = await setUp();
  await appendTo(log);
  await completed((done) => disk.write(disk.file(segment), 40, [Uint8Array.of(255)], done));
  const recovered = await openTestLog(disk, fixture, { config, cleanShutdown: false });
  assert.deepEqual([recovered.evidence.durability, manifestIn(disk.contents())!.journalId], ['durable', undefined]);
});

test('a log without a journal is known to be durable, but not while its end is in doubt', async () => {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture(), { config });
  assert.equal(log.evidence.durability, 'unwritten');
  log.evidence.doubtEnd();
  await appendTo(log);
  assert.equal(await durabilityAfterPowerFailure(disk), 'cached');
  await completed((done) => log.evidence.confirmEnd(done));
  await appendTo(log);
  assert.equal(await durabilityAfterPowerFailure(disk), 'durable');
});

test('a log acknowledges nothing from the page cache before its marker is gone', async () => {
  const { disk, log, syncs } = await setUp();
  const copy = disk.copy();
  log.setConfig(defaultLogConfig);
  await appendTo(log);
  assert.deepEqual([syncs, await durabilityAfterPowerFailure(disk)], [[segment], 'cached']);
  // Here the config has changed while the log was closed.
  await openTestLog(copy, logFixture());
  assert.equal(await durabilityAfterPowerFailure(copy), 'cached');
});
