/** Retries and strangers around the last epoch of a producer ID. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { add, end, following, init, lastOfClients, producerAtEpoch } from './producer-calls.ts';
import { TransactionHost } from './transaction-host.ts';

test('only the former producer ID can retry the commit that exhausted its epochs', () => {
  const host = new TransactionHost();
  const producer = producerAtEpoch(host, 'a', lastOfClients);
  add(host, producer);
  const next = following(producer, end(host, producer, true));
  assert.notEqual(next.producerId, producer.producerId);
  assert.deepEqual(following(producer, end(host, producer, true)), next);
  for (const other of [
    { ...producer, producerId: 7n },
    { ...producer, epoch: 0 },
  ]) {
    assert.equal(end(host, other, true)?.errorCode, errorCode.INVALID_PRODUCER_ID_MAPPING);
  }
});

test('a former producer ID can retry InitProducerId only with its last epoch', () => {
  const host = new TransactionHost();
  const producer = producerAtEpoch(host, 'a', lastOfClients);
  const next = following(producer, init(host, 'a', producer));
  assert.notEqual(next.producerId, producer.producerId);
  // The new producer ID is in epoch 0 too.
  assert.equal(init(host, 'a', { ...producer, epoch: 0 })?.errorCode, errorCode.PRODUCER_FENCED);
  assert.equal(init(host, 'a', { ...producer, producerId: 7n })?.errorCode, errorCode.PRODUCER_FENCED);
  assert.deepEqual(following(producer, init(host, 'a', producer)), next);
});

test('a retry of the InitProducerId that reached the last epoch gets that epoch again', () => {
  const host = new TransactionHost();
  const producer = producerAtEpoch(host, 'a', lastOfClients - 1);
  for (let i = 0; i < 2; i++) {
    assert.deepEqual(following(producer, init(host, 'a', producer)), { ...producer, epoch: lastOfClients });
  }
});
