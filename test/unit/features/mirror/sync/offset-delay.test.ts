import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OffsetDelay } from '#features/mirror/sync/offset-delay.ts';
import type { SyncContext } from '#features/mirror/sync/sync-context.ts';
import { type CopiedMoment, SyncRunner } from '#features/mirror/sync/sync-runner.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { MemoryMirrorStore } from '../../../../support/worlds/memory-mirror-store.ts';

test('offsets that have waited for minutes are a failure that names the partition', () => {
  const delay = new OffsetDelay();
  const at = (minutes: number, passedAtMs?: number) => delay.heldBack(['out-0'], passedAtMs, minutes * 60_000);
  assert.deepEqual([at(10), at(14)], [null, null]);
  assert.match(String(at(16)), /more than 5 minutes for records of out-0/);
  assert.equal(at(17, 15 * 60_000), null);
  delay.clear();
  assert.equal(at(60), null);
});

test('the reported time stays while offsets are held back, also under a new coordinator', async () => {
  const options = { name: 'standby', store: new MemoryMirrorStore(), logger: new MemoryLogger() };
  const context = { options, readStore: async () => undefined } as unknown as SyncContext;
  const reported = async (...moments: CopiedMoment[]) => {
    const runner = new SyncRunner(context, 'groups', async () => moments.shift());
    while (moments.length > 0) await runner.run('periodic');
    return runner.report.succeededAtMs;
  };
  assert.equal(await reported(1000, 'unchanged'), 1000);
  assert.equal(await reported('unchanged'), 1000);
  assert.ok((await reported('unchanged', undefined))! > 1000);
});
