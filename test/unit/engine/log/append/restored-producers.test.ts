import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { restoreEpochStep } from '#engine/base/restore.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const producer = { producerId: 5n, producerEpoch: 0, baseSequence: 0 };

for (const [epoch, verdict] of [
  [3 + restoreEpochStep, 'ok'],
  [4, 'duplicate'],
] as const) {
  test(`a first batch from leader epoch 3, resent in epoch ${epoch}, is "${verdict}" across a crash`, async () => {
    const disk = new SimulatedDisk();
    const log = await openTestLog(disk, logFixture());
    await appendTo(log, { ...producer, partitionLeaderEpoch: 3 });
    await appendTo(log, { partitionLeaderEpoch: epoch });
    assert.equal(log.producers.check(testBatch(producer), 0, 'client'), verdict);
    await completed((done) => log.flush(done));
    const recovered = await openTestLog(disk.crash(), logFixture());
    assert.equal(recovered.logEndOffset, 2);
    assert.equal(recovered.producers.check(testBatch(producer), 0, 'client'), verdict);
  });
}
