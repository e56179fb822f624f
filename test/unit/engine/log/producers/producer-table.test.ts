import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProducerBudget } from '#engine/log/producers/producer-budget.ts';
import { ProducerState } from '#engine/log/producers/producer-state.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';

function addProducers(state: ProducerState, from: number, to: number): void {
  for (let id = from; id < to; id++) {
    state.apply(testBatch({ producerId: BigInt(id), producerEpoch: 0, baseSequence: 0, baseOffset: id }), 0);
  }
}

test('a producer with one batch takes at most 100 bytes, which its expiry frees', () => {
  const state = new ProducerState(100_000);
  addProducers(state, 0, 5000);
  assert.ok(state.entries().heldBytes <= 100 * 5000);
  assert.equal(state.removeExpired(Number.POSITIVE_INFINITY, 0), 5000);
  assert.equal(state.entries().heldBytes, 0);
});

test('producer state that spans many chunks stays intact when other producers expire', () => {
  const state = new ProducerState(100_000);
  const batchOf = (id: number, baseSequence: number) =>
    testBatch({
      producerId: BigInt(id),
      producerEpoch: 0,
      baseSequence,
      baseOffset: 2 * id + baseSequence,
      timestampMs: id % 3,
    });
  for (let id = 0; id < 3000; id++) for (const sequence of [0, 1]) state.apply(batchOf(id, sequence), 0);
  assert.equal(state.removeExpired(1, 1), 1000);
  addProducers(state, 6000, 8000);
  for (let id = 0; id < 3000; id++) {
    assert.equal(state.check(batchOf(id, 0), 0, 'client'), id % 3 === 0 ? 'ok' : 'duplicate');
    if (id % 3 > 0) assert.equal(state.duplicateBaseOffset, 2 * id);
  }
});

test('the per-partition limit never evicts a producer that may still retry', () => {
  const budget = Object.assign(new ProducerBudget(), { idleSeconds: -300 });
  const state = new ProducerState(100, budget);
  addProducers(state, 0, 300);
  assert.equal(state.size, 300);
  Object.assign(budget, { nowSeconds: 300, idleSeconds: 0 });
  addProducers(state, 300, 600);
  assert.deepEqual([state.size, state.entries().keys().next().value], [300, 300]);
});

test('the table agrees with a map through new epochs, evictions and handoffs', () => {
  const random = new SeededRandom(1);
  const budget = new ProducerBudget();
  let state = new ProducerState(100_000, budget);
  const model = new Map<bigint, { epoch: number; offsets: number[]; seenAt: number }>();
  for (let offset = 0; offset < 10_000; offset++) {
    budget.idleSeconds = ++budget.nowSeconds - 100;
    const producerId = BigInt(random.below(1 + random.below(100))) << BigInt(28 * random.below(3));
    const known = model.get(producerId) ?? { epoch: 0, offsets: [], seenAt: 0 };
    if (random.oneIn(20)) Object.assign(known, { epoch: known.epoch + 1, offsets: [] });
    const batchOf = (baseSequence: number) =>
      testBatch({ producerId, producerEpoch: known.epoch, baseSequence, baseOffset: offset });
    const next = batchOf(known.offsets.length);
    assert.equal(state.check(next, 0, 'client'), 'ok');
    state.apply(next, 0);
    model.set(producerId, { ...known, seenAt: offset });
    const count = known.offsets.push(offset);
    const retried = Math.max(0, count - 1 - random.below(7));
    const isRemembered = retried >= count - 5;
    assert.equal(
      state.check(batchOf(retried), 0, 'client'),
      isRemembered ? 'duplicate' : 'out-of-order-sequence-number',
    );
    if (isRemembered) assert.equal(state.duplicateBaseOffset, known.offsets[retried]);
    if (random.oneIn(150)) {
      const data = structuredClone(state.export());
      // The clocks of two threads differ.
      budget.nowSeconds += random.below(2000) - 1000;
      state = new ProducerState(100_000, budget);
      state.import(data);
    } else if (random.oneIn(200)) {
      const age = random.below(500);
      state.evictSeenUntil(budget.nowSeconds - age);
      for (const [id, { seenAt }] of model) if (offset - seenAt >= Math.max(age, 100)) model.delete(id);
      assert.deepEqual([...state.entries().keys()].map(BigInt), [...model.keys()]);
    }
  }
  assert.ok(budget.evictedCount > 1000);
});

test('a new producer is rejected only if the memory budget is exhausted, regardless of the producer count', (t) => {
  const budget = new ProducerBudget();
  const state = new ProducerState(100_000, budget);
  t.mock.getter(state, 'size', () => 999_999);
  const batch = testBatch({ producerId: 1n, producerEpoch: 0, baseSequence: 0 });
  assert.equal(state.check(batch, 0, 'client'), 'ok');
  budget.isExhausted = true;
  assert.equal(state.check(batch, 0, 'client'), 'too-many-producers');
});
