import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type AppendOrigin, ProducerState } from '#engine/log/producers/producer-state.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { batchLastOffsetDelta } from '#engine/protocol/records/batch-view.ts';
import { controlRecordType, endTxnMarkerValue } from '#engine/protocol/records/control-records.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { AppendQueue } from '#engine/replica/appending/append-queue.ts';
import type { AppendTarget } from '#engine/replica/appending/append-target.ts';
import type { ReplicaHost } from '#engine/replica/common/host.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { validationConfig } from '../../../../support/samples/validation-config.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

/** A partition whose log keeps only its producer state. Appends return their error codes; 0 means appended. */
function partition() {
  const producers = new ProducerState(10);
  const log = {
    producers,
    nextOffset: 0,
    stage(bytes: Uint8Array, at: number) {
      producers.apply(bytes, at);
      log.nextOffset += batchLastOffsetDelta(bytes, at) + 1;
    },
  };
  const clock = new SteppedClock();
  const host = { clock, checksum, compression, logger: new MemoryLogger(), needsSubmit: () => {} };
  const config = { ...validationConfig({}), timestampBeforeMaxMs: Number.POSITIVE_INFINITY };
  const target = {
    hasLog: true,
    log,
    leaderEpoch: 1,
    markersKnownSinceMs: 0,
    validation: config,
    appendError: () => 0,
    countAppended: () => {},
  };
  const queue = new AppendQueue(target as unknown as AppendTarget, host as unknown as ReplicaHost);
  const push = (bytes: Uint8Array, verifiedAtMs: number, origin: AppendOrigin = 'client', error = 0): number => {
    let response = 0;
    const sink = appendSink((_tag, code) => {
      response = code;
    });
    const append = new Append(bytes, 0, bytes.length, -1, sink, 0);
    append.verifiedAtMs = verifiedAtMs;
    append.verificationError = error;
    append.origin = origin;
    queue.push(append);
    return response;
  };
  return {
    target,
    write: (baseSequence: number, verifiedAtMs: number, error = 0) =>
      push(
        testBatch({ producerId: 5n, producerEpoch: 0, baseSequence, isTransactional: true }),
        verifiedAtMs,
        'client',
        error,
      ),
    end: (atMs: number) => {
      const builder = new BatchBuilder({ producerId: 5n, producerEpoch: 0, isTransactional: true, isControl: true });
      const marker = builder.appendControl(0, controlRecordType.abort, endTxnMarkerValue(0)).build(checksum);
      return push(marker, atMs, 'coordinator');
    },
  };
}

test('a batch can start a transaction only if it was verified after the previous transaction ended', () => {
  const { write, end } = partition();
  const size = batchLastOffsetDelta(testBatch(), 0) + 1;
  assert.equal(write(0, 0), errorCode.INVALID_TXN_STATE);
  assert.equal(write(0, 100), 0);
  assert.equal(write(size, 50), 0, 'the transaction is open');
  assert.equal(end(200), 0);
  assert.equal(write(2 * size, 150), errorCode.INVALID_TXN_STATE, 'a late batch of the aborted transaction');
  assert.equal(write(2 * size, 201), 0);
});

test('after a failed verification, later batches are rejected until the failed batch is retried', () => {
  const { write } = partition();
  const size = batchLastOffsetDelta(testBatch(), 0) + 1;
  assert.equal(write(0, 0, errorCode.CONCURRENT_TRANSACTIONS), errorCode.CONCURRENT_TRANSACTIONS);
  assert.equal(write(size, 100), errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(write(0, 101), 0);
  assert.equal(write(size, 102), 0);
});

test('batches verified before a re-election are verified again unless their transaction is open', () => {
  const { target, write } = partition();
  const size = batchLastOffsetDelta(testBatch(), 0) + 1;
  target.markersKnownSinceMs = 300;
  assert.equal(write(0, 200), errorCode.NOT_ENOUGH_REPLICAS, 'another leader may have written its marker since');
  assert.equal(write(0, 301), 0);
  assert.equal(write(size, 200), 0);
});
