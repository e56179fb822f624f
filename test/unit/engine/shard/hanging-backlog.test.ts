import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProducerState } from '#engine/log/producers/producer-state.ts';
import {
  HangingTransactions,
  type HangingTransactionsOptions,
} from '#engine/shard/transactions/hanging-transactions.ts';
import { logFixture, testBatch } from '../../../support/worlds/log-fixture.ts';

test('one check aborts all hanging transactions, however many there are', () => {
  const { clock, logger } = logFixture();
  const producers = new ProducerState(1000);
  for (let id = 0; id < 250; id++) {
    const producer = { producerId: BigInt(id), producerEpoch: 0, baseSequence: 0 };
    producers.apply(testBatch({ ...producer, isTransactional: true, baseOffset: id }), 0);
  }
  const log = { producers };
  const partition = { isOnline: true, isOpen: true, role: 'leader', identity: { topic: 't', partition: 0 }, log };
  let aborted = 0;
  const hanging = new HangingTransactions({
    clock,
    logger,
    replicas: { table: { live: () => [partition] } },
    longestMs: () => 0,
    search: { search: (_ids: unknown, done: (found: unknown) => void) => done(new Map()) },
    write: () => aborted++,
  } as unknown as HangingTransactionsOptions);
  for (const expected of [0, 0, 250]) {
    clock.advance(3_600_000);
    hanging.tick();
    assert.equal(aborted, expected);
  }
});
