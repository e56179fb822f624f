import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pinnedLoadLimits } from '#engine/base/shard-limits.ts';
import { noConnection } from '#engine/broker/traffic-sample.ts';
import { PinnedLoad } from '#engine/coordinator/pinned-load.ts';
import { SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { noSlot } from '#engine/shard/handoff/handoff-messages.ts';
import { ManualClock } from '../../../support/worlds/log-fixture.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

const { afterMs, gapMs, reportedMs } = pinnedLoadLimits;

/** A node whose only home shard is shard 0. */
function setUp() {
  const { placement } = new SharedMetadataWriter();
  const [clock, logger] = [new ManualClock(), new MemoryLogger()];
  const load = new PinnedLoad({ placement, maxShards: 4, clock, logger });
  /** Waits, samples a shard with this share of work for coordinators, and returns the shard that is reported. */
  const sample = (waitMs: number, pinnedPercent = 100, shard = 0) => {
    clock.advance(waitMs);
    const ofCoordinators = { connection: noConnection, slot: noSlot, cost: pinnedPercent };
    load.sampled(shard, new Map([[shard, [ofCoordinators, { connection: 1, slot: 0, cost: 100 - pinnedPercent }]]]));
    return placement.saturatedShard;
  };
  return { load, placement, clock, logger, sample };
}

test('a saturated home shard is reported once a quarter of its work has been pinned to it for ten seconds', () => {
  const reportedWith = (pinnedPercent: number, shard = 0) => {
    const { sample } = setUp();
    return [0, afterMs - 1, 1].map((waitMs) => sample(waitMs, pinnedPercent, shard));
  };
  assert.deepEqual(reportedWith(25), [undefined, undefined, 0]);
  assert.deepEqual(reportedWith(24), [undefined, undefined, undefined]);
  assert.deepEqual(reportedWith(100, 1), [undefined, undefined, undefined]);
});

test('a sample with little pinned work, or a long time without saturation, starts the wait again', () => {
  const interrupted = setUp().sample;
  assert.deepEqual([interrupted(0), interrupted(1, 0), interrupted(afterMs)], [undefined, undefined, undefined]);
  const { sample } = setUp();
  assert.deepEqual([sample(0), sample(gapMs + 1), sample(gapMs)], [undefined, undefined, 0]);
});

test('a report is logged once, and is withdrawn an hour after the last sample that confirms it', () => {
  const { load, placement, clock, logger, sample } = setUp();
  for (let count = 0; count < 3; count++) sample(afterMs);
  const reportedAfter = (waitMs: number) => {
    clock.advance(waitMs);
    load.expire();
    return placement.saturatedShard;
  };
  assert.deepEqual([logger.lines.length, reportedAfter(reportedMs - 1), reportedAfter(1)], [1, 0, undefined]);
});
