import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';

/** The files that a power failure leaves of an empty log, right after it has stored these epochs. */
async function filesWith(unclean: number, unverified: number) {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture());
  await completed((done) => log.evidence.setUncleanEpochs({ unclean, unverified }, done));
  return disk.crashImage({ survives: () => false }).files;
}

async function epochsIn(options: SimulatedDiskOptions): Promise<number[]> {
  const { uncleanEpochs } = (await openTestLog(new SimulatedDisk(options), logFixture(), { cleanShutdown: false }))
    .evidence;
  return [uncleanEpochs.unclean, uncleanEpochs.unverified];
}

test('the unclean epochs of a log survive a power failure, even if it has no records', async () => {
  for (const [unclean, unverified] of [
    [3, 5],
    [0, -1],
    [-1, 0],
  ])
    assert.deepEqual(await epochsIn({ files: await filesWith(unclean, unverified) }), [unclean, unverified]);
});
