import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { decodeSummaryEntry, encodeSummaryEntry, slotBytes } from '#engine/log/files/summary-file.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import {
  hasAllOf,
  type LogSummary,
  mayNeedCleaning,
  mayNeedRetention,
  oldestTime,
  withOldestTime,
} from '#engine/protocol/log-summary.ts';
import { checksum } from '#native/checksum.ts';
import { until } from '../../../../support/nodes/until.ts';
import { appendTo, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { batchBytes, openStored, pathOf, storedLog, without } from '../stored-log.ts';

const files = await storedLog();
const open = async (stored = files, options = {}) => (await openStored(stored, options)).log;
const summary = (await open()).evidence.summary!;
const hasLastBatch = (log: PartitionLog) => new Promise((done) => log.lookup.hasLastBatchOf(summary, done));

test('a summary describes the end of the log, and is the same after a recovery', async () => {
  const expected = {
    logEndOffset: 10,
    lastEpoch: 0,
    segmentCount: 3,
    activeBaseOffset: 8,
    activeBytes: 2 * batchBytes,
  };
  assert.partialDeepStrictEqual(summary, expected);
  const recovered = (await open(files, { cleanShutdown: false, recoveryPoint: 0 })).evidence.summary!;
  assert.ok(hasAllOf(recovered, summary) && hasAllOf(summary, recovered));
  assert.equal(recovered.oldestMs, 4000);
});

test('a timestamp beyond 2^53 is limited to what a summary can hold', async () => {
  const stored = await storedLog(2, () => ({ timestampMs: 1.8e18 }));
  const { oldestMs } = (await open(stored)).evidence.summary!;
  assert.equal(oldestMs, Number.MAX_SAFE_INTEGER);
});

test('a log with pending work or any doubt has no summary', async () => {
  const changes: Record<string, (log: PartitionLog) => unknown> = {
    'an uncommitted record': (log) => appendTo(log),
    'an open transaction': async (log) => {
      await appendTo(log, { producerId: 7n, producerEpoch: 0, baseSequence: 0, isTransactional: true });
      log.setHighWatermark(11);
    },
    'a doubted end': (log) => log.evidence.doubtEnd(),
    'a truncation': (log) => completed((done) => log.truncateTo(9, done)),
    tiering: (log) => log.setConfig({ ...defaultLogConfig, isTiered: true }),
  };
  for (const [name, change] of Object.entries(changes)) {
    const log = await open();
    await change(log);
    assert.equal(log.evidence.summary, null, name);
  }
  assert.equal((await open(without(files, pathOf(4)))).evidence.summary, null, 'a missing segment');
});

test('a log has the last batch of its summary if it is the same or longer, but not if it is shorter or forked', async () => {
  const other = (change: object) => (offset: number) => (offset >= 9 ? change : {});
  assert.equal(await hasLastBatch(await open()), true);
  assert.equal(await hasLastBatch(await open(await storedLog(14))), true);
  assert.equal(await hasLastBatch(await open(await storedLog(9))), false);
  for (const count of [10, 14]) {
    for (const change of [{ timestampMs: 77_000 }, { partitionLeaderEpoch: 1 }])
      assert.equal(await hasLastBatch(await open(await storedLog(count, other(change)))), false);
  }
});

test('a follower must fetch if it differs in anything, or lacks an unclean epoch of its leader', () => {
  const fields = [
    'logStartOffset',
    'logEndOffset',
    'lastEpoch',
    'lastChecksum',
    'uncleanEpoch',
    'unverifiedEpoch',
  ] as const;
  for (const name of fields) {
    const higher = { ...summary, [name]: summary[name] + 1 };
    assert.deepEqual([hasAllOf(summary, higher), hasAllOf(higher, summary)], [false, name.startsWith('un')], name);
  }
});

test('retention and the cleaner open a closed log only if the present config may give them work', () => {
  const known: LogSummary = { ...summary, oldestMs: 4000 };
  const isDue = (config: object, nowMs = 5000, given = known) =>
    mayNeedRetention(given, { ...defaultLogConfig, retentionMs: -1, retentionBytes: -1, ...config }, nowMs);
  assert.deepEqual(
    [1001, 1000].map((retentionMs) => isDue({ retentionMs })),
    [false, true],
  );
  assert.deepEqual(
    [1, 0].map((more) => isDue({ retentionBytes: 6 * batchBytes + more })),
    [false, true],
  );
  assert.equal(isDue({ retentionMs: 1, cleanupDelete: false }), false);
  assert.ok(isDue({ isTiered: true }) && isDue({}, 5000, { ...known, oldestMs: oldestTime.belowStart }));
  // A time that is unknown or lies in the future matters only to retention by time.
  for (const oldestMs of [oldestTime.unknown, 5001]) {
    const configs = [{ retentionMs: 9000 }, {}, { retentionMs: 9000, cleanupDelete: false }];
    assert.deepEqual(
      configs.map((config) => isDue(config, 5000, { ...known, oldestMs })),
      [true, false, false],
    );
  }
  assert.deepEqual(
    [4, 8].map((cleanedOffset) => mayNeedCleaning({ ...known, cleanedOffset })),
    [true, false],
  );
  assert.equal(mayNeedCleaning({ ...known, segmentCount: 1 }), false);
});

test('a segment below the log start offset keeps retention due', async () => {
  const log = await open(files, { cleanShutdown: false, recoveryPoint: 0 });
  log.retention.deleteRecordsBefore(4);
  assert.ok(mayNeedRetention(log.evidence.summary!, { ...defaultLogConfig, retentionMs: -1 }, 5000));
});

test('a log that was only read keeps the time of its oldest segment, unless that segment is another one', () => {
  assert.equal(summary.oldestMs, oldestTime.unknown);
  const former = { ...summary, oldestMs: 4000 };
  const timeAfter = (change: object) => withOldestTime({ ...summary, ...change }, former).oldestMs;
  assert.deepEqual([{}, { oldestMs: 7000 }, { logStartOffset: 4 }, { oldestBytes: 1 }].map(timeAfter), [
    4000,
    7000,
    oldestTime.unknown,
    oldestTime.unknown,
  ]);
});

test('a log keeps its summary when it notes an unclean epoch', async () => {
  const log = await open();
  await completed((done) => log.evidence.setUncleanEpochs({ unclean: 2, unverified: 3 }, done));
  assert.deepEqual(log.evidence.summary, {
    ...summary,
    uncleanEpoch: 2,
    unverifiedEpoch: 3,
    closedMs: log.evidence.summary?.closedMs,
  });
});

test('a log has no summary until the files of its deleted segments are removed, and retention is due then', async () => {
  const { log, disk, clock } = await openStored(files, { config: { retentionMs: -1, fileDeleteDelayMs: 500 } });
  const hasDeletedFiles = () => Object.keys(disk.contents()).some((path) => path.endsWith('.deleted'));
  log.retention.deleteRecordsBefore(4);
  await new Promise((done) => log.retention.apply(clock.wallMs(), done));
  assert.deepEqual([hasDeletedFiles(), log.evidence.summary, log.retention.dueMs], [true, null, clock.wallMs() + 500]);
  clock.advance(500);
  await until(() => !hasDeletedFiles() && log.evidence.summary !== null);
  assert.deepEqual([log.evidence.summary!.logStartOffset, log.retention.dueMs], [4, Number.MAX_SAFE_INTEGER]);
});

test('a slot is read back, unless it is unused, cut or has any flipped bit', () => {
  const entry = {
    topicId: testTopicId,
    partition: 3,
    summary: { ...summary, logEndOffset: 2 ** 45, lastChecksum: -7 },
  };
  const slot = encodeSummaryEntry(entry, checksum);
  assert.deepEqual(decodeSummaryEntry(slot, checksum), entry);
  const flipped = Array.from({ length: 8 * slotBytes }, (_, bit) =>
    slot.with(bit >> 3, slot[bit >> 3] ^ (1 << (bit & 7))),
  );
  for (const bytes of [new Uint8Array(slotBytes), slot.subarray(0, -1), ...flipped])
    assert.equal(decodeSummaryEntry(bytes, checksum), null);
});
