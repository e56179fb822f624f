import type { Checksum } from '../../base/codec.ts';
import { batchAttributes, batchHeaderBytes, batchLayout, logOverheadBytes } from '../../protocol/batch-layout.ts';
import { BatchBuilder } from '../../protocol/records/batch-builder.ts';
import * as view from '../../protocol/records/batch-view.ts';
import { writeInt32 } from '../../protocol/records/big-endian.ts';
import { controlRecordType, endTxnMarkerValue } from '../../protocol/records/control-records.ts';
import { delayMarks, hasDelayMark, recordMark } from '../../protocol/records/delay-marks.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import { walkStored } from '../../protocol/records/split-batches.ts';

const maxOffsetDelta = 0x7fff_ffff;

const cursor = new RecordCursor();
/** The header of the batch that is being changed. */
const header = new Uint8Array(batchHeaderBytes);

/**
 * Removes the hidden records from whole batches that were read from `fetchOffset` on, for a consumer. They leave gaps,
 * as in a compacted log. Works in place, and returns the new length, which is never 0.
 */
export function hideWaiting(
  bytes: Uint8Array,
  fetchOffset: number,
  checksum: Checksum,
  exposesControlRecords = false,
): number {
  const walk = walkStored(bytes);
  let to = 0;
  let isLastHidden = false;
  while (walk.next()) {
    const { at, sizeBytes } = walk;
    // A corrupt batch must keep its bad checksum, so that the consumer detects it.
    if (hasDelayMark(bytes, at) && view.isIntactBatch(bytes, at, at + sizeBytes, checksum)) {
      const end = copyPlain(bytes, at, to, fetchOffset, checksum);
      isLastHidden = end === to;
      to = end;
    } else {
      if (to !== at) bytes.copyWithin(to, at, at + sizeBytes);
      isLastHidden = false;
      to += sizeBytes;
    }
  }
  if (!isLastHidden || (exposesControlRecords && to > 0)) return to;
  // The placeholder fits, since it is smaller than any batch with a marked record.
  const last = placeholder(exposesControlRecords ? fetchOffset - 1 : view.batchLastOffset(header, 0), checksum);
  bytes.set(last, to);
  return to + last.length;
}

/** Moves the batch at `at` to `to`, without its hidden records and its marks. Returns its end: `to` if nothing is left. */
function copyPlain(bytes: Uint8Array, at: number, to: number, fetchOffset: number, checksum: Checksum): number {
  const attributes = view.batchAttributesOf(bytes, at);
  let end = to + view.batchSizeBytes(bytes, at);
  header.set(bytes.subarray(at, at + batchHeaderBytes));
  if ((attributes & batchAttributes.hides) === 0) {
    bytes.copyWithin(to, at, at + end - to);
  } else {
    let [count, lastDelta] = [0, 0];
    end = to + batchHeaderBytes;
    cursor.openBatch(bytes, at);
    while (cursor.next()) {
      if (cursor.attributes !== recordMark.plain || cursor.offset < fetchOffset) continue;
      bytes.copyWithin(end, cursor.recordAt, cursor.recordEnd);
      end += cursor.recordEnd - cursor.recordAt;
      count++;
      lastDelta = cursor.offsetDelta;
    }
    if (count === 0) return to;
    bytes.set(header, to);
    writeInt32(bytes, to + batchLayout.batchLength, end - to - logOverheadBytes);
    // The batch ends at its last visible record. The next fetch skips the hidden records after it, because some clients
    // only advance their position that way.
    writeInt32(bytes, to + batchLayout.lastOffsetDelta, lastDelta);
    writeInt32(bytes, to + batchLayout.recordCount, count);
  }
  view.setBatchAttributes(bytes, to, attributes & ~delayMarks);
  view.sealBatch(bytes, to, checksum);
  return end;
}

/**
 * A placeholder batch that moves the position of the consumer past the batch in `header`. It has a control record that
 * belongs to no transaction, because librdkafka treats a response with only empty batches as a record that is too
 * large. Clients that do not skip control records get it below their fetch offset, where they skip any record.
 */
function placeholder(baseOffset: number, checksum: Checksum): Uint8Array {
  const partitionLeaderEpoch = view.batchPartitionLeaderEpoch(header, 0);
  const batch = new BatchBuilder({ baseOffset, partitionLeaderEpoch, isControl: true })
    .appendControl(view.batchMaxTimestamp(header, 0), controlRecordType.commit, endTxnMarkerValue(0))
    .build(checksum);
  writeInt32(
    batch,
    batchLayout.lastOffsetDelta,
    Math.min(view.batchLastOffset(header, 0) - baseOffset, maxOffsetDelta),
  );
  view.sealBatch(batch, 0, checksum);
  return batch;
}
