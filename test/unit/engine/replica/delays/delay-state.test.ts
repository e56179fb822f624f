/** How replicas and consumers interpret the delayed records in a log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinedBytes } from '#engine/base/joined-bytes.ts';
import { batchAttributes } from '#engine/protocol/batch-layout.ts';
import { BatchBuilder, type BatchOptions } from '#engine/protocol/records/batch-builder.ts';
import { controlRecordType, endTxnMarkerValue } from '#engine/protocol/records/control-records.ts';
import { asciiBytes, hasDelayMark, recordMark } from '#engine/protocol/records/delay-marks.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { decodeDelayState, encodeDelayState } from '#engine/replica/delays/delay-file.ts';
import { DelayState } from '#engine/replica/delays/delay-state.ts';
import { hideWaiting } from '#engine/replica/delays/hide-waiting.ts';
import { checksum } from '#native/checksum.ts';
import { delayedBatch, seenIn } from '../../../../support/samples/delayed-batches.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';

const lastHeader = (number: number, name = 'millrace.deliver-at') => [
  { key: asciiBytes(name), value: asciiBytes(String(number)) },
];

/** `dues` has each record's due time, or null for a plain record. The values are the offsets. */
function held(baseOffset: number, dues: readonly (number | null)[], options: BatchOptions = {}): Uint8Array {
  const builder = new BatchBuilder({ baseOffset, marks: batchAttributes.hides, ...options });
  for (const [index, dueMs] of dues.entries()) {
    builder.append(1, null, asciiBytes(String(baseOffset + index)), dueMs === null ? [] : lastHeader(dueMs));
    if (dueMs !== null) builder.markLast(recordMark.waiting);
  }
  return builder.build(checksum);
}

function copyOf(baseOffset: number, offset: number): Uint8Array {
  const builder = new BatchBuilder({ baseOffset, marks: batchAttributes.settles });
  return builder
    .append(1, null, asciiBytes(String(baseOffset)), lastHeader(offset, 'millrace.sent-offset'))
    .build(checksum);
}

const of = (producerId: bigint): BatchOptions => ({ producerId, producerEpoch: 0, isTransactional: true });

function marker(baseOffset: number, producerId: bigint, type: 'abort' | 'commit'): Uint8Array {
  const builder = new BatchBuilder({ baseOffset, ...of(producerId), isControl: true });
  return builder.appendControl(1, controlRecordType[type], endTxnMarkerValue(0)).build(checksum);
}

/** The offsets that end up due, in order. Checkpointing the state after each batch must give the same result. */
function dueAfter(batches: readonly Uint8Array[], fromOffset = 0): number[] {
  const [straight, stored] = [false, true].map((isStored) => {
    let state = new DelayState(fromOffset);
    for (const batch of batches) {
      state.replay(batch, 0, checksum);
      if (isStored) state = decodeDelayState(encodeDelayState(state, 5, checksum), checksum)!.state;
    }
    return state.waiting.takeDue(1000, 100, 1e6, 0).map(({ offset }) => offset);
  });
  assert.deepEqual(stored, straight);
  return straight!;
}

test('delayed records are ordered by due time and offset, and stay pending until their copy is appended', () => {
  assert.deepEqual(dueAfter([held(0, [30, null, 10]), held(3, [10, 20])]), [2, 3, 4, 0]);
  assert.deepEqual(dueAfter([held(0, [30, null, 10]), held(3, [10, 20]), copyOf(5, 3)]), [2, 4, 0]);
  assert.deepEqual(dueAfter([held(0, [30, 20, 10])], 1), [2, 1]);
});

test('delayed records in a transaction wait for its commit, without blocking other records', () => {
  const open = [held(0, [1], of(7n)), held(1, [2], of(2n ** 62n)), held(2, [3]), held(3, [4], of(7n))];
  assert.deepEqual(dueAfter(open), [2]);
  assert.deepEqual(dueAfter([...open, marker(4, 7n, 'commit')]), [0, 2, 3]);
  const again = [marker(4, 7n, 'abort'), held(5, [5], of(7n)), marker(6, 7n, 'commit'), marker(7, 2n ** 62n, 'commit')];
  assert.deepEqual(dueAfter([...open, ...again]), [1, 2, 5]);
});

test('delayed records before a compaction gap count as already delivered', () => {
  assert.deepEqual(dueAfter([held(0, [1]), held(2, [2])]), [2]);
  const thinned = new BatchBuilder({ baseOffset: 1 }).append(1, null, null, [], 1).build(checksum);
  assert.deepEqual(dueAfter([held(0, [1]), thinned, held(3, [2])]), [3]);
});

test('corruption is detected in delayed batches and in the delay checkpoint', () => {
  const batch = held(0, [1, null]);
  batch[batch.length - 2]! ^= 1;
  assert.equal(new DelayState(0).replay(batch, 0, checksum), -1);
  assert.throws(() => seenIn(batch.subarray(0, hideWaiting(batch, 0, checksum)), 0), /checksum/);
  const state = new DelayState(0);
  state.replay(held(0, [1, 2], of(1n)), 0, checksum);
  const file = encodeDelayState(state, 0, checksum);
  for (let at = 0; at < file.length; at++) {
    assert.equal(decodeDelayState(file.with(at, file[at]! ^ 0x10), checksum), null);
    assert.equal(decodeDelayState(file.subarray(0, at), checksum), null);
  }
});

test('a consumer gets every non-delayed record and reaches the log end, for any offset and fetch size', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const log: { readonly bytes: Uint8Array; readonly end: number }[] = [];
    const visible: number[] = [];
    let end = 0;
    while (log.length < 6) {
      const kind = random.below(4);
      const dues = kind < 2 ? [null] : Array.from({ length: 1 + random.below(4) }, () => (random.oneIn(3) ? null : 9));
      const plain = delayedBatch([{ value: String(end) }], 1, { baseOffset: end });
      const bytes = [plain, copyOf(end, 0)][kind] ?? held(end, dues);
      visible.push(...dues.flatMap((dueMs, index) => (dueMs === null ? [end + index] : [])));
      end += dues.length;
      log.push({ bytes, end });
    }
    const from = random.below(end);
    const seen: string[] = [];
    for (let offset = from; offset < end; ) {
      const read = log.filter((batch) => batch.end > offset).slice(0, 1 + random.below(4));
      const bytes = joinedBytes(read.map((batch) => batch.bytes));
      const sent = bytes.subarray(0, hideWaiting(bytes, offset, checksum));
      assert.ok(!splitBatches(sent).some((batch) => hasDelayMark(batch, 0)), `seed ${seed}: a mark is sent`);
      const { records, nextOffset } = seenIn(sent, offset);
      assert.ok(nextOffset > offset && nextOffset <= end, `seed ${seed}: from ${offset} to ${nextOffset}`);
      seen.push(...records.map((record) => `${record.offset}=${record.value}`));
      offset = nextOffset;
    }
    const wanted = visible.filter((offset) => offset >= from).map((offset) => `${offset}=${offset}`);
    assert.deepEqual(seen, wanted, `seed ${seed}`);
  }
});
