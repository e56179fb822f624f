/** The transaction coordinator's listings, limits and loading. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transactionLimits } from '#engine/base/coordinator-limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { add, end, init, newProducer, stateOf } from './producer-calls.ts';
import { TransactionHost } from './transaction-host.ts';

test('transactions are listed by state, producer ID and duration', () => {
  const host = new TransactionHost();
  const [a, b] = ['a', 'b', 'c'].map((id) => newProducer(host, id));
  add(host, a);
  host.pass(1000);
  add(host, b);
  host.pass(1000);
  const listed = (filters: object): string => {
    const all = { api: 'listTransactions', states: [], producerIds: [], longerThanMs: -1 } as const;
    const reply = host.call({ ...all, ...filters })!;
    return reply.map(({ transactionalId }) => transactionalId).join('');
  };
  assert.equal(listed({}), 'abc');
  assert.equal(listed({ states: ['Empty'] }), 'c');
  assert.equal(listed({ producerIds: [b.producerId] }), 'b');
  assert.equal(listed({ states: ['Ongoing'], longerThanMs: 999 }), 'ab');
  assert.equal(listed({ states: ['Ongoing'], longerThanMs: 1000 }), 'a');
});

test('a full partition rejects new transactional IDs, but serves those that it has', (t) => {
  const host = new TransactionHost();
  newProducer(host, 'a');
  t.mock.getter(host.machine.entries, 'size', () => transactionLimits.idsPerPartition);
  assert.equal(init(host, 'b')?.errorCode, errorCode.COORDINATOR_NOT_AVAILABLE);
  assert.equal(init(host, 'a')?.errorCode, 0);
});

test('an expired transactional ID stays expired on the next coordinator', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  host.pass(8 * 86_400_000);
  host.start();
  assert.equal(add(host, producer), errorCode.INVALID_PRODUCER_ID_MAPPING);
});

test('a duplicate marker completion does not end the next transaction of the same epoch', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  add(host, producer, 1);
  end(host, producer, true, 1);
  add(host, producer, 1);
  host.send({ api: 'markersWritten', ...producer });
  assert.equal(stateOf(host, 'a'), 'Ongoing');
});

for (const code of [0, errorCode.NOT_ENOUGH_REPLICAS]) {
  test(`the next transaction is recorded together with the completion of the last, which ends with ${code}`, () => {
    const host = new TransactionHost();
    const producer = newProducer(host, 'a');
    add(host, producer, 1);
    host.writesMarkers = false;
    end(host, producer, true, 1);
    host.commitsAtOnce = false;
    add(host, producer, 1);
    host.send({ api: 'markersWritten', ...producer });
    assert.equal(host.appends.length, 2);
    host.commit(code);
    host.commit();
    host.markers.length = 0;
    host.start();
    assert.deepEqual([stateOf(host, 'a'), host.markers], ['Ongoing', []]);
  });
}

test('a marker completion counts once, and only for the producer ID and epoch of its markers', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  add(host, producer, 1);
  host.writesMarkers = false;
  end(host, producer, true, 1);
  host.commitsAtOnce = false;
  const appendsAfter = (changes: object): number => {
    host.send({ api: 'markersWritten', ...producer, ...changes });
    return host.appends.length;
  };
  const others = [{ transactionalId: 'b' }, { producerId: producer.producerId + 1n }, { epoch: producer.epoch + 1 }];
  assert.deepEqual([...others, {}, {}].map(appendsAfter), [0, 0, 0, 1, 1]);
  host.commit();
  assert.equal(stateOf(host, 'a'), 'CompleteCommit');
});

test('a failed append does not show that the loaded decision to commit is durable', () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  add(host, producer);
  host.writesMarkers = false;
  end(host, producer, true);
  host.markers.length = 0;
  host.start(host.log.length - 1);
  host.failsWith = errorCode.NOT_ENOUGH_REPLICAS;
  assert.equal(init(host, 'b')?.errorCode, errorCode.COORDINATOR_NOT_AVAILABLE);
  assert.equal(host.markers.length, 0);
  host.commitTail();
  assert.equal(host.markers.length, 1);
});

test("a stall of the coordinator does not count towards a backup's hold", () => {
  const host = new TransactionHost();
  const producer = newProducer(host, 'a');
  add(host, producer);
  host.send({ api: 'listTransactions', states: [], producerIds: [], longerThanMs: -1, holdCommitsMs: 500 });
  host.machine.postpone(2000);
  host.pass(2000);
  assert.equal(end(host, producer, true), undefined);
  host.pass(500);
  assert.equal(stateOf(host, 'a'), 'CompleteCommit');
});
