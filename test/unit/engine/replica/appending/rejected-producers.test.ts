import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusedProducerLimits } from '#engine/base/partition-limits.ts';
import { ProducerState } from '#engine/log/producers/producer-state.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { RejectedProducers } from '#engine/replica/appending/rejected-producers.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

function producers() {
  const clock = new SteppedClock();
  const known = new ProducerState(10);
  const errors = new RejectedProducers(clock);
  const append = (id: number, baseSequence: number, producerEpoch = 0): Append => {
    const bytes = testBatch({ producerId: BigInt(id), producerEpoch, baseSequence });
    return new Append(
      bytes,
      0,
      bytes.length,
      -1,
      appendSink(() => {}),
      0,
    );
  };
  return {
    clock,
    refuse: (id: number, sequence: number, code: number = errorCode.NOT_ENOUGH_REPLICAS, epoch = 0) =>
      errors.refused(append(id, sequence, epoch), code, known),
    isHeldBack: (id: number, sequence: number, epoch = 0) => errors.holdsBack(append(id, sequence, epoch), known),
    learn: (id: number, sequence: number) => known.apply(append(id, sequence).bytes, 0),
  };
}

test('a rejected batch blocks only later batches of the same producer and epoch', () => {
  const { refuse, isHeldBack } = producers();
  for (const sequence of [10, 11, 12]) refuse(1, sequence);
  assert.deepEqual([isHeldBack(1, 11), isHeldBack(1, 12), isHeldBack(2, 11)], [true, true, false]);
  assert.equal(isHeldBack(1, 10), false);
  assert.equal(isHeldBack(1, 11), false, 'the refused one has come');
  refuse(1, 10);
  assert.equal(isHeldBack(1, 5, 1), false, 'the client has started again');
  refuse(1, 0x7fff_ffff);
  assert.equal(isHeldBack(1, 0), true, 'sequences begin again at 0');
});

test('later batches are blocked after MESSAGE_TOO_LARGE, but not after INVALID_RECORD', () => {
  const { refuse, isHeldBack } = producers();
  refuse(1, 0, errorCode.INVALID_RECORD);
  refuse(2, 0, errorCode.MESSAGE_TOO_LARGE);
  assert.deepEqual([isHeldBack(1, 1), isHeldBack(2, 1)], [false, true]);
});

test('batches are not held back for a producer whose state the log already has', () => {
  const { refuse, isHeldBack, learn } = producers();
  learn(1, 0);
  refuse(1, 1);
  assert.equal(isHeldBack(1, 2), false);
  refuse(2, 0);
  learn(2, 0);
  assert.equal(isHeldBack(2, 1), false);
});

test('entries for rejected producers expire, and the oldest is evicted at the limit', () => {
  const { clock, refuse, isHeldBack } = producers();
  refuse(1, 0);
  clock.advance(refusedProducerLimits.rememberedMs);
  assert.equal(isHeldBack(1, 1), true);
  clock.advance(1);
  assert.equal(isHeldBack(1, 1), false);
  for (let id = 0; id <= refusedProducerLimits.perPartition; id++) refuse(id, 0);
  assert.deepEqual([isHeldBack(0, 1), isHeldBack(1, 1)], [false, true]);
});
