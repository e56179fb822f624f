/** Power failures during and after the truncation of a fully flushed log must leave no offset gap. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { batchBaseOffset, batchSizeBytes } from '#engine/protocol/records/batch-view.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import { appendTo, logFixture, openTestLog, readFrom } from '../support/worlds/log-fixture.ts';
import { crashStates, RecordingDisk } from '../support/worlds/recording-disk.ts';
import { SimulatedDisk } from '../support/worlds/simulated-disk.ts';

const config = { segmentBytes: 900, indexIntervalBytes: 200 };

/** Assumes that each batch has one record. */
async function assertHasNoHole(log: PartitionLog, description: string): Promise<void> {
  for (let offset = 0; offset < log.logEndOffset; ) {
    const read = await readFrom(log, offset);
    assert.ok(read !== 'out-of-range' && read.nextOffset > offset, `${description}: nothing at ${offset}`);
    let next = offset;
    for (let at = 0; at < read.bytes.length; at += batchSizeBytes(read.bytes, at)) {
      assert.equal(batchBaseOffset(read.bytes, at), next, `${description}: a hole`);
      next += 1;
    }
    offset = read.nextOffset;
  }
}

/** Truncates a fully flushed log to a third of its length. */
async function truncatedLog() {
  const disk = new RecordingDisk<'truncating' | 'appending'>(new SimulatedDisk());
  const log = await openTestLog(disk, logFixture(), { config });
  while (log.segmentCount < 7) await appendTo(log, { valueBytes: 100 });
  await completed((done) => log.flush(done));
  const { recoveryPoint, logEndOffset } = log;
  const truncationOffset = Math.floor(logEndOffset / 3);
  disk.mark('truncating');
  await completed((done) => log.truncateTo(truncationOffset, done));
  return { disk, log, truncationOffset, recoveryPoint };
}

type TruncatedLog = Awaited<ReturnType<typeof truncatedLog>>;

/** Checks recovery from a power failure at every step after `since`. */
async function assertRecovers(
  { disk, truncationOffset }: TruncatedLog,
  since: 'truncating' | 'appending',
  recoveryPoint: number,
): Promise<void> {
  let states = 0;
  const choices = { maxDropped: 3, dropsPerStep: 60, random: new SeededRandom(1) };
  for (const { image, marks, description } of crashStates({ files: {}, directories: [] }, disk.recorded, choices)) {
    if (!marks.includes(since)) continue;
    states++;
    const after = new SimulatedDisk(image);
    const again = await openTestLog(after, logFixture(), { cleanShutdown: false, recoveryPoint, config });
    assert.ok(again.logEndOffset >= truncationOffset, `${description}: ends at ${again.logEndOffset}`);
    await assertHasNoHole(again, description);
  }
  assert.ok(states > 30, `${states} states`);
}

test('a crash during truncation leaves the log intact at least up to the truncation offset', async () => {
  const life = await truncatedLog();
  await assertRecovers(life, 'truncating', life.recoveryPoint);
});

test('truncation lowers the recovery point, so that later appends are verified', async () => {
  const life = await truncatedLog();
  const { disk, log } = life;
  const { recoveryPoint } = log;
  disk.mark('appending');
  for (let i = 0; i < 24; i++) await appendTo(log, { valueBytes: 100, partitionLeaderEpoch: 1 });
  await assertRecovers(life, 'appending', recoveryPoint);
});
