/** The first step of a fork check, in which a replica reads the header of its own last batch. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError } from '#engine/base/disk.ts';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { batchIdentity } from '#engine/protocol/records/batch-view.ts';
import { ForkCheck } from '#engine/replica/comparing/fork-check.ts';
import type { ComparedLog } from '#engine/replica/comparing/lookup-queue.ts';
import type { PeerLogs } from '#engine/replica/comparing/peer-logs.ts';
import { oldBatch } from '../../../../support/samples/old-batches.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';

/** Compares a log with this one batch with a peer that has the same one. `searches` means that this did not suffice. */
async function compare(batch: Uint8Array, error: Error | null = null, isCurrent = true) {
  const seen = { readBytes: 0, searches: false, startsRepair: false };
  const reader = {
    locate: (...request: unknown[]) =>
      (request.at(-1) as (error: null, found: object) => void)(null, { status: 'found', lengthBytes: batch.length }),
    readPart: (_found: unknown, _skipBytes: number, target: Uint8Array, done: (error: Error | null) => void) => {
      seen.readBytes += target.length;
      target.set(batch.subarray(0, target.length));
      done(error);
    },
  };
  const log = { localLogStartOffset: 0, logEndOffset: 1, epochs: { forOffset: () => 0 }, reader };
  const partition = { log, hasLeft: () => false, readFailed: () => (seen.startsRepair = true) };
  const peers = {
    identityAt: async () => batchIdentity(batch, 0),
    rangeOf: async () => {
      seen.searches = true;
      return errorCode.NOT_LEADER_OR_FOLLOWER;
    },
  };
  const local = { partition, leaderEpoch: 0, isCurrent } as unknown as ComparedLog;
  await new ForkCheck(peers as unknown as PeerLogs, 2, local).run('leader');
  return seen;
}

const batch = testBatch({ partitionLeaderEpoch: 0, valueBytes: 1000 });

function withSize(sizeBytes: number): Uint8Array {
  const changed = Buffer.from(batch);
  changed.writeInt32BE(sizeBytes - 12, 8);
  return changed;
}

test('a replica reads only the header of its last batch, which may be all that compaction has left of it', async () => {
  for (const last of [batch, withSize(batchHeaderBytes)])
    assert.deepEqual(await compare(last), { readBytes: batchHeaderBytes, searches: false, startsRepair: false });
});

test('a last batch in an old format or with a corrupt size confirms nothing', async () => {
  const old = oldBatch(1, { offset: 0, timestampMs: 1, key: null, value: 'x'.repeat(100) });
  for (const last of [old, withSize(batchHeaderBytes - 1), withSize(batch.length + 1)])
    assert.equal((await compare(last)).searches, true);
});

test('a last batch that cannot be read confirms nothing, and starts a repair unless the role has ended', async () => {
  for (const isCurrent of [true, false]) {
    const { searches, startsRepair } = await compare(batch, new DiskError('EIO', 'read', 'a.log'), isCurrent);
    assert.deepEqual([searches, startsRepair], [true, isCurrent]);
  }
});
