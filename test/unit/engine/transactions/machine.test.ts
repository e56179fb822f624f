import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transactionLimits } from '#engine/base/coordinator-limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ProducerReply } from '#engine/protocol/transaction-calls.ts';
import { assertValidTransition, type Transaction } from '#engine/transactions/transaction.ts';
import { completed, newTransaction } from '#engine/transactions/transitions.ts';
import {
  add,
  end,
  following,
  init,
  lastOfClients,
  newProducer,
  type Producer,
  producerAtEpoch,
  stateOf,
  storeWithEpoch,
  topics,
} from './producer-calls.ts';
import { TransactionHost } from './transaction-host.ts';

test('a commit bumps the producer epoch and writes a marker to each partition', () => {
  const host = new TransactionHost();
  const first = newProducer(host, 'a');
  assert.equal(first.epoch, 0);
  assert.equal(add(host, first), 0);
  assert.equal(stateOf(host, 'a'), 'Ongoing');
  const ended = end(host, first, true);
  assert.deepEqual([ended?.errorCode, ended?.producerId, ended?.epoch], [0, first.producerId, 1]);
  assert.equal(host.markers.length, 1);
  const { epoch, isCommit, transactionVersion } = host.markers[0]!;
  assert.deepEqual({ epoch, isCommit, transactionVersion }, { epoch: 1, isCommit: true, transactionVersion: 2 });
  assert.deepEqual(host.markers[0]!.topics, topics);
  assert.equal(stateOf(host, 'a'), 'CompleteCommit');
  // The client retries after a lost response. It gets the same response, and no new record is written.
  const records = host.log.length;
  assert.deepEqual(end(host, first, true), ended);
  assert.equal(end(host, first, false)?.errorCode, errorCode.INVALID_TXN_STATE);
  assert.equal(host.log.length, records);
});

test('clients of the older transaction protocol keep their epoch across transactions', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  for (const isCommit of [true, false, true]) {
    assert.equal(add(host, producer, 0), 0);
    assert.equal(end(host, producer, isCommit, 0)?.epoch, 0);
  }
  assert.equal(host.markers.length, 3);
  assert.ok(host.markers.every(({ epoch }) => epoch === 0));
});

test("a second producer with the same transactional ID aborts the first's transaction and fences it", () => {
  const host = new TransactionHost();
  const first = newProducer(host, 'a');
  add(host, first);
  const second = newProducer(host, 'a');
  assert.equal(second.epoch, first.epoch + 2);
  assert.equal(host.markers.length, 1);
  assert.equal(host.markers[0]!.isCommit, false);
  assert.ok(host.markers[0]!.epoch > first.epoch && host.markers[0]!.epoch < second.epoch);
  assert.equal(add(host, first), errorCode.PRODUCER_FENCED);
  assert.equal(end(host, first, true)?.errorCode, errorCode.PRODUCER_FENCED);
  assert.equal(init(host, 'a', first)?.errorCode, errorCode.PRODUCER_FENCED);
  assert.equal(add(host, second), 0);
});

test('a fenced producer stays fenced when its successor uses the older transaction protocol', () => {
  for (const isCommit of [true, false]) {
    const host = new TransactionHost();
    const first = newProducer(host, 'a');
    const second = newProducer(host, 'a');
    assert.equal(second.epoch, first.epoch + 1);
    add(host, second, 0);
    assert.equal(end(host, second, isCommit, 0)?.errorCode, 0);
    assert.equal(end(host, first, isCommit)?.errorCode, errorCode.PRODUCER_FENCED);
    host.start();
    assert.equal(end(host, first, isCommit)?.errorCode, errorCode.PRODUCER_FENCED, 'at the next coordinator');
  }
});

test('requests that arrive while a transaction is completing wait for a limited time', () => {
  const host = new TransactionHost();
  host.writesMarkers = false;
  const first = newProducer(host, 'a');
  add(host, first);
  const { producerId, epoch } = end(host, first, true)!;
  const next = { ...first, producerId, epoch };
  const waiter = host.send({ api: 'addPartitions', ...next, topics, clientVersion: 2 });
  assert.equal(host.reply(waiter), undefined);
  host.call({ api: 'markersWritten', ...next });
  assert.deepEqual(host.reply(waiter), { errorCode: 0 });
  assert.equal(end(host, next, false)?.errorCode, 0);
  const late = host.send({ api: 'addPartitions', ...next, epoch: epoch + 1, topics, clientVersion: 2 });
  host.pass(500);
  assert.equal(host.reply(late), undefined);
  host.pass(600);
  assert.deepEqual(host.reply(late), { errorCode: errorCode.CONCURRENT_TRANSACTIONS });
});

test("the next transaction's requests wait until the previous one completes, even with a new producer ID", () => {
  for (const lastEpoch of [0, lastOfClients]) {
    const host = new TransactionHost();
    const producer = producerAtEpoch(host, 'a', lastEpoch);
    add(host, producer);
    host.writesMarkers = false;
    const next = following(producer, end(host, producer, true));
    assert.equal(next.producerId === producer.producerId, lastEpoch === 0);
    const waiters = [
      host.send({ api: 'addPartitions', ...next, topics, clientVersion: 2 }),
      host.send({ api: 'endTransaction', ...next, isCommit: false, clientVersion: 2, freshProducerId: null }),
    ];
    const codes = (): unknown[] => waiters.map((waiter) => host.reply<ProducerReply>(waiter)?.errorCode);
    assert.deepEqual(codes(), [undefined, undefined]);
    host.writesMarkers = true;
    const { producerId, epoch } = host.markers.at(-1)!;
    host.call({ api: 'markersWritten', transactionalId: 'a', producerId, epoch });
    assert.deepEqual(codes(), [0, 0]);
  }
});

test('a producer can continue after its transaction times out, even in the last epoch', () => {
  for (const lastEpoch of [0, lastOfClients]) {
    for (const way of ['end', 'init'] as const) {
      const host = new TransactionHost();
      const producer = producerAtEpoch(host, 'a', lastEpoch);
      add(host, producer);
      host.pass(70_000);
      assert.equal(stateOf(host, 'a'), 'CompleteAbort');
      const ask = () => (way === 'end' ? end(host, producer, false) : init(host, 'a', producer));
      const response = ask();
      const next = following(producer, response);
      assert.equal(next.epoch, lastEpoch === 0 ? 1 : 0);
      assert.equal(next.producerId === producer.producerId, lastEpoch === 0);
      assert.deepEqual(ask(), response, 'the response was lost, and the client asks again');
      assert.equal(add(host, next), 0);
      assert.equal(end(host, next, true)?.errorCode, 0);
      assert.equal(init(host, 'a', producer)?.errorCode, errorCode.PRODUCER_FENCED);
    }
  }
});

test('a stored transaction whose epoch overflowed in an earlier release is completed after loading', () => {
  const host = new TransactionHost();
  const producer = producerAtEpoch(host, 'a', lastOfClients);
  add(host, producer);
  host.writesMarkers = false;
  const next = following(producer, end(host, producer, true));
  host.writesMarkers = true;
  // The earlier version overflowed the last epoch to 32768.
  storeWithEpoch(host, 'a', -32_768);
  assert.deepEqual([host.markers.at(-1)!.epoch, host.markers.at(-1)!.isCommit], [32_767, true]);
  assert.equal(stateOf(host, 'a'), 'CompleteCommit');
  assert.equal(add(host, next), 0);
});

test('a transaction that times out is aborted, and can no longer be committed', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  add(host, producer);
  host.pass(30_000);
  assert.equal(stateOf(host, 'a'), 'Ongoing');
  host.pass(40_000);
  assert.equal(stateOf(host, 'a'), 'CompleteAbort');
  assert.equal(end(host, producer, true)?.errorCode, errorCode.PRODUCER_FENCED);
  assert.equal(add(host, producer), errorCode.PRODUCER_FENCED);
  assert.equal(stateOf(host, 'a'), 'CompleteAbort');
});

test('only a coordinator that can still write rejects a commit without partitions as invalid', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  host.failsWith = errorCode.NOT_LEADER_OR_FOLLOWER;
  assert.equal(end(host, producer, true)?.errorCode, errorCode.NOT_COORDINATOR);
  host.failsWith = 0;
  assert.equal(end(host, producer, true)?.errorCode, errorCode.INVALID_TXN_STATE);
  host.start();
  assert.deepEqual([stateOf(host, 'a'), add(host, producer)], ['Empty', 0]);
});

test('a transaction times out regardless of wall clock changes', () => {
  const host = new TransactionHost();
  const hourMs = 3_600_000;
  add(host, newProducer(host, 'a'));
  host.now = { ...host.now, wallMs: host.now.wallMs + hourMs };
  host.pass(10_000);
  assert.equal(stateOf(host, 'a'), 'Ongoing', 'the clock was set forth');
  host.now = { ...host.now, wallMs: host.now.wallMs - 2 * hourMs };
  host.pass(120_000);
  assert.equal(stateOf(host, 'a'), 'CompleteAbort', 'the clock was set back');
  add(host, newProducer(host, 'b'));
  host.now = { ...host.now, wallMs: host.now.wallMs - hourMs };
  host.start();
  host.pass(120_000);
  assert.equal(stateOf(host, 'b'), 'CompleteAbort', 'another leader, whose clock is behind');
});

test('InitProducerId fails if the fencing record cannot be written, and succeeds on retry', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  add(host, producer);
  host.failsWith = errorCode.NOT_ENOUGH_REPLICAS;
  assert.equal(init(host, 'a')?.errorCode, errorCode.COORDINATOR_NOT_AVAILABLE);
  host.failsWith = 0;
  assert.equal(stateOf(host, 'a'), 'Ongoing');
  assert.equal(init(host, 'a')?.epoch, producer.epoch + 2);
});

test('the next coordinator completes a prepared transaction', () => {
  const host = new TransactionHost();
  host.writesMarkers = false;
  const producer = newProducer(host, 'a');
  add(host, producer);
  end(host, producer, true);
  assert.equal(stateOf(host, 'a'), 'PrepareCommit');
  host.writesMarkers = true;
  host.start();
  assert.equal(stateOf(host, 'a'), 'CompleteCommit');
  assert.deepEqual(host.markers[1], { ...host.markers[0], isResumed: true });
  assert.equal(host.markers[0].isResumed, false);
  // If the completion record cannot be written, the write is retried.
  host.writesMarkers = false;
  const next = { ...producer, epoch: 1 };
  add(host, next);
  end(host, next, false);
  host.commitsAtOnce = false;
  host.call({ api: 'markersWritten', ...next, epoch: 2 });
  host.commit(errorCode.NOT_ENOUGH_REPLICAS);
  host.commitsAtOnce = true;
  assert.equal(stateOf(host, 'a'), 'PrepareAbort');
  host.pass(100);
  assert.equal(stateOf(host, 'a'), 'CompleteAbort');
});

test('a client gets a new producer ID when its epochs are exhausted', () => {
  const host = new TransactionHost();
  let producer = newProducer(host, 'a');
  for (let index = 0; index < 32_765; index++) {
    const { producerId, epoch } = end(host, producer, false)!;
    producer = { ...producer, producerId, epoch };
  }
  const last = { ...producer };
  while (producer.producerId === last.producerId) {
    const { errorCode: code, producerId, epoch } = end(host, producer, false)!;
    assert.equal(code, 0);
    assert.ok(epoch < 32_767);
    producer = { ...producer, producerId, epoch };
  }
  assert.equal(producer.epoch, 0);
  assert.equal(add(host, producer), 0);
  assert.equal(end(host, producer, true)?.errorCode, 0);
});

test('a record that cannot be written leaves the transaction as it was', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  add(host, producer);
  host.commitsAtOnce = false;
  const waiter = host.send({
    api: 'endTransaction',
    ...producer,
    isCommit: true,
    clientVersion: 2,
    freshProducerId: null,
  });
  assert.equal(host.reply(waiter), undefined);
  host.commit(errorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(host.reply<ProducerReply>(waiter)?.errorCode, errorCode.COORDINATOR_NOT_AVAILABLE);
  host.commitsAtOnce = true;
  assert.equal(stateOf(host, 'a'), 'Ongoing');
  assert.equal(end(host, producer, true)?.errorCode, 0);
});

test('unused transactional IDs expire, unless they have an open transaction', () => {
  const host = new TransactionHost();
  newProducer(host, 'idle');
  add(host, newProducer(host, 'open'));
  host.writesMarkers = false;
  host.pass(604_800_000);
  host.pass(3_600_000);
  host.pass(3_600_000);
  assert.deepEqual([...host.machine.entries.keys()], ['open']);
  assert.equal(host.log.at(-1)?.value, null);
  assert.deepEqual([...host.start().entries.keys()], ['open'], 'the next leader does not bring the id back');
});

test('a late marker completion does not end the next transaction', () => {
  const host = new TransactionHost();
  const first = newProducer(host, 'a');
  add(host, first);
  const second = following(first, end(host, first, true));
  add(host, second);
  host.writesMarkers = false;
  end(host, second, true);
  const stateAfter = ({ transactionalId, producerId, epoch }: Producer) => {
    host.call({ api: 'markersWritten', transactionalId, producerId, epoch });
    return host.machine.entries.get('a')!.transaction.state;
  };
  assert.deepEqual(host.markers.map(stateAfter), ['PrepareCommit', 'CompleteCommit']);
});

test('the number of requests waiting for one transactional ID is limited', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  host.commitsAtOnce = false;
  for (let count = 0; count <= transactionLimits.waitingPerId; count++) assert.equal(add(host, producer), undefined);
  assert.equal(add(host, producer), errorCode.CONCURRENT_TRANSACTIONS);
});

test('losing a decided transaction or reusing an epoch violates an invariant', () => {
  const prepared: Transaction = { ...newTransaction(7n, 60_000, 0), epoch: 3, state: 'PrepareCommit' };
  const complete = completed(prepared, 1);
  assertValidTransition(prepared, complete);
  assert.throws(
    () => assertValidTransition(prepared, { ...complete, state: 'CompleteAbort' }),
    /end as it was prepared/,
  );
  assert.throws(() => assertValidTransition(prepared, { ...prepared, state: 'Ongoing' }), /end as it was prepared/);
  assert.throws(() => assertValidTransition(complete, { ...complete, state: 'Empty', epoch: 2 }), /must not fall/);
  assertValidTransition(complete, { ...complete, state: 'Empty', producerId: 8n, epoch: 0 });
});

test('a backup hold delays commits but not aborts, until it is released or expires', () => {
  const host = new TransactionHost();
  const hold = (holdCommitsMs: number) =>
    host.call({ api: 'listTransactions', states: ['Ongoing'], producerIds: [], longerThanMs: -1, holdCommitsMs });
  const [first, second, third] = ['a', 'b', 'c'].map((id) => newProducer(host, id));
  for (const producer of [first!, second!, third!]) add(host, producer);
  const commit = (producer: Producer) =>
    host.send({ api: 'endTransaction', ...producer, isCommit: true, clientVersion: 2, freshProducerId: null });
  hold(5000);
  const early = commit(first!);
  assert.equal(end(host, second!, false)?.errorCode, 0);
  host.pass(4000);
  assert.deepEqual([hold(5000)?.length, host.reply(early)], [2, undefined]);
  host.pass(1000);
  assert.equal(host.reply<ProducerReply>(early)?.errorCode, 0);
  hold(5000);
  const late = commit(third!);
  assert.equal(host.reply(late), undefined);
  hold(0);
  assert.equal(host.reply<ProducerReply>(late)?.errorCode, 0);
});

/** The next leader has the record that adds the producer's partitions, and does not know whether it is committed. */
function addedInTail(host: TransactionHost): Producer {
  const producer = newProducer(host, 'a');
  add(host, producer, 0);
  host.start(host.log.length - 1);
  return producer;
}

test('partitions count as added only once their record is committed, even on the next coordinator', () => {
  const host = new TransactionHost();
  const producer = addedInTail(host);
  const verify = () => host.call({ api: 'verifyPartitions', ...producer, topics });
  const again = host.send({ api: 'addPartitions', ...producer, topics, clientVersion: 0 });
  assert.equal(host.reply(again), undefined);
  assert.equal(verify()?.errorCode, errorCode.CONCURRENT_TRANSACTIONS);
  host.commitTail();
  assert.deepEqual(host.reply(again), { errorCode: 0 });
  assert.deepEqual(verify(), { errorCode: 0, codes: [0, 0] });
});

test('an uncommitted record does not block other transactional IDs, and is committed with their appends', () => {
  const host = new TransactionHost();
  const again = host.send({ api: 'addPartitions', ...addedInTail(host), topics, clientVersion: 0 });
  newProducer(host, 'b');
  assert.deepEqual(host.reply(again), { errorCode: 0 });
});

test('a call that waits too long for an uncommitted record gets a retriable error', () => {
  const host = new TransactionHost();
  const again = host.send({ api: 'addPartitions', ...addedInTail(host), topics, clientVersion: 0 });
  host.pass(transactionLimits.longestWaitMs);
  assert.deepEqual(host.reply(again), { errorCode: errorCode.CONCURRENT_TRANSACTIONS });
});

test('a call waiting for an uncommitted record is fenced if the transaction times out meanwhile', () => {
  const host = new TransactionHost();
  const producer = addedInTail(host);
  host.commitsAtOnce = false;
  host.pass(70_000);
  const again = host.send({ api: 'addPartitions', ...producer, topics, clientVersion: 0 });
  host.commitsAtOnce = true;
  host.commit();
  assert.deepEqual(host.reply(again), { errorCode: errorCode.PRODUCER_FENCED });
});
