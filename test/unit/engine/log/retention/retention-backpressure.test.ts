import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { logLimits } from '#engine/base/limits.ts';
import { logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

test('retention by size keeps up with a producer that fills segments as fast as it can', async () => {
  const operations: (() => void)[] = [];
  let isBusy = false;
  // Records are written at once, as on a fast disk. All other operations are queued, two at a time.
  const disk = new SimulatedDisk({
    defer: ({ kind, path }, run) => {
      if (isBusy && !(kind === 'write' && path.endsWith('.log'))) operations.push(run);
      else run();
    },
  });
  const config = { segmentBytes: 400, retentionMs: -1, retentionBytes: 4000 };
  const log = await openTestLog(disk, logFixture(), { config });
  isBusy = true;
  let maxSegments = 0;
  let deleted = 0;
  const retain = (): void =>
    log.retention.apply(1_000_000, (error, count) => {
      assert.equal(error, null);
      deleted += count;
      operations.push(retain);
    });
  retain();
  let hasResponse = true;
  const wanted = 2000;
  for (let turns = 0; log.nextOffset < wanted; turns++) {
    assert.ok(turns < 100 * wanted, 'the producer gets no response');
    if (hasResponse) {
      hasResponse = false;
      const batch = testBatch({ baseOffset: log.nextOffset, partitionLeaderEpoch: 0, valueBytes: 300 });
      log.stage(batch, 0, batch.length);
      log.submit((error) => {
        assert.equal(error, null);
        log.setHighWatermark(log.logEndOffset);
        maxSegments = Math.max(maxSegments, log.segmentCount);
        hasResponse = true;
      });
    }
    for (const run of operations.splice(0, 2)) run();
  }
  const max = 10 + 2 * logLimits.segmentsPerRetention + logLimits.segmentsPerFlush;
  assert.ok(maxSegments <= max, `${maxSegments} segments, ${deleted} deleted`);
  assert.ok(deleted >= wanted - max, `${deleted} segments were deleted`);
});

test("retention waits for one large segment's flush, and then deletes segments without flushing them", async () => {
  const waiting: (() => void)[] = [];
  const flushed: string[] = [];
  let isSlow = false;
  const disk = new SimulatedDisk({
    defer: ({ kind, path }, run) => {
      if (!isSlow || kind !== 'sync' || !path.endsWith('.log')) return run();
      flushed.push(path.slice(-'0.log'.length));
      waiting.push(run);
    },
  });
  const segmentBytes = logLimits.bytesPerBackgroundFlush / 2;
  const config = { segmentBytes, retentionMs: -1, retentionBytes: 2 * segmentBytes };
  const log = await openTestLog(disk, logFixture(), { config });
  isSlow = true;
  for (let baseOffset = 0; baseOffset < 6; baseOffset++) {
    const batch = testBatch({ baseOffset, partitionLeaderEpoch: 0, valueBytes: segmentBytes });
    log.stage(batch, 0, batch.length);
    assert.equal(await new Promise((done) => log.submit(done)), null);
  }
  log.setHighWatermark(log.logEndOffset);
  const deleted = new Promise((done) => log.retention.apply(1_000_000, (error, count) => done(error ?? count)));
  while (waiting.length > 0) {
    waiting.shift()!();
    await setImmediate();
  }
  assert.equal(await deleted, 4);
  // The flush of segment 0 was in flight, and the next one ran before retention.
  assert.deepEqual(flushed, ['0.log', '1.log', '4.log']);
  assert.equal(log.recoveryPoint, 5);
});
