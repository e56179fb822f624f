import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { completed } from '#engine/base/promised.ts';
import { recordKey } from '#engine/protocol/record-keys.ts';
import { CommitCheckpoint, readCommitCheckpoint } from '#engine/quorum/commit-checkpoint.ts';
import { FlushCheckpoint, readFlushCheckpoint } from '#engine/quorum/flush-checkpoint.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

test('the flush checkpoint is durable once it is open, and is never raised by a truncation', async () => {
  const disk = new SimulatedDisk();
  const open = (offset: number) =>
    FlushCheckpoint.open(disk, new SteppedClock(), new MemoryLogger(), { offset, epoch: 1 });
  const durable = async () => (await readFlushCheckpoint(disk.copy().crash({ survives: () => false })))?.offset;
  await open(5);
  assert.equal(await durable(), 5);
  const checkpoint = await open(7);
  assert.equal(await durable(), 7);
  await completed((done) => checkpoint.lowerTo({ offset: 9, epoch: 1 }, done));
  assert.equal(await durable(), 7);
  await completed((done) => checkpoint.lowerTo({ offset: 6, epoch: 1 }, done));
  assert.equal(await durable(), 6);
});

test('the commit checkpoint follows committed, lasting records until it is closed', async () => {
  const [disk, clock, logger, directory] = [new SimulatedDisk(), new SteppedClock(), new MemoryLogger(), 'log'];
  await completed((done) => disk.makeDirectory(directory, done));
  const checkpoint = new CommitCheckpoint({
    disk,
    directory,
    clock,
    logger,
    storedOffset: 0,
    isSoleVoter: () => false,
  });
  const storedAfter = async (apiKey: number, offset: number, highWatermark = offset + 1): Promise<number> => {
    checkpoint.replay({ apiKey, version: 0, message: {} }, offset);
    checkpoint.committed(highWatermark);
    clock.advance(1000);
    await turn();
    return (await readCommitCheckpoint(disk, directory)).offset;
  };
  assert.equal(await storedAfter(recordKey.topic, 4), 5);
  assert.equal(await storedAfter(recordKey.noOp, 5), 5);
  assert.equal(await storedAfter(recordKey.topic, 6, 6), 5);
  checkpoint.resigned();
  assert.equal(await storedAfter(recordKey.noOp, 6), 5);
  checkpoint.close();
  assert.equal(await storedAfter(recordKey.topic, 7), 5);
});
