import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantError } from '#engine/base/assert.ts';
import { TierHealth } from '#engine/remote/health.ts';
import { Slab } from '#engine/remote/read/slab.ts';
import { type RemoteSegment, segmentState, withState } from '#engine/remote/segment-metadata.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const { copyStarted, copyFinished, deleteStarted, deleteFinished } = segmentState;

test('a broker moves the state of a tiered segment only forward', () => {
  const step = (from: RemoteSegment['state'], to: RemoteSegment['state']) =>
    withState({ state: from } as RemoteSegment, to, 1, 0).state;
  assert.equal(step(copyStarted, copyFinished), copyFinished);
  assert.equal(step(copyStarted, deleteStarted), deleteStarted);
  assert.equal(step(copyFinished, deleteStarted), deleteStarted);
  assert.equal(step(deleteStarted, deleteFinished), deleteFinished);
  for (const [from, to] of [
    [copyFinished, copyStarted],
    [deleteStarted, copyFinished],
    [deleteFinished, deleteStarted],
    [copyStarted, deleteFinished],
    [copyFinished, deleteFinished],
  ] as const) {
    assert.throws(() => step(from, to), InvariantError, `${from} to ${to}`);
  }
});

test('an invariant violation is thrown instead of being retried like a storage failure', () => {
  const health = new TierHealth(new SteppedClock(), new MemoryLogger());
  assert.throws(() => health.failed('copy', new InvariantError('a bug')), InvariantError);
  assert.deepEqual(health.problems(), []);
});

test('a read buffer cannot be released twice', () => {
  const slab = new Slab(1024 * 1024, ArrayBuffer);
  const buffer = slab.take(1000);
  slab.free(buffer);
  assert.throws(() => slab.free(buffer), InvariantError);
});
