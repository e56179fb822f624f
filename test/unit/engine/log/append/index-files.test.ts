import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError } from '#engine/base/disk.ts';
import { completed } from '#engine/base/promised.ts';
import { persistIndexes } from '#engine/log/append/index-files.ts';
import { pageEntries } from '#engine/log/indexes/index-pages.ts';
import { createSegment } from '#engine/log/segments/segment.ts';
import { sparseTables } from '#engine/log/segments/segment-indexes.ts';
import { appendTo, logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';
import { batchBytes, pathOf, smallSegments } from '../stored-log.ts';

async function rolledLog(options: SimulatedDiskOptions, batchesPerSegment = 4, indexIntervalBytes = 1) {
  const disk = new SimulatedDisk(options);
  const config = { ...smallSegments, segmentBytes: batchesPerSegment * batchBytes, indexIntervalBytes };
  const log = await openTestLog(disk, logFixture(), { config });
  for (let offset = 0; offset <= 2 * batchesPerSegment; offset++) await appendTo(log, { timestampMs: 1000 + offset });
  return { disk, log };
}

test('the indexes of a sealed segment take one operation, and survive a power failure as they would one by one', async () => {
  // The second segment size makes the active segment write a part of its indexes early. The last leaves them empty.
  for (const [batches, intervalBytes] of [
    [4, 1],
    [16 * pageEntries + 2000, 1],
    [4, 1 << 20],
  ]) {
    const survivorsOf = async (readsDirectories: boolean) => {
      const kinds: string[] = [];
      const fault: SimulatedDiskOptions['fault'] = ({ kind, path }) => {
        if (kind === 'writeFiles' || (kind === 'sync' && path.endsWith('index'))) kinds.push(kind);
        return null;
      };
      const { disk, log } = await rolledLog({ readsDirectories, fault }, batches, intervalBytes);
      await completed((done) => log.flush(done, true));
      return { kinds, files: disk.crash({ survives: () => false }).contents() };
    };
    const [together, apart] = [await survivorsOf(true), await survivorsOf(false)];
    assert.deepEqual(together.files, apart.files);
    assert.ok(together.files[pathOf(batches, '.timeindex')].length > 0);
    assert.deepEqual(together.kinds, ['writeFiles', 'writeFiles']);
  }
});

test('a segment whose indexes could not be written stays above the recovery point', async () => {
  const fault: SimulatedDiskOptions['fault'] = ({ kind, path }) =>
    kind === 'writeFiles' ? new DiskError('EIO', kind, path) : null;
  const disk = new SimulatedDisk({ readsDirectories: true, fault });
  const log = await openTestLog(disk, logFixture(), { config: smallSegments });
  for (let count = 0; count < 5; count++) await appendTo(log);
  assert.deepEqual([log.recoveryPoint, disk.isOnline()], [0, false]);
});

test('an index that has been removed is not created again without its entries, so that it is rebuilt', async () => {
  for (const entryCount of [0, 1]) {
    const disk = new SimulatedDisk({ readsDirectories: true, directories: ['topic-0'] });
    const segment = createSegment('topic-0', disk.file(pathOf(0)), 0, 0);
    const indexes = segment.indexState.begin(0);
    if (entryCount > 0) for (const [, table] of sparseTables(indexes)) table.push();
    const persist = (durable: boolean) =>
      completed((done) => persistIndexes({ disk } as never, segment, durable, done));
    await persist(false);
    assert.deepEqual(Object.keys(disk.contents()).sort(), [pathOf(0, '.index'), pathOf(0, '.timeindex')]);
    await completed((done) => disk.remove(pathOf(0, '.index'), done));
    await persist(true);
    assert.deepEqual(Object.keys(disk.contents()), [pathOf(0, '.timeindex')]);
  }
});
