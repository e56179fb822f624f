import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinedBytes } from '#engine/base/joined-bytes.ts';
import { batchAttributes } from '#engine/protocol/batch-layout.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { recordMark } from '#engine/protocol/records/delay-marks.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { hideWaiting } from '#engine/replica/delays/hide-waiting.ts';
import { checksum } from '#native/checksum.ts';
import { builderOf, delayedBatch, seenIn } from '../../../../support/samples/delayed-batches.ts';

const plain = (baseOffset: number) => delayedBatch([{ value: 'plain' }], 0, { baseOffset });
const waiting = (baseOffset: number) =>
  builderOf([{ value: 'waits', headers: [['millrace.deliver-at', '9']] }], 0, {
    baseOffset,
    marks: batchAttributes.hides,
  })
    .markLast(recordMark.waiting)
    .build(checksum);

/** The offsets at which a client that does not skip control records finds a record, and its next position. */
function fetched(batches: Uint8Array[], fetchOffset: number) {
  const bytes = joinedBytes(batches);
  const visible = bytes.subarray(0, hideWaiting(bytes, fetchOffset, checksum, true));
  const sent = splitBatches(visible);
  for (const batch of sent) assert.ok(view.isIntactBatch(batch, 0, batch.length, checksum));
  const offsets = sent.map((batch) => view.batchBaseOffset(batch, 0)).filter((offset) => offset >= fetchOffset);
  return [offsets, seenIn(visible, fetchOffset).nextOffset];
}

test('a client that exposes control records skips delayed records without receiving a marker', () => {
  assert.deepEqual(fetched([waiting(0), waiting(1)], 0), [[], 2]);
  assert.deepEqual(fetched([plain(5), waiting(6), waiting(7)], 5), [[5], 6]);
  assert.deepEqual(fetched([waiting(6), waiting(7)], 6), [[], 8]);
  assert.deepEqual(fetched([waiting(6), plain(7)], 6), [[7], 8]);
});
