import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { appendTo, logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

test('a log that starts at offset 0 waits for no checkpoint, even without segments or with a tier', async () => {
  for (const isTiered of [false, true]) {
    const log = await openTestLog(new SimulatedDisk(), logFixture(), { config: { isTiered } });
    assert.equal(log.retention.needsStartCheckpoint, false);
    await appendTo(log);
    assert.equal(log.retention.needsStartCheckpoint, false);
  }
});

test('a start offset needs a checkpoint if it lies inside a segment, or if the tier may have earlier records', async () => {
  for (const isTiered of [false, true]) {
    const log = await openTestLog(new SimulatedDisk(), logFixture(), { config: { isTiered } });
    await appendTo(log, { count: 3 });
    log.setHighWatermark(3);
    log.retention.deleteRecordsBefore(1);
    assert.equal(log.retention.needsStartCheckpoint, true);
    await completed((done) => log.truncateFully(5, done));
    assert.equal(log.retention.needsStartCheckpoint, isTiered);
  }
});
