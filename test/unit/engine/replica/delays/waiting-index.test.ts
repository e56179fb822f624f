import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowBytes, WaitingIndex, type WaitingRecord } from '#engine/replica/delays/waiting-index.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';

type Model = Map<number, { readonly record: WaitingRecord; status: 'undecided' | 'queued' | 'taken' }>;

function recordAt(offset: number, dueMs: number): WaitingRecord {
  return { offset, dueMs, batchOffset: offset - 2, positionBytes: 61 + dueMs, sizeBytes: 10, crc: 0xffff_fff0 };
}

function step(random: SeededRandom, index: WaitingIndex, model: Model, end: number, isDraining: boolean): void {
  const from = end - random.below(random.oneIn(2) ? 10 : 600);
  const last = from + random.below(isDraining ? 200 : 4);
  const within = [...model].filter(([offset]) => offset >= from && offset <= last);
  const what = random.below(4);
  if (what === 0) {
    index.settle(from, last);
    for (const [offset] of within) model.delete(offset);
  } else if (what < 3) {
    index.release(from, last);
    for (const [, entry] of within) if (entry.status === 'undecided') entry.status = 'queued';
  } else {
    const nowMs = random.below(50);
    const due = [...model.values()].filter(({ status, record }) => status === 'queued' && record.dueMs <= nowMs);
    const first = due.sort((a, b) => a.record.dueMs - b.record.dueMs || a.record.offset - b.record.offset).slice(0, 3);
    const taken = index.takeDue(nowMs, 5, 39, 3);
    assert.deepEqual(
      taken,
      first.map(({ record }) => record),
    );
    if (random.oneIn(2)) index.putBack(taken);
    else for (const entry of first) entry.status = 'taken';
  }
}

test('the index matches a plain list as it grows and shrinks', () => {
  for (let seed = 1; seed <= 4; seed++) {
    const random = new SeededRandom(seed);
    const index = new WaitingIndex();
    const model: Model = new Map();
    let end = 2 ** 40;
    for (let round = 0; round < 1200; round++) {
      const isDraining = round % 400 > 300;
      if (!isDraining) {
        end += 1 + random.below(2);
        const record = recordAt(end, random.below(50));
        index.add(record);
        model.set(end, { record, status: 'undecided' });
      }
      step(random, index, model, end, isDraining);
      if (random.oneIn(100)) {
        index.requeueAll();
        for (const entry of model.values()) if (entry.status === 'taken') entry.status = 'queued';
      }
      assert.deepEqual([index.count, index.firstOffset], [model.size, Math.min(...model.keys())], `seed ${seed}`);
    }
    const rows = new Uint8Array(index.count * rowBytes);
    index.writeRows(rows);
    const read = new WaitingIndex();
    read.readRows(rows);
    read.release(0, end);
    const all = read.takeDue(50, model.size, Number.POSITIVE_INFINITY, 0).sort((a, b) => a.offset - b.offset);
    assert.deepEqual(
      all,
      [...model.values()].map(({ record }) => record),
    );
  }
});

test('a record counts as due from its due time until its delivery is in the log', () => {
  const index = new WaitingIndex();
  index.add(recordAt(5, 20));
  index.release(5, 5);
  assert.deepEqual([index.hasDue(19), index.hasDue(20)], [false, true]);
  index.takeDue(20, 1, 100, 0);
  assert.equal(index.hasDue(20), true);
  index.settle(5, 5);
  assert.equal(index.hasDue(20), false);
});
