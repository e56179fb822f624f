import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { appendTo, logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

test('a power failure right after the old copy was deleted leaves the new one', async () => {
  const [disk, fixture] = [new SimulatedDisk(), logFixture()];
  const config = { cleanupCompact: true };
  const log = await openTestLog(disk, fixture, { config });
  const hasOldCopy = () => Object.keys(disk.contents()).some((path) => path.includes('-stray/'));
  await appendTo(log, { count: 3 });
  await completed((done) => log.copies.setAside(done));
  await appendTo(log, { count: 3 });
  assert.ok(hasOldCopy());

  await log.repair.settleStrays(() => false);
  assert.ok(!hasOldCopy());
  const left = await openTestLog(disk.crash({ survives: () => false }), fixture, { config, cleanShutdown: false });
  assert.equal(left.logEndOffset, 3);
});
