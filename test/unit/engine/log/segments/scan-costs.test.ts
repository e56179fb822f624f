import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { LoadedIndexes } from '#engine/log/segments/loaded-indexes.ts';
import { logFixture, openTestLog, readFrom, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { openStored, pathOf, storedLog } from '../stored-log.ts';

test('the number of reads with which recovery verifies a small segment does not grow with its batches', async () => {
  let readCount = 0;
  const fault = ({ kind, path }: { kind: string; path: string }) => {
    if (kind === 'read' && path === pathOf(0)) readCount++;
    return null;
  };
  const readsFor = async (count: number): Promise<number> => {
    readCount = 0;
    await openStored(await storedLog(count), { cleanShutdown: false, recoveryPoint: 0, highWatermark: 0 }, { fault });
    return readCount;
  };
  assert.equal(await readsFor(4), await readsFor(2));
});

test('a sealed segment whose index exceeds the memory limit keeps only a part of it in memory', async () => {
  const count = 3100;
  const config = { indexIntervalBytes: 0, segmentBytes: count * testBatch().length };
  const disk = new SimulatedDisk();
  const written = await openTestLog(disk, logFixture(), { config });
  for (let baseOffset = 0; baseOffset <= count; baseOffset++) {
    const batch = testBatch({ baseOffset, partitionLeaderEpoch: 0 });
    written.stage(batch, 0, batch.length);
  }
  for (const step of ['submit', 'flush', 'close'] as const) await completed((done) => written[step](done));
  const fixture = logFixture();
  const loadedIndexes = new LoadedIndexes(1);
  const log = await openTestLog(
    disk,
    { ...fixture, environment: { ...fixture.environment, loadedIndexes } },
    { config },
  );
  assert.partialDeepStrictEqual(await readFrom(log, 5, 1), { nextOffset: 6 });
  assert.ok(loadedIndexes.bytes < disk.contents()[pathOf(0, '.index')].length, `${loadedIndexes.bytes} bytes`);
});
