import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import { manifestIn } from '../../../../support/samples/manifests.ts';
import type { Fault } from '../../../../support/worlds/simulated-disk.ts';
import { batchBytes, type Files, openStored, pathOf, storedLog } from '../stored-log.ts';

const crashed = { cleanShutdown: false, recoveryPoint: 1, highWatermark: 0, replicaCount: 3, isAfterSystemCrash: true };

type Opened = Awaited<ReturnType<typeof openStored>>;

/** A log of ten batches with a hole at offset 5, and the batches from there on as the leader has them. */
async function logWithHole() {
  const files = await storedLog();
  const rest = Buffer.concat([files[pathOf(4)].subarray(batchBytes), files[pathOf(8)]]);
  files[pathOf(4)].fill(0, batchBytes, 2 * batchBytes);
  return { files, rest };
}

function copy(log: PartitionLog, batches: Uint8Array): Promise<void> {
  for (let at = 0; at < batches.length; at += batchBytes) log.stage(batches, at, batchBytes);
  return completed((done) => log.submit(done));
}

function stateOf({ disk, logger }: Opened) {
  const paths = Object.keys(disk.contents());
  return {
    hasStray: paths.some((path) => path.includes('-stray/')),
    isListed: manifestIn(disk.contents())!.strays.length > 0,
    claimCount: logger.lines.filter(({ message }) => message.includes('only copy')).length,
  };
}

const deleted = { hasStray: false, isListed: false, claimCount: 0 };
const reported = { hasStray: true, isListed: false, claimCount: 1 };
const reopened = ({ disk }: Opened) => openStored({ ...disk.contents() } as Files, crashed);

test('the stray log of a power failure claims nothing, and is deleted once its batches are back', async () => {
  const { files, rest } = await logWithHole();
  const first = await openStored(files, crashed);
  assert.deepEqual(stateOf(first), { hasStray: true, isListed: true, claimCount: 0 });
  const second = await reopened(first);
  await copy(second.log, rest);
  await second.log.repair.settleStrays(() => false);
  assert.deepEqual(stateOf(second), deleted);
});

test('it is reported if the log lacks a batch, unless that was uncommitted at the last crash', async () => {
  const outcome = async (isUncommitted: boolean, restarts: boolean) => {
    const { files, rest } = await logWithHole();
    const first = await openStored(files, crashed);
    const opened = restarts ? await reopened(first) : first;
    await copy(opened.log, rest.subarray(0, -batchBytes));
    await opened.log.repair.settleStrays(() => isUncommitted);
    return stateOf(opened);
  };
  assert.deepEqual(
    [await outcome(false, false), await outcome(true, true), await outcome(true, false)],
    [reported, reported, deleted],
  );
});

test('it is reported if the log has other records at the same offsets and epochs', async () => {
  const { files, rest } = await logWithHole();
  const opened = await openStored(files, crashed);
  rest[2 * batchBytes + batchLayout.crc] ^= 1;
  await copy(opened.log, rest);
  await opened.log.repair.settleStrays(() => true);
  assert.deepEqual(stateOf(opened), reported);
});

test('a hole that no power failure explains is reported at once', async () => {
  for (const change of [{ isAfterSystemCrash: false }, { recoveryPoint: 7 }, { replicaCount: 1 }])
    assert.deepEqual(stateOf(await openStored((await logWithHole()).files, { ...crashed, ...change })), reported);
});

test('it is deleted if the leader has compacted its batches meanwhile', async () => {
  const { files, rest } = await logWithHole();
  const opened = await openStored(files, { ...crashed, config: { cleanupCompact: true } });
  await copy(opened.log, rest.subarray(-batchBytes));
  await opened.log.repair.settleStrays(() => false);
  assert.deepEqual(stateOf(opened), deleted);
});

/** The log has all batches again, and `onRead` runs before each read of the stray log. */
async function caughtUpLog(onRead: (log: PartitionLog) => Fault | null): Promise<Opened> {
  const { files, rest } = await logWithHole();
  let log: PartitionLog | undefined;
  const opened = await openStored(files, crashed, {
    fault: ({ kind, path }) => (log !== undefined && kind === 'size' && path.includes('-stray/') ? onRead(log) : null),
  });
  await copy(opened.log, rest);
  log = opened.log;
  return opened;
}

test('it is kept and reported if it cannot be read', async () => {
  const opened = await caughtUpLog(() => ({ code: 'EIO' }));
  await opened.log.repair.settleStrays(() => true);
  assert.deepEqual(stateOf(opened), reported);
});

test('it stays listed without a claim if its comparison fails because of a bug, or after the log was closed', async () => {
  const undecided = { hasStray: true, isListed: true, claimCount: 0 };
  const faulty = await caughtUpLog(() => assert.fail('a bug'));
  await assert.rejects(
    faulty.log.repair.settleStrays(() => true),
    /a bug/,
  );
  assert.deepEqual(stateOf(faulty), undecided);
  const closed = await caughtUpLog((log) => {
    log.close(() => {});
    return { code: 'EIO' };
  });
  await assert.rejects(
    closed.log.repair.settleStrays(() => true),
    { code: 'EIO' },
  );
  assert.deepEqual(stateOf(closed), undecided);
});
