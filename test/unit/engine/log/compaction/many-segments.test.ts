import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { cleanTestLog, jobsOver } from '../../../../support/worlds/cleaning-jobs.ts';
import { logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const segmentCount = 100;

/** Returns the result of `work`, and how many offsets it has passed to `filter` and `includes`. */
async function countingScans<T>(work: () => Promise<T>): Promise<[T, number]> {
  const { filter, includes } = Array.prototype;
  let count = 0;
  const counting = (method: typeof filter | typeof includes) =>
    function (this: unknown[], ...args: unknown[]) {
      if (typeof this[0] === 'number') count += this.length;
      return Reflect.apply(method, this, args);
    };
  Object.assign(Array.prototype, { filter: counting(filter), includes: counting(includes) });
  const result = await work().finally(() => Object.assign(Array.prototype, { filter, includes }));
  return [result, count];
}

test('opening and compacting a log do not scan all producer snapshots for each segment', async () => {
  const [disk, fixture] = [new SimulatedDisk(), logFixture(compression)];
  const config = { cleanupCompact: true, cleanupDelete: false };
  const written = await openTestLog(disk, fixture, { config: { ...config, segmentBytes: 100 } });
  for (let baseOffset = 0; baseOffset < segmentCount; baseOffset++) {
    const builder = new BatchBuilder({ baseOffset, partitionLeaderEpoch: 0 });
    const bytes = builder.append(fixture.clock.nowMs, Buffer.from('key'), Buffer.from('value')).build(checksum);
    written.stage(bytes, 0, bytes.length);
    await completed((done) => written.submit(done));
  }
  await completed((done) => written.close(done));
  const snapshotCount = () => Object.keys(disk.contents()).filter((name) => name.endsWith('.snapshot')).length;
  assert.equal(snapshotCount(), segmentCount);

  const offsets = { recoveryPoint: segmentCount, highWatermark: segmentCount };
  const [log, whenOpened] = await countingScans(() => openTestLog(disk, fixture, { config, ...offsets }));
  const [, whenCleaned] = await countingScans(() => cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs));
  assert.deepEqual([log.segmentCount, snapshotCount()], [2, 2]);
  assert.ok(Math.max(whenOpened, whenCleaned) < 10 * segmentCount, `${whenOpened} and ${whenCleaned} offsets`);
});
