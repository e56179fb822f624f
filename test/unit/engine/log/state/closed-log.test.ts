/** What decides whether a log may count as settled when it closes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { leaderEpochFileName } from '#engine/log/files/file-names.ts';
import { neverCompacted } from '#engine/protocol/compaction-state.ts';
import { appendTo } from '../../../../support/worlds/log-fixture.ts';
import type { DiskOperation } from '../../../../support/worlds/simulated-disk.ts';
import { type Files, openStored, pathOf, storedLog, without } from '../stored-log.ts';

const files = await storedLog();

test('a copy of a compacted log has a summary once it has all the records on which compaction has relied', async () => {
  const { log } = await openStored(files);
  const source = { ...neverCompacted, compactedOffset: 12, compactedEpoch: 0 };
  await completed((done) => log.copies.takeOver(source, done));
  const summaryAfterRecord = async () => {
    await appendTo(log);
    log.setHighWatermark(log.logEndOffset);
    return log.evidence.summary;
  };
  assert.equal(await summaryAfterRecord(), null);
  assert.equal((await summaryAfterRecord())?.logEndOffset, 12);
});

test('a log that has lost its epoch file is not as its close has left it, so its next close flushes it', async () => {
  const isFlushed = async (stored: Files): Promise<boolean> => {
    const synced: string[] = [];
    const fault = ({ kind, path }: DiskOperation) => {
      if (kind === 'sync') synced.push(path);
      return null;
    };
    const { log } = await openStored(stored, {}, { fault });
    await completed((done) => log.flushForClose(done));
    return synced.includes(pathOf(8));
  };
  assert.equal(await isFlushed(files), false);
  assert.equal(await isFlushed(without(files, `topic-0/${leaderEpochFileName}`)), true);
});
