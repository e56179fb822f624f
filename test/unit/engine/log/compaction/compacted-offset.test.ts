/** A replica that ends below the compacted offset may lack the records that have replaced those of its own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { cleanTestLog, jobsOver } from '../../../../support/worlds/cleaning-jobs.ts';
import { logFixture, openTestLog, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

type Entry = 'plain' | 'transactional' | 'commit' | 'abort';

/** Each entry gets its own segment, and all but the last one are cleaned. Every record has the same key. */
async function compactedOffsetOf(...entries: Entry[]): Promise<number> {
  const disk = new SimulatedDisk();
  const fixture = logFixture();
  const { nowMs } = fixture.clock;
  const config = { cleanupCompact: true, cleanupDelete: false, segmentBytes: 100 };
  const log = await openTestLog(disk, fixture, { config });
  const producer = { producerId: 7n, producerEpoch: 0 };
  for (const entry of entries) {
    const place = { baseOffset: log.nextOffset, partitionLeaderEpoch: 0 };
    const inTransaction = entry === 'transactional' && { ...producer, baseSequence: 0, isTransactional: true };
    const bytes =
      entry === 'commit' || entry === 'abort'
        ? testMarker(entry, 0, { ...place, ...producer })
        : new BatchBuilder({ ...place, ...inTransaction }).append(nowMs, Buffer.of(1), Buffer.of(2)).build(checksum);
    log.stage(bytes, 0, bytes.length);
    await completed((done) => log.submit(done));
  }
  assert.equal((await cleanTestLog(log, jobsOver(disk), nowMs)).status, 'cleaned');
  return log.cleaner.compactedOffset;
}

test('a log is compacted only up to the end of the cleaned section, if no transaction crosses that end', async () => {
  assert.equal(await compactedOffsetOf('plain', 'plain', 'plain'), 2);
  for (const marker of ['commit', 'abort'] as const)
    assert.equal(await compactedOffsetOf('plain', 'plain', 'transactional', marker, 'plain'), 4, marker);
});

test('a log is compacted up to its high watermark if a later marker has decided which records stay', async () => {
  for (const marker of ['commit', 'abort'] as const)
    assert.equal(await compactedOffsetOf('plain', 'plain', 'transactional', marker), 4, marker);
});
