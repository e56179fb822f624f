/** Every append's callback is called, whatever happens to the log meanwhile. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promised } from '#engine/base/promised.ts';
import type { Finished } from '#engine/log/common/log-error.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { holdingDisk } from '../../../../support/worlds/holding-disk.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import type { DiskOperation } from '../../../../support/worlds/simulated-disk.ts';

function stage(log: PartitionLog): void {
  const batch = testBatch({ baseOffset: log.nextOffset, partitionLeaderEpoch: 0 });
  log.stage(batch, 0, batch.length);
}

test('write callbacks still run if the log is retired during a write with flush.messages set', async () => {
  const { disk, held } = holdingDisk(['write']);
  const log = await openTestLog(disk, logFixture(), { config: { flushMessages: 1 } });
  const first = appendTo(log);
  held.shift()!();
  await first;
  const responses: Parameters<Finished>[0][] = [];
  stage(log);
  log.submit((error) => responses.push(error));
  const retired = promised<string | null>((done) => log.lifecycle.retire('0'.repeat(32), done));
  held.shift()!();
  assert.equal(await retired, `topic-0.${'0'.repeat(32)}-delete`);
  assert.deepEqual(
    responses.map((error) => error?.message),
    ['the log topic-0 is closed'],
  );
  assert.ok(disk.isOnline());
});

for (const failing of ['write', 'sync'] as const) {
  test(`a failed ${failing} fails all queued appends, including those submitted after the failure`, async () => {
    let isFailing = false;
    const fault = ({ kind }: DiskOperation) => (isFailing && kind === failing ? ({ code: 'EIO' } as const) : null);
    const { disk, held } = holdingDisk(['write', 'truncate', 'sync'], { fault });
    const log = await openTestLog(disk, logFixture());
    const earlier = appendTo(log);
    held.shift()!();
    await earlier;
    if (failing === 'sync') log.flush(() => {});
    const responses: string[] = [];
    const submit = (name: string) => log.submit((error) => responses.push(`${name}: ${error?.name}`));
    stage(log);
    submit('in flight');
    stage(log);
    submit('gathered');
    stage(log);
    isFailing = true;
    while (log.failure === null) held.shift()!();
    submit('staged');
    while (held.length > 0) held.shift()!();
    assert.deepEqual(responses.sort(), ['gathered: DiskError', 'in flight: DiskError', 'staged: DiskError']);
  });
}

test('a batch that is retried during a flush for flush.messages completes with that flush', async () => {
  for (const code of [null, 'EIO'] as const) {
    const fault = ({ kind }: DiskOperation) => (kind === 'sync' && code !== null ? { code } : null);
    const { disk, held } = holdingDisk(['sync'], { fault });
    const log = await openTestLog(disk, logFixture(), { config: { flushMessages: 1 } });
    const responses: (string | undefined)[] = [];
    stage(log);
    log.submit((error) => responses.push(error?.name));
    assert.equal(log.logEndOffset, 1);
    // The batch is already in the log, so nothing is staged.
    log.submit((error) => responses.push(error?.name));
    assert.deepEqual(responses, []);
    while (held.length > 0) held.shift()!();
    const outcome = code === null ? undefined : 'DiskError';
    assert.deepEqual(responses, [outcome, outcome]);
  }
});
