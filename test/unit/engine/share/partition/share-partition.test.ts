import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorName } from '#engine/protocol/errors.ts';
import { type AcquiredRange, acknowledgeType, acquiredCount } from '#engine/protocol/share-calls.ts';
import type { StateBatch } from '#engine/protocol/share-state.ts';
import type { AcquireRequest } from '#engine/share/partition/acquisition.ts';
import { BatchOffsets } from '#engine/share/partition/batches.ts';
import type { ShareSettings } from '#engine/share/partition/settings.ts';
import { SharePartition } from '#engine/share/partition/share-partition.ts';
import { recordState } from '#engine/share/partition/spans.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';

const { gap, accept, release, reject, renew } = acknowledgeType;
const usual: ShareSettings = {
  lockMs: 1000,
  deliveryLimit: 5,
  maxLocks: 100,
  mayRenew: true,
  readsCommitted: false,
  reset: 'earliest',
  backoffMs: 0,
  backoffMaxMs: 0,
  deadLetterTopic: null,
  storesArchiving: true,
  bestEffortTopic: null,
  copiesDeadLetters: false,
};

/** A share partition over a log such as `0-4 5-9! 20-29`, where `!` marks a hidden batch. */
class Queue {
  readonly batches = new BatchOffsets();
  settings: ShareSettings;
  records = new SharePartition(0, () => this.settings);
  nowMs = 0;

  constructor(log: string, settings: Partial<ShareSettings> = {}) {
    this.settings = { ...usual, ...settings };
    for (const [, first, last, mark] of log.matchAll(/(\d+)-(\d+)(!?)/g))
      this.batches.add(+first!, +last!, mark === '!');
  }

  acquire(demand: Partial<AcquireRequest> = {}): AcquiredRange[] {
    const all = {
      memberId: 'a',
      maxRecords: 500,
      batchSize: 500,
      isStrict: false,
      upTo: this.batches.lasts.at(-1)! + 1,
    };
    return this.records.acquire({ ...all, ...demand }, this.batches, this.nowMs);
  }

  take(demand: Partial<AcquireRequest> = {}): string {
    return this.acquire(demand)
      .map((one) => `${one.firstOffset}-${one.lastOffset}x${one.deliveryCount}`)
      .join(' ');
  }

  settle(memberId: string, ...some: readonly (readonly number[])[]): string | null {
    const batches = some.map(([first, last, ...types]) => ({ firstOffset: first!, lastOffset: last!, types }));
    return errorName(this.records.acknowledge(memberId, batches, this.nowMs, () => {}).errorCode);
  }

  pass(ms: number): void {
    this.nowMs += ms;
    if (this.records.nextDueMs <= this.nowMs) this.records.expire(this.nowMs);
  }
}

test('acquisition keeps log batches whole unless the record limit is strict, and groups them by batch size', () => {
  const queue = new Queue('0-4 5-9 10-14 15-19 20-24 25-29');
  assert.equal(queue.take({ maxRecords: 17, batchSize: 7 }), '0-9x1 10-19x1');
  assert.equal(queue.take({ maxRecords: 2, isStrict: true }), '20-21x1');
  assert.equal(queue.take({ maxRecords: 1 }), '22-24x1');
});

test('a batch with very many records is acquired in parts', () => {
  const queue = new Queue('0-999999');
  assert.equal(queue.take(), '0-39999x1');
  queue.settle('a', [0, 39_999, accept]);
  assert.equal(queue.take(), '40000-79999x1');
});

test('offset gaps are acquired with the surrounding batches, and hidden batches are archived', () => {
  const queue = new Queue('0-1 5-6 7-9! 10-10');
  assert.equal(queue.take(), '0-6x1 10-10x1');
  assert.equal(queue.settle('a', [0, 6, accept, accept, gap, gap, gap, accept, accept]), 'NONE');
  assert.equal(queue.records.startOffset, 10);
});

test('an acknowledgement with one invalid batch changes no record', () => {
  const queue = new Queue('0-9', { mayRenew: false });
  queue.take({ maxRecords: 5, isStrict: true });
  queue.take({ memberId: 'b', maxRecords: 2, isStrict: true });
  const bad = {
    INVALID_RECORD_STATE: [
      [4, 5, accept],
      [7, 7, accept],
      [1, 2, accept],
      [2, 2, renew],
    ],
    INVALID_REQUEST: [[2, 10, accept]],
  };
  for (const [name, batches] of Object.entries(bad)) {
    for (const batch of batches) assert.equal(queue.settle('a', [0, 1, reject], batch), name);
  }
  assert.equal(queue.records.hasChanges, false);
  assert.equal(queue.settle('a', [0, 4, accept]), 'NONE');
});

test('a poison record is isolated by halving its batch, without affecting other records', () => {
  const queue = new Queue('0-15');
  const seen: string[] = [];
  const accepted: number[] = [];
  for (let [range] = queue.acquire(); range !== undefined; [range] = queue.acquire()) {
    const { firstOffset: first, lastOffset: last, deliveryCount } = range;
    seen.push(`${first}-${last}x${deliveryCount}`);
    if (first <= 2 && last >= 2) queue.pass(1000);
    else {
      queue.settle('a', [first, last, accept]);
      for (let offset = first; offset <= last; offset++) accepted.push(offset);
    }
  }
  assert.deepEqual(seen.slice(0, 7), ['0-15x1', '0-15x2', '0-15x3', '0-7x4', '0-0x5', '1-1x5', '2-2x5']);
  assert.deepEqual([accepted.length, accepted.includes(2), queue.records.startOffset], [15, false, 16]);
});

test('poison record isolation is skipped if other records fill the first half of the batch, as in Apache Kafka', () => {
  const queue = new Queue('0-5');
  queue.take();
  for (const count of [2, 3]) {
    queue.settle('a', [3, 5, release]);
    assert.equal(queue.take(), `3-5x${count}`);
  }
  queue.settle('a', [0, 5, release]);
  assert.equal(queue.take(), '0-2x2 3-5x4');
});

test('at the lock limit, only released records are delivered', () => {
  const queue = new Queue('0-49 50-99 100-149');
  assert.equal(queue.take(), '0-99x1');
  queue.settle('a', [1, 98, accept], [99, 99, release]);
  assert.equal(queue.take(), '99-99x2');
  assert.equal(queue.records.nextOffset(), -1);
  queue.settle('a', [0, 0, accept]);
  assert.equal(queue.take(), '100-149x1');
});

test('a lowered delivery limit applies to records that are already released', () => {
  const queue = new Queue('0-0');
  for (const count of [1, 2]) {
    assert.equal(queue.take(), `0-0x${count}`);
    queue.pass(1000);
  }
  queue.settings = { ...usual, deliveryLimit: 2 };
  assert.deepEqual([queue.take(), queue.records.startOffset], ['', 1]);
});

/** Models the share coordinator's state, in which the higher delivery count wins, and then the higher state. */
class Stored {
  startOffset = 0;
  readonly batches = new Map<number, StateBatch>();

  write(records: SharePartition): void {
    const { startOffset, stateBatches, deliveryCompleteCount } = records.takeChanges();
    this.startOffset = startOffset;
    const rank = (one?: StateBatch): number => (one === undefined ? -1 : one.deliveryCount * 8 + one.deliveryState);
    for (const batch of stateBatches) {
      for (let offset = batch.firstOffset; offset <= batch.lastOffset; offset++) {
        if (rank(batch) > rank(this.batches.get(offset)))
          this.batches.set(offset, { ...batch, firstOffset: offset, lastOffset: offset });
      }
    }
    const done = this.above().filter(({ deliveryState }) => deliveryState === 2 || deliveryState === 4);
    assert.equal(deliveryCompleteCount, done.length);
    records.stored();
  }

  above(): StateBatch[] {
    const kept = [...this.batches.values()].filter(({ firstOffset }) => firstOffset >= this.startOffset);
    return kept.sort((a, b) => a.firstOffset - b.firstOffset);
  }
}

/** The state of one record, as members can observe it. */
interface ModelRecord {
  count: number;
  holder: string | null;
  dueMs: number;
  end: 'done' | 'dead letter' | null;
}

/** Random member and leader actions, checked against a per-record model. */
class Scenario {
  private readonly random: SeededRandom;
  private readonly queue: Queue;
  private readonly stored = new Stored();
  private readonly known: ModelRecord[] = [];

  constructor(seed: number) {
    const random = new SeededRandom(seed);
    const backoffMs = random.oneIn(2) ? 0 : 300;
    const settings = { deliveryLimit: 2 + random.below(5), maxLocks: 20, backoffMs, backoffMaxMs: 1000 };
    this.random = random;
    this.queue = new Queue('', { ...settings, deadLetterTopic: 'dlq.jobs' });
    while (this.known.length < 120) {
      const [first, size, isHidden] = [this.known.length, 1 + random.below(9), random.oneIn(8)];
      this.queue.batches.add(first, first + size - 1, isHidden);
      for (let n = 0; n < size; n++)
        this.known.push({ count: 0, holder: null, dueMs: 0, end: isHidden ? 'done' : null });
    }
  }

  run(): void {
    const { random, queue, known } = this;
    for (let step = 0; queue.records.startOffset < known.length; step++) {
      assert.ok(step < 20_000, 'the queue does not get to its end');
      const memberId = `m${random.below(3)}`;
      const what = random.below(40);
      if (what < 14) this.fetch(memberId);
      else if (what < 30) this.acknowledge(memberId);
      else if (what < 33) this.pass(random.below(700));
      else if (what < 34) this.leave(memberId);
      else if (what < 39) this.writeDeadLetters();
      else this.changeLeader();
      const lockedCount = known.filter(({ holder }) => holder !== null).length;
      assert.equal(queue.records.count(recordState.acquired), lockedCount);
    }
    assert.deepEqual(
      known.filter(({ end }) => end !== 'done'),
      [],
    );
  }

  private fetch(memberId: string): void {
    const { random, queue, known } = this;
    const demand = {
      memberId,
      maxRecords: 1 + random.below(15),
      batchSize: random.below(10),
      isStrict: random.oneIn(2),
    };
    const acquired = queue.acquire(demand);
    assert.ok(!demand.isStrict || acquiredCount(acquired) <= demand.maxRecords);
    if (random.oneIn(8)) {
      queue.records.releaseUndelivered(memberId, acquired);
      return;
    }
    for (const { firstOffset, lastOffset, deliveryCount } of acquired) {
      for (const record of known.slice(firstOffset, lastOffset + 1)) {
        assert.deepEqual([record.holder, record.end, record.count + 1], [null, null, deliveryCount]);
        assert.ok(record.dueMs <= queue.nowMs, 'it comes before its pause is over');
        Object.assign(record, { holder: memberId, count: deliveryCount, dueMs: queue.nowMs + usual.lockMs });
      }
    }
  }

  private acknowledge(memberId: string): void {
    const { random, queue, known } = this;
    const held = known.flatMap(({ holder }, offset) => (holder === memberId ? [offset] : []));
    if (held.length === 0) return;
    const first = held[random.below(held.length)]!;
    const records = known.slice(first, first + 1 + random.below(4));
    const types = records.map(() => [accept, release, release, reject, renew][random.below(5)]!);
    const isValid = records.every(({ holder }) => holder === memberId);
    assert.equal(queue.settle(memberId, [first, first + records.length - 1, ...types]) === 'NONE', isValid);
    for (const [index, record] of isValid ? records.entries() : []) {
      if (types[index] === renew) record.dueMs = queue.nowMs + usual.lockMs;
      else if (types[index] === release) this.released(record);
      else Object.assign(record, { holder: null, end: types[index] === accept ? 'done' : 'dead letter' });
    }
  }

  private released(record: ModelRecord): void {
    const { settings, nowMs } = this.queue;
    record.holder = null;
    record.dueMs = nowMs + Math.min(settings.backoffMs * 2 ** (record.count - 1), settings.backoffMaxMs);
    if (record.count >= settings.deliveryLimit) record.end = 'dead letter';
  }

  private pass(ms: number): void {
    this.queue.pass(ms);
    for (const record of this.known)
      if (record.holder !== null && record.dueMs <= this.queue.nowMs) this.released(record);
  }

  private leave(memberId: string): void {
    this.queue.records.releaseAll(memberId, this.queue.nowMs);
    for (const record of this.known) if (record.holder === memberId) this.released(record);
  }

  private writeDeadLetters(): void {
    const { records } = this.queue;
    if (this.random.oneIn(4)) {
      records.takeChanges();
      records.onStoreFailed();
    }
    this.stored.write(records);
    for (const { first, last } of records.deadLetters()) {
      for (const record of this.known.slice(first, last + 1)) {
        assert.equal(record.end, 'dead letter');
        record.end = 'done';
      }
      records.archive(first, last);
    }
  }

  /** The new leader knows no locks, and does not count their deliveries. */
  private changeLeader(): void {
    const { queue, stored } = this;
    stored.write(queue.records);
    queue.records = new SharePartition(stored.startOffset, () => queue.settings);
    queue.records.restore(stored.above(), queue.nowMs);
    for (const record of this.known) {
      if (record.holder !== null) Object.assign(record, { holder: null, count: record.count - 1, dueMs: 0 });
    }
  }
}

test('in random scenarios, no record is lost, locked twice, or delivered too early or too often', () => {
  for (const seed of freshSeeds(60)) {
    assert.doesNotThrow(() => new Scenario(seed).run(), `seed ${seed}`);
  }
});

test('restoring state tolerates overlapping batches, unknown states and huge offsets', () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 500; round++) {
    const queue = new Queue('0-9 10-19! 20-29', { backoffMs: 100 * (round % 2), backoffMaxMs: 1000 });
    const stored = Array.from({ length: 5 }, () => ({
      firstOffset: random.below(35) - 5,
      lastOffset: random.below(20) === 0 ? 2 ** 62 : random.below(35) - 5,
      deliveryState: random.below(9) - 1,
      deliveryCount: random.below(7),
    }));
    queue.records.restore(stored, 0);
    queue.records.expire(10_000);
    for (const { firstOffset, lastOffset } of queue.acquire()) {
      assert.equal(queue.settle('a', [firstOffset, lastOffset, accept]), 'NONE');
    }
    assert.equal(queue.records.count(recordState.acquired), 0);
  }
});

test('a final delivery is marked as suspect only if the previous delivery was abandoned', () => {
  const areSuspects = (queue: Queue) => queue.acquire().map(({ isSuspect }) => isSuspect === true);
  assert.deepEqual(areSuspects(new Queue('0-0', { deliveryLimit: 1 })), [false]);
  for (const isAbandoned of [false, true]) {
    const queue = new Queue('0-0', { deliveryLimit: 2 });
    assert.deepEqual(areSuspects(queue), [false]);
    if (isAbandoned) queue.records.releaseAll('a', 0);
    else queue.settle('a', [0, 0, 2]);
    for (let round = 0; round < 3; round++) {
      assert.deepEqual(areSuspects(queue), [isAbandoned]);
      queue.records.acknowledge('a', [{ firstOffset: 0, lastOffset: 0, types: [2], isUncounted: true }], 0, () => {});
    }
  }
});

test('an unacknowledged record stops delivery only when the stored state reaches 40,000 batches', () => {
  for (const isFragmented of [false, true]) {
    const log = Array.from({ length: 100 }, (_, index) => `${1000 * index + 1}-${1000 * index + 1000}`);
    const queue = new Queue(`0-0 ${log.join(' ')}`, { backoffMs: 1, maxLocks: 2000 });
    queue.acquire({ maxRecords: 1 });
    for (let [range] = queue.acquire(); range !== undefined; [range] = queue.acquire()) {
      const { firstOffset, lastOffset } = range;
      const types = Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) =>
        isFragmented && index % 2 === 0 ? 3 : 1,
      );
      queue.settle('a', [firstOffset, lastOffset, ...types]);
      queue.records.takeChanges();
    }
    assert.equal(queue.records.endOffset, isFragmented ? 40_000 : 100_001);
  }
});
