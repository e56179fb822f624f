/** The conditions under which a leader aborts an open transaction. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transactionLimits as limits } from '#engine/base/coordinator-limits.ts';
import { ProducerState } from '#engine/log/producers/producer-state.ts';
import {
  HangingTransactions,
  type HangingTransactionsOptions,
} from '#engine/shard/transactions/hanging-transactions.ts';
import type { CoordinatedPartitions } from '#engine/shard/transactions/transaction-search.ts';
import { logFixture, testBatch, testMarker } from '../../../../support/worlds/log-fixture.ts';

const producer = { producerId: 7n, producerEpoch: 0, isTransactional: true };
const [unknown, known] = [new Map(), new Map([[7n, new Set(['orders-0'])]])];

/** A partition with one open transaction, which a first check has just seen. */
function withOpenTransaction(changes: object = {}) {
  const { clock, logger } = logFixture();
  const producers = new ProducerState(1000);
  producers.apply(testBatch({ ...producer, baseSequence: 0, baseOffset: 0 }), 0);
  const [log, identity] = [
    { hasOpenTransaction: true, producers },
    { topic: 'orders', partition: 0 },
  ];
  const partition = { isOnline: true, isOpen: true, role: 'leader', identity, log, ...changes };
  const searches: ((found: CoordinatedPartitions | null) => void)[] = [];
  const markers: object[] = [];
  const hanging = new HangingTransactions({
    clock,
    logger,
    replicas: { table: { live: () => [partition] } },
    longestMs: () => 900_000,
    search: { search: (_ids: unknown, done: (typeof searches)[0]) => searches.push(done) },
    write: (items: object[]) => markers.push(...items),
  } as unknown as HangingTransactionsOptions);
  const check = (afterMs = 900_000 + limits.hangingMarginMs): void => {
    clock.advance(afterMs);
    hanging.tick();
  };
  const search = (found: CoordinatedPartitions | null): void => {
    check();
    searches.shift()!(found);
  };
  check();
  return { partition, producers, searches, markers, check, search };
}

test('the coordinators are asked once the maximum timeout and the margin have passed, one search at a time', () => {
  const early = withOpenTransaction();
  early.check(900_000 + limits.hangingMarginMs - 1);
  assert.equal(early.searches.length, 0);
  const { searches, check } = withOpenTransaction();
  for (let i = 0; i < 2; i++) {
    check();
    assert.equal(searches.length, 1);
  }
});

test('only two complete searches in a row that miss a transaction abort it', () => {
  const { markers, search } = withOpenTransaction();
  for (const found of [null, null, unknown, known, unknown, null]) search(found);
  assert.equal(markers.length, 0);
  search(unknown);
  assert.partialDeepStrictEqual(markers, [{ producerId: 7n, producerEpoch: 0, isCommit: false }]);
});

test('followers, mirrors and offline partitions leave their transactions alone', () => {
  for (const changes of [{ role: 'follower' }, { mirror: {} }, { isOnline: false }, { isOpen: false }]) {
    const { searches, check } = withOpenTransaction(changes);
    check();
    assert.equal(searches.length, 0, JSON.stringify(changes));
  }
});

test('nothing is aborted if the leader or the transaction changes during the search', () => {
  for (const change of ['leader', 'transaction']) {
    const { partition, producers, searches, markers, check, search } = withOpenTransaction();
    search(unknown);
    check();
    if (change === 'leader') partition.role = 'follower';
    else {
      producers.apply(testMarker('commit', 0, { ...producer, baseOffset: 1 }), 0);
      producers.apply(testBatch({ ...producer, baseSequence: 1, baseOffset: 2 }), 0);
    }
    searches.shift()!(unknown);
    assert.deepEqual(markers, [], change);
  }
});
