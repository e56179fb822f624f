import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { appendTo, logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { crashStates, RecordingDisk } from '../../../../support/worlds/recording-disk.ts';
import { type DiskOperation, type Fault, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

test('a power failure while retention deletes every segment does not lose the log end offset', async () => {
  const config = { segmentBytes: 400, retentionMs: 1000 };
  const start = { files: {}, directories: [] };
  const disk = new RecordingDisk<true>(new SimulatedDisk(start));
  const log = await openTestLog(disk, logFixture(), { config });
  for (let i = 0; i < 8; i++) await appendTo(log, { valueBytes: 100 });
  await completed((done) => log.flush(done));
  log.setHighWatermark(8);
  disk.mark(true);
  await promised<number>((done) => log.retention.apply(9_000_000, done));
  assert.equal(log.logStartOffset, 8);
  const choices = { random: new SeededRandom(1), maxDropped: 3, dropsPerStep: 50, allSubsetsUpTo: 10 };
  let states = 0;
  for (const state of crashStates(start, disk.recorded, choices)) {
    if (state.marks.length === 0) continue;
    states++;
    const again = await openTestLog(new SimulatedDisk(state.image), logFixture(), { config, cleanShutdown: false });
    assert.equal(again.logEndOffset, 8, state.description);
  }
  assert.ok(states > 50, `${states} states`);
});

test('producer state survives a kill after retention has deleted every segment', async () => {
  const config = { segmentBytes: 400, retentionMs: 1000 };
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture(), { config });
  for (let i = 0; i < 8; i++) await appendTo(log, { producerId: 7n, producerEpoch: 0, baseSequence: i });
  log.setHighWatermark(8);
  await promised<number>((done) => log.retention.apply(9_000_000, done));
  assert.equal(log.logStartOffset, 8);
  const again = await openTestLog(disk.copy(), logFixture(), { config, cleanShutdown: false });
  assert.equal(again.producers.entryOf(7)?.lastSequence, 7);
});

test('the log end offset is preserved, even if the file that records it could not be written at first', async () => {
  const config = { segmentBytes: 400, retentionMs: 1000 };
  for (const failing of ['replaceFile', 'write'] as const) {
    let isFailing = false;
    const fault = ({ kind }: DiskOperation): Fault | null =>
      isFailing && kind === failing ? { code: 'EMFILE' } : null;
    const disk = new SimulatedDisk({ fault });
    const log = await openTestLog(disk, logFixture(), { config });
    for (let i = 0; i < 8; i++) await appendTo(log, { producerId: 7n, producerEpoch: 0, baseSequence: i });
    log.setHighWatermark(8);
    const retain = () => promised<number>((done) => log.retention.apply(9_000_000, done));
    isFailing = true;
    await assert.rejects(retain(), { code: 'EMFILE' });
    isFailing = false;
    assert.ok((await retain()) > 0);
    assert.equal(log.logStartOffset, 8);
    const again = await openTestLog(disk.copy(), logFixture(), { config, cleanShutdown: false });
    assert.equal(again.logEndOffset, 8, `after a failed ${failing}`);
    assert.equal(again.producers.entryOf(7)?.lastSequence, 7);
  }
});
