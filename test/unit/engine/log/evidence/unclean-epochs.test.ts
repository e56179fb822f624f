import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';

const path = 'topic-0/unclean-epoch-checkpoint';
const anyEpoch = 2 ** 31 - 1;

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

test('a log without unclean epochs needs no file', async () => {
  const files = await filesWith(-1, -1);
  assert.deepEqual([Object.keys(files), await epochsIn({ files })], [[], [-1, -1]]);
});

test('if the file of unclean epochs cannot be read or parsed, any epoch may have been unclean', async () => {
  const files = await filesWith(3, 5);
  const fault: SimulatedDiskOptions['fault'] = (operation) => (operation.path === path ? { code: 'EIO' } : null);
  assert.deepEqual(await epochsIn({ files, fault }), [anyEpoch, anyEpoch]);
  for (const text of ['', '\0\0\0\0\0\0', '0\nx\n-2\n'])
    assert.deepEqual(await epochsIn({ files: { ...files, [path]: Buffer.from(text) } }), [anyEpoch, anyEpoch]);
});
