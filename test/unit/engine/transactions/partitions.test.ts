/** Adding partitions to a transaction, and verifying them for their leaders. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { add, end, following, newProducer, type Producer, stateOf } from './producer-calls.ts';
import { TransactionHost } from './transaction-host.ts';

const { CONCURRENT_TRANSACTIONS, INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED, TRANSACTION_ABORTABLE } = errorCode;

function addPartition(host: TransactionHost, producer: Producer, topic: string, partition: number) {
  const topics = [{ topic, partitions: [partition] }];
  return host.call({ api: 'addPartitions', ...producer, topics, clientVersion: 1 })?.errorCode;
}

/** Returns the error code of the call, or else that of the partition. */
function verify(host: TransactionHost, producer: Producer, topic = 'orders', partition = 0): number {
  const reply = host.call({ api: 'verifyPartitions', ...producer, topics: [{ topic, partitions: [partition] }] })!;
  return reply.errorCode || reply.codes[0];
}

function described(host: TransactionHost) {
  return host.call({ api: 'describeTransactions', transactionalIds: ['a'] })![0];
}

test('only the partitions of the open transaction are verified', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  assert.equal(verify(host, producer), TRANSACTION_ABORTABLE);
  assert.equal(add(host, producer, 1), 0);
  assert.equal(verify(host, producer), 0);
  assert.equal(verify(host, producer, 'orders', 1), TRANSACTION_ABORTABLE);
  assert.equal(verify(host, producer, 'payments', 0), TRANSACTION_ABORTABLE);
});

for (const isCommit of [true, false]) {
  test(`no partition is verified while its transaction ${isCommit ? 'commits' : 'aborts'}, or afterwards`, () => {
    const host = new TransactionHost();
    const producer = newProducer(host, 'a');
    add(host, producer, 1);
    host.writesMarkers = false;
    assert.equal(end(host, producer, isCommit, 1)?.errorCode, 0);
    // A batch that followed the marker would start a transaction that nothing ends.
    assert.equal(verify(host, producer), CONCURRENT_TRANSACTIONS);
    host.send({ api: 'markersWritten', ...producer });
    assert.equal(verify(host, producer), TRANSACTION_ABORTABLE);
  });
}

test('another producer ID or epoch can neither add nor verify partitions, nor end the transaction', () => {
  const host = new TransactionHost();
  newProducer(host, 'a');
  const producer = newProducer(host, 'a');
  add(host, producer, 1);
  const recordCount = host.log.length;
  for (const [other, code] of [
    [{ ...producer, transactionalId: 'b' }, INVALID_PRODUCER_ID_MAPPING],
    [{ ...producer, producerId: producer.producerId + 1n }, INVALID_PRODUCER_ID_MAPPING],
    [{ ...producer, epoch: producer.epoch - 1 }, PRODUCER_FENCED],
    [{ ...producer, epoch: producer.epoch + 1 }, PRODUCER_FENCED],
  ] as const) {
    assert.equal(verify(host, other), code);
    assert.equal(addPartition(host, other, 'payments', 0), code);
    for (const version of [1, 2]) assert.equal(end(host, other, true, version)?.errorCode, code);
  }
  assert.equal(host.log.length, recordCount);
});

test('a partition is recorded once, and joins the earlier ones', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  add(host, producer, 1);
  const recordCount = host.log.length;
  for (let i = 0; i < 2; i++) {
    assert.equal(addPartition(host, producer, 'orders', 1), 0);
    assert.equal(addPartition(host, producer, 'payments', 0), 0);
  }
  assert.equal(host.log.length, recordCount + 2);
  assert.deepEqual(
    described(host).topics!.map(({ topic, partitions }) => `${topic} ${partitions!.toSorted()}`),
    ['orders 0,1,2', 'payments 0'],
  );
});

for (const failsOver of [false, true]) {
  test(`a new partition does not restart the timeout${failsOver ? ', even on the next coordinator' : ''}`, () => {
    const host = new TransactionHost();
    const producer = newProducer(host, 'a');
    host.pass(100_000);
    const startMs = BigInt(host.now.wallMs);
    add(host, producer, 1);
    host.pass(50_000);
    assert.equal(addPartition(host, producer, 'payments', 0), 0);
    if (failsOver) host.start();
    assert.equal(described(host).transactionStartTimeMs, startMs);
    host.pass(10_000);
    assert.equal(stateOf(host, 'a'), 'Ongoing');
    host.pass(10_000);
    assert.equal(stateOf(host, 'a'), 'CompleteAbort');
  });
}

test('the next transaction has the whole timeout', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  add(host, producer, 1);
  host.pass(50_000);
  assert.equal(end(host, producer, true, 1)?.errorCode, 0);
  add(host, producer, 1);
  host.pass(50_000);
  assert.equal(stateOf(host, 'a'), 'Ongoing');
});

test('an ended transaction keeps its start time, and an abort without partitions starts at that moment', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  const startMs = BigInt(host.now.wallMs);
  add(host, producer);
  host.pass(1000);
  const next = following(producer, end(host, producer, true));
  assert.equal(described(host).transactionStartTimeMs, startMs);
  assert.equal(end(host, next, false)?.errorCode, 0);
  assert.equal(described(host).transactionStartTimeMs, startMs + 1000n);
});
