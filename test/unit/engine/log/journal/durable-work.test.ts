/** Counts what durable logs ask of their disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Done } from '#engine/base/disk.ts';
import { journalLimits } from '#engine/base/io-limits.ts';
import { completed } from '#engine/base/promised.ts';
import { textHash } from '#engine/base/text-hash.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { isJournalName } from '#engine/log/journal/journal-file.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { manifestIn } from '../../../../support/samples/manifests.ts';
import { formattedFiles, shardWithJournal, testJournals } from '../../../../support/worlds/journal-fixture.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';

const config = { flushMessages: 1 };
const segment = 'topic-0/00000000000000000000.log';
const large = { valueBytes: journalLimits.largeAppendBytes };
const flushing = ['sync', 'syncDirectory', 'replaceFile', 'makeDirectory', 'writeFiles', 'rename'];
const turn = () => new Promise(setImmediate);
const afterPowerFailure = (disk: SimulatedDisk) => disk.crash({ survives: () => false });

/** `flushes` has the operations that flush. Those that match `holds` wait in `held`. */
async function setUp(journalBytes = 1 << 16) {
  const flushes: string[] = [];
  const writes: string[] = [];
  const held: (() => void)[] = [];
  const gate = { holds: /^$/ };
  const defer: SimulatedDiskOptions['defer'] = ({ kind, path }, run) => {
    const name = isJournalName(path) ? 'journal' : `${kind} ${path}`;
    if (flushing.includes(kind)) flushes.push(name);
    else if (kind === 'write') writes.push(path);
    if (flushing.includes(kind) && gate.holds.test(name)) held.push(run);
    else run();
  };
  const disk = new SimulatedDisk({ files: formattedFiles, defer, readsDirectories: true });
  const fixture = logFixture();
  const shard = await shardWithJournal(disk, fixture, testJournals(disk, fixture, { journalBytes }));
  const open = (options = {}) => openTestLog(disk, shard, { config, ...options });
  flushes.length = 0;
  return { disk, open, flushes, writes, held, gate };
}

async function close(log: PartitionLog): Promise<void> {
  await completed((done) => log.flushForClose(done));
  await completed((done) => log.close(done));
}

/** Appends without waiting for the flush. */
function writeTo(log: PartitionLog, defersFlush = false): Promise<void> {
  const bytes = testBatch({ partitionLeaderEpoch: 0, baseOffset: log.nextOffset });
  log.stage(bytes, 0, bytes.length);
  return completed((done) => log.write(done, defersFlush));
}

async function recovered(disk: SimulatedDisk, options = {}): Promise<PartitionLog> {
  await testJournals(disk, logFixture()).recover();
  return openTestLog(disk, logFixture(), { config, cleanShutdown: false, ...options });
}

test('the first appends to a log wait only for its directory and the journal', async () => {
  const { disk, open, flushes } = await setUp();
  const log = await open();
  await appendTo(log);
  await appendTo(log);
  assert.deepEqual(flushes, ['makeDirectory topic-0', 'journal', 'journal']);
  const crashed = afterPowerFailure(disk);
  assert.equal(crashed.contents()['topic-0/partition.metadata'], undefined);
  const { logEndOffset, evidence } = await recovered(crashed, { replicaCount: 3 });
  assert.deepEqual([logEndOffset, evidence.durability, evidence.expectedEnd], [2, 'durable', null]);
});

test('a replay gives the first manifest its name, without which Apache Kafka would set the log aside', async () => {
  const { disk, open } = await setUp();
  await appendTo(await open());
  const crashed = afterPowerFailure(disk);
  await testJournals(crashed, logFixture()).recover();
  const names = Object.keys(afterPowerFailure(crashed).contents()).filter((name) => name.startsWith('topic-0/'));
  assert.deepEqual(names.sort(), [segment, 'topic-0/partition.metadata']);
});

test('a later topic does not take over a log whose first manifest has lost its name', async () => {
  const { disk, open } = await setUp();
  await appendTo(await open());
  await assert.rejects(recovered(afterPowerFailure(disk), { topicId: 'AAAAAAAAAAAAAAAAAAAABw' }), {
    reason: 'other-topic',
  });
});

test('a log that was closed, or left by an earlier process, goes on with the journal at once', async () => {
  const { open, flushes } = await setUp();
  let log = await open();
  await appendTo(log);
  for (let round = 0; round < 3; round++) {
    await close(log);
    flushes.length = 0;
    log = await open();
    await appendTo(log);
    assert.deepEqual(flushes, ['journal']);
  }
  log = await open({ cleanShutdown: false, isFirstOpen: true });
  await completed((done) => log.whenCommittable(done));
  flushes.length = 0;
  await appendTo(log);
  assert.deepEqual(flushes, ['journal']);
});

const changes = {
  'its checkpoint shows that': { highWatermark: 3 },
  'its shard has died': { cleanShutdown: false },
  'its summary shows that': { isNoted: true },
};

for (const [name, options] of Object.entries(changes)) {
  test(`old entries do not overwrite the new records of a log that was shortened, if ${name}`, async () => {
    const { disk, open } = await setUp();
    const log = await open();
    for (let count = 0; count < 3; count++) await appendTo(log);
    await close(log);
    const file = disk.file(segment);
    await completed((done) => disk.truncate(file, testBatch().length, done));
    await completed((done) => disk.remove('topic-0/00000000000000000003.snapshot', done));
    const reopened = await open(options);
    if ('isNoted' in options) reopened.evidence.noteForeignChange();
    await appendTo(reopened, large);
    await appendTo(reopened);
    const crashed = afterPowerFailure(disk);
    await recovered(crashed);
    assert.ok(Buffer.from(crashed.contents()[segment]).equals(disk.contents()[segment]));
  });
}

test('a large append after a roll syncs its segment and its name at once, while the last segment is sealed', async () => {
  const { disk, open, flushes, held, gate } = await setUp();
  const log = await open();
  await appendTo(log, large);
  log.setConfig({ ...defaultLogConfig, ...config, segmentBytes: 1000 });
  gate.holds = /0\.log$/;
  await appendTo(log);
  assert.equal(held.splice(0).length, 1);
  log.setConfig({ ...defaultLogConfig, ...config });
  flushes.length = 0;
  gate.holds = /^sync/;
  const appended = appendTo(log, large);
  await turn();
  assert.deepEqual(flushes, ['syncDirectory topic-0', 'sync topic-0/00000000000000000001.log']);
  gate.holds = /^$/;
  for (const run of held.splice(0)) run();
  await appended;
  await appendTo(log, large);
  assert.equal(flushes.length, 3);
  assert.equal((await recovered(afterPowerFailure(disk))).logEndOffset, 4);
});

test('records are not durable while a crash could bring back an unflushed segment that retention is deleting', async () => {
  const { disk, open, held, gate } = await setUp();
  const log = await open({ config: { ...config, retentionBytes: 0 } });
  await appendTo(log);
  await writeTo(log, true);
  log.setHighWatermark(2);
  gate.holds = /^replaceFile .*partition.metadata/;
  const deleted = completed((done) => log.retention.apply(0, (error) => done(error)));
  await turn();
  assert.deepEqual([log.logStartOffset, held.length], [2, 1]);
  const appended = appendTo(log);
  await turn();
  const { logEndOffset } = await recovered(afterPowerFailure(disk));
  assert.ok(log.flushedOffset <= logEndOffset, `${log.flushedOffset} was flushed, and ${logEndOffset} is left`);
  gate.holds = /^$/;
  held.pop()!();
  await Promise.all([deleted, appended]);
  assert.deepEqual([log.flushedOffset, (await recovered(afterPowerFailure(disk))).logEndOffset], [3, 3]);
});

test('a sync of records leaves the small files of a closing log to its last flush', async () => {
  const { open, flushes, held, gate } = await setUp();
  const log = await open();
  await appendTo(log);
  gate.holds = /^replaceFile/;
  const stored = completed((done) => log.evidence.expectEnd(0, 0, done));
  const flushed = completed((done) => log.flushForClose(done));
  flushes.length = 0;
  await appendTo(log, large);
  assert.deepEqual(flushes, ['syncDirectory topic-0', `sync ${segment}`]);
  held.pop()!();
  await Promise.all([stored, flushed]);
});

test('a start after a kill syncs the segments of the entries, and writes only to one that is short', async () => {
  const { disk, open, writes } = await setUp();
  for (const partition of [0, 1]) await appendTo(await open({ partition }));
  await completed((done) => disk.truncate(disk.file(segment), 10, done));
  writes.length = 0;
  await testJournals(disk, logFixture(), { previousBrokerEpoch: 5 }).recover();
  assert.deepEqual(writes, [segment]);
  const crashed = afterPowerFailure(disk);
  for (const partition of [0, 1]) assert.equal((await recovered(crashed, { partition })).logEndOffset, 1);
});

test('a log that an earlier process has left open needs no fsync if the flush of its directory covers it', async () => {
  const { disk, open, flushes } = await setUp();
  await appendTo(await open());
  for (const isCovered of [true, false]) {
    Object.assign(disk, { syncInherited: (_paths: unknown, done: Done<boolean>) => done(null, isCovered) });
    const log = await open({ cleanShutdown: false, isFirstOpen: true });
    flushes.length = 0;
    await completed((done) => log.lifecycle.syncInherited(done));
    assert.deepEqual([log.flushedOffset, flushes], [1, isCovered ? [] : ['syncDirectory topic-0', `sync ${segment}`]]);
  }
});

test('a replay syncs all segments with one flush if the disk can', async () => {
  const { disk, open } = await setUp(1 << 18);
  for (let partition = 0; partition < 20; partition++) await appendTo(await open({ partition }));
  const syncs: unknown[] = [];
  const fault: SimulatedDiskOptions['fault'] = ({ kind, path }) => {
    if (kind.startsWith('sync') && path.startsWith('topic')) syncs.push(path);
    return null;
  };
  const syncFiles = (paths: readonly string[], _bytes: number, done: Done<boolean>) => {
    syncs.push(paths.length);
    done(null, true);
  };
  const crashed = Object.assign(disk.crash({ survives: () => false }, { fault }), { syncFiles });
  await testJournals(crashed, logFixture()).recover();
  assert.deepEqual(syncs, [20]);
});

test('the entries of a log of version 4 are replayed by its journal.id, which its opening removes', async () => {
  const { disk, open } = await setUp();
  await appendTo(await open());
  const { journalId } = manifestIn(disk.contents())!;
  const { files } = disk.crashImage({ survives: () => false });
  const metadata = Buffer.from(disk.contents()['topic-0/partition.metadata']).toString().split('\n', 2).join('\n');
  const old = new SimulatedDisk({
    files: {
      ...Object.fromEntries(Object.entries(files).filter(([path]) => !path.startsWith('topic-0/'))),
      'topic-0/partition.metadata': Buffer.from(metadata),
      'topic-0/journal.id': Buffer.from(`0\n${journalId}\n${textHash(String(journalId))}\n`),
    },
  });
  assert.deepEqual([(await recovered(old)).logEndOffset, 'topic-0/journal.id' in old.contents()], [1, false]);
});

test('a journal begins with one write, and the first of many possible shards gets half of the space', async () => {
  const { disk, flushes } = await setUp();
  const options = { journalBytes: 1 << 28, maxJournalCount: 15, usableBytes: async () => 2 ** 30 };
  const created = await testJournals(disk, logFixture(), options).create(0);
  assert.deepEqual([created!.sizeBytes, created!.maxBytes], [4 << 20, 32 << 20]);
  assert.equal(flushes.filter((name) => name === 'journal').length, 1);
});
