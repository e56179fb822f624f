/** A damaged log that is opened with `setAside`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError } from '#engine/base/disk.ts';
import { appendTo } from '../../../../support/worlds/log-fixture.ts';
import { type Files, openStored, pathOf, storedLog, without } from '../stored-log.ts';

const setAside = { setAside: true, replicaCount: 3 };
const expectedEnd = { offset: 10, flushedOffset: 10, loss: 'evident' };
const segments = [0, 4, 8].map((offset) => pathOf(offset).split('/')[1]);
const namesIn = (files: Files, directory: RegExp) =>
  Object.keys(files)
    .filter((path) => directory.test(path))
    .map((path) => path.split('/')[1])
    .sort();

test('a damaged log is set aside without a read of its segments, and keeps no file that describes them', async () => {
  const files = { ...without(await storedLog(), pathOf(4)), 'topic-0/delayed-records-checkpoint': Uint8Array.of(1) };
  const { log, disk } = await openStored(files, setAside, {
    fault: ({ kind, path }) => (kind === 'read' ? new DiskError('EIO', kind, path) : null),
  });
  assert.deepEqual(namesIn(disk.contents(), /^topic-0\//), ['partition.metadata']);
  assert.deepEqual(namesIn(disk.contents(), /-stray\//), [segments[0], segments[2], 'partition.metadata']);
  assert.deepEqual([log.logEndOffset, log.evidence.expectedEnd, log.delayFile.wasFound], [0, expectedEnd, false]);
});

test('a segment whose size is unreadable is set aside too', async () => {
  const { disk } = await openStored(await storedLog(), setAside, {
    fault: ({ kind, path }) => (kind === 'size' && path === pathOf(4) ? new DiskError('EIO', kind, path) : null),
  });
  assert.deepEqual(namesIn(disk.contents(), /-stray\//), [...segments, 'partition.metadata']);
});

test('a log that has lost its directory still expects its records after a crash', async () => {
  const { disk } = await openStored({}, setAside);
  const { log } = await openStored(disk.crash({ survives: () => false }).contents(), { cleanShutdown: false });
  assert.deepEqual([log.evidence.expectedEnd, log.evidence.lackedEnd], [expectedEnd, null]);
});

test('the old copy of a damaged log is left to the operator once the replica is in sync', async () => {
  const { log, disk, logger } = await openStored(await storedLog(), { ...setAside, highWatermark: 0 });
  await appendTo(log, { count: 10 });
  logger.lines.length = 0;
  await log.repair.settleStrays(() => true);
  assert.deepEqual(namesIn(disk.contents(), /-stray\//), [...segments, 'partition.metadata']);
  assert.deepEqual([log.evidence.strays, logger.lines], [[], []]);
});
