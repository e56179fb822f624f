/** The check of a replica's stray logs once it has caught up. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { DiskError } from '#engine/base/disk.ts';
import { closedError } from '#engine/log/common/log-error.ts';
import { UncleanRecovery } from '#engine/replica/recovery/unclean-recovery.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

function failingWith(error: Error) {
  const seen = { checkCount: 0, fatal: [] as unknown[], logger: new MemoryLogger() };
  const fatal = (cause: unknown) => void seen.fatal.push(cause);
  const recovery = new UncleanRecovery({ clock: new SteppedClock(), fatal } as never);
  const settleStrays = (): Promise<void> => {
    seen.checkCount += 1;
    return Promise.reject(error);
  };
  const log = { evidence: { strays: [{}] }, repair: { settleStrays } };
  const partition = { log, host: { logger: seen.logger }, isOnline: true, name: 'orders-0' };
  return { seen, caughtUp: () => recovery.caughtUp(partition as never) };
}

test('a closed log or a disk error only postpones the check of stray logs, but a bug stops the shard', async () => {
  const outcomeOf = async (error: Error) => {
    const { seen, caughtUp } = failingWith(error);
    caughtUp();
    await nextTurn();
    return { fatal: seen.fatal, levels: seen.logger.lines.map(({ level }) => level) };
  };
  for (const error of [closedError('orders-0'), new DiskError('EIO', 'read', 'orders-0')])
    assert.deepEqual(await outcomeOf(error), { fatal: [], levels: ['warn'] });
  const bug = new TypeError('a bug');
  assert.deepEqual(await outcomeOf(bug), { fatal: [bug], levels: [] });
});

test('the stray logs of a replica have one check at a time', async () => {
  const { seen, caughtUp } = failingWith(closedError('orders-0'));
  caughtUp();
  caughtUp();
  assert.equal(seen.checkCount, 1);
  await nextTurn();
  caughtUp();
  assert.equal(seen.checkCount, 2);
});
