import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/config.ts';
import { ProducerState } from '#engine/log/producer-state.ts';
import { ProducerTable } from '#engine/log/producer-table.ts';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';

test('a duplicate is acknowledged only after the flush that flush.messages requires for its original', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  await appendTo(log, { count: 2 });
  log.setConfig({ ...defaultLogConfig, flushMessages: 2 });
  await completed((done) => log.submit(done));
  assert.equal(log.flushedOffset, 2);
});

test("recalled batches count as duplicates only if they end with the producer's last batch", () => {
  const batchAt = (offset: number, producerEpoch = 0) =>
    testBatch({ producerId: 7n, producerEpoch, baseSequence: offset, baseOffset: offset });
  const verdictAfterRecalling = (offsets: number[], epoch = 0) => {
    const producers = new ProducerState(10);
    producers.apply(batchAt(2), 0);
    const recalled = new ProducerTable();
    for (const batch of offsets.map((offset) => batchAt(offset, epoch)))
      recalled.applyBatch(recalled.rowFor(batch, batchLayout.producerId), batch, 0);
    producers.entries().recall(recalled);
    return producers.check(batchAt(0), 0, 'client', 0);
  };
  assert.equal(verdictAfterRecalling([0, 1, 2]), 'duplicate');
  assert.notEqual(verdictAfterRecalling([0, 1]), 'duplicate');
  assert.notEqual(verdictAfterRecalling([0, 1, 2], 1), 'duplicate');
});
