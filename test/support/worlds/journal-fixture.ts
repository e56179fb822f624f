/** The journals of one log directory, without threads. */
import assert from 'node:assert/strict';
import type { Disk } from '#engine/base/disk.ts';
import { DirectoryJournals, type DirectoryJournalsOptions } from '#engine/coordinator/directory-journals.ts';
import type { NodeDirectory } from '#engine/coordinator/log-directories.ts';
import { Journal } from '#engine/log/journal/journal.ts';
import { encodeMetaProperties, metaPropertiesFileName } from '#engine/quorum/meta-properties.ts';
import { type LogFixture, testTopicId } from './log-fixture.ts';

/** The files of a formatted log directory. */
export const formattedFiles = {
  [metaPropertiesFileName]: encodeMetaProperties({ clusterId: testTopicId, nodeId: 1, directoryId: null }, 0),
};

export type TestJournalOptions = Partial<Pick<NodeDirectory, 'previousBrokerEpoch'>> &
  Partial<Pick<DirectoryJournalsOptions, 'journalBytes' | 'firstBytes' | 'usableBytes' | 'maxJournalCount'>>;

/** By default the directory has lost power. */
export function testJournals(disk: Disk, { environment }: LogFixture, options: TestJournalOptions = {}) {
  const { previousBrokerEpoch = -1, journalBytes = 64 * 1024, usableBytes = async () => 2 ** 30 } = options;
  const [stateWord, logsWord] = [new SharedArrayBuffer(4), new SharedArrayBuffer(12)];
  const directory = { path: disk.root, disk, stateWord, logsWord, isClean: false, previousBrokerEpoch };
  const sizes = {
    journalBytes,
    firstBytes: options.firstBytes,
    usableBytes,
    maxJournalCount: options.maxJournalCount ?? 1,
  };
  return new DirectoryJournals({ ...environment, directory, ...sizes, rewritten: async () => {} });
}

export interface TestShard extends LogFixture {
  readonly journal: Journal;
  readonly counts: { writes: number; checkpoints: number; overflows: number };
}

/** Returns a fixture whose logs use a new journal. */
export async function shardWithJournal(
  disk: Disk,
  fixture: LogFixture,
  journals: DirectoryJournals,
  shard = 0,
): Promise<TestShard> {
  const created = await journals.create(shard);
  assert.ok(created !== null, 'no journal was created');
  const counts = { writes: 0, checkpoints: 0, overflows: 0 };
  const journal = new Journal(disk, created, {
    ...fixture.environment,
    defer: queueMicrotask,
    written: () => void counts.writes++,
    checkpointed: () => void counts.checkpoints++,
    overflowed: () => void counts.overflows++,
  });
  return { ...fixture, environment: { ...fixture.environment, journalOf: () => journal }, journal, counts };
}
