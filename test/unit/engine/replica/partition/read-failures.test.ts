import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError } from '#engine/base/disk.ts';
import { LogError, TransactionIndexError } from '#engine/log/common/log-error.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { ReadFailures } from '#engine/replica/partition/read-failures.ts';
import { ManualClock } from '../../../../support/worlds/log-fixture.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';

const knownCorruptOffset = 99;

/** `suspected` collects the offsets for which the scrubber is asked to verify and repair the log. */
function failuresOf(changes: object = {}) {
  const [clock, logger] = [new ManualClock(), new MemoryLogger()];
  const suspected: number[] = [];
  const partition = {
    host: { clock, logger, suspectLog: (_log: unknown, offset: number) => suspected.push(offset) },
    log: {
      lookup: { precedesStoredRecords: () => false, isKnownCorrupt: (offset: number) => offset === knownCorruptOffset },
    },
    logConfig: { cleanupCompact: false },
    hasLog: true,
    isOnline: true,
    ...changes,
  };
  return { failures: new ReadFailures(partition as unknown as Partition), clock, logger, suspected };
}

test('a corrupt batch or a disk error starts a repair, and a segment that is gone does not', () => {
  for (const [error, code, offsets] of [
    [new LogError('corrupt', 'a checksum is wrong'), errorCode.CORRUPT_MESSAGE, [7]],
    [new TransactionIndexError('a.txnindex may be incomplete'), errorCode.KAFKA_STORAGE_ERROR, [-1]],
    [new DiskError('EIO', 'read', 'a.log'), errorCode.KAFKA_STORAGE_ERROR, [7]],
    [new LogError('gone', 'a.log is gone'), errorCode.KAFKA_STORAGE_ERROR, []],
  ] as const) {
    const [ofClient, ofBroker] = [failuresOf(), failuresOf()];
    assert.deepEqual([ofClient.failures.codeOf(error, 7), ofClient.suspected], [code, offsets]);
    ofBroker.failures.failed(error, 7);
    assert.deepEqual(ofBroker.suspected, offsets);
  }
});

test('a consumer that retries a corrupt batch starts one repair a second, and is logged every ten seconds', () => {
  const { failures, clock, logger, suspected } = failuresOf();
  for (let elapsedMs = 0; elapsedMs <= 10_000; elapsedMs += 100) {
    failures.codeOf(new LogError('corrupt', 'a checksum is wrong'), 7);
    clock.advance(100);
  }
  assert.deepEqual([suspected.length, logger.lines.length], [11, 2]);
});

test('no repair starts for an offline partition or for damage that is already known', () => {
  const [offline, online] = [failuresOf({ isOnline: false }), failuresOf()];
  offline.failures.suspect(7);
  online.failures.suspect(knownCorruptOffset);
  online.failures.suspect(7);
  assert.deepEqual([offline.suspected, online.suspected], [[], [7]]);
});

test('a follower that keeps fetching one offset starts repairs at growing intervals, and one that advances none', () => {
  const { failures, clock, suspected } = failuresOf();
  const startedAtMs: number[] = [];
  for (let elapsedMs = 0; elapsedMs < 12_000; elapsedMs += 100) {
    failures.fetched(2, 7);
    failures.fetched(3, 1000 + elapsedMs);
    if (suspected.length > startedAtMs.length) startedAtMs.push(elapsedMs);
    clock.advance(100);
  }
  assert.deepEqual(suspected, [7, 7, 7]);
  assert.deepEqual(startedAtMs, [600, 2600, 10_600]);
});

test('a replicated gap starts a repair, unless compaction or a mirror explains it', () => {
  const suspectedWith = (changes: object) => {
    const { failures, suspected } = failuresOf(changes);
    failures.copiedGap(7);
    return suspected;
  };
  assert.deepEqual([{}, { logConfig: { cleanupCompact: true } }, { mirror: {} }].map(suspectedWith), [[7], [], []]);
});
