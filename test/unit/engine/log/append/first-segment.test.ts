import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { crashStates, RecordingDisk } from '../../../../support/worlds/recording-disk.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const config = { segmentBytes: testBatch().length + 1 };

/** `life` calls `begun` once the log starts at offset 10. No power failure after that may change it. */
async function assertKeepsStart(life: (log: PartitionLog, begun: () => void) => Promise<void>): Promise<void> {
  const disk = new RecordingDisk<true>(new SimulatedDisk());
  const log = await openTestLog(disk, logFixture(), { config });
  await life(log, () => disk.mark(true));
  await appendTo(log, { partitionLeaderEpoch: 1 });
  const choices = { random: new SeededRandom(1), maxDropped: 3, dropsPerStep: 20 };
  let checkedCount = 0;
  for (const { image, marks, description } of crashStates({ files: {}, directories: [] }, disk.recorded, choices)) {
    if (marks.length === 0) continue;
    const again = await openTestLog(new SimulatedDisk(image), logFixture(), { config, cleanShutdown: false });
    assert.equal(again.logStartOffset, 10, description);
    checkedCount++;
  }
  assert.ok(checkedCount > 0);
}

for (const recordCount of [0, 3, 12]) {
  test(`a log of ${recordCount} records that starts again above 0 needs no checkpoint to remember that`, () =>
    assertKeepsStart(async (log, begun) => {
      while (log.logEndOffset < recordCount) await appendTo(log);
      await completed((done) => log.flush(done));
      await completed((done) => log.truncateFully(10, done));
      begun();
    }));
}

test('a log has its start offset on disk at every step of a truncation to it', () =>
  assertKeepsStart(async (log, begun) => {
    await completed((done) => log.truncateFully(10, done));
    begun();
    while (log.segmentCount < 3) await appendTo(log);
    await completed((done) => log.truncateTo(10, done));
  }));

test('an empty log at offset 0 has no files', async () => {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture());
  await completed((done) => log.truncateFully(0, done));
  await completed((done) => log.lifecycle.storeStartOffset(done));
  assert.deepEqual(Object.keys(disk.contents()), []);
});

test('a log whose directory could not be created has failed, so that no flush confirms its lost batch', async () => {
  const disk = new SimulatedDisk({ fault: ({ kind }) => (kind === 'makeDirectory' ? { code: 'EIO' } : null) });
  const log = await openTestLog(disk, logFixture());
  await assert.rejects(appendTo(log), { code: 'EIO' });
  for (const operation of ['submit', 'flush'] as const) {
    const confirmation = completed((done) => log[operation](done));
    await assert.rejects(confirmation, { code: 'EIO' }, operation);
  }
});
