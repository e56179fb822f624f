/** The only batches that a restore synthesizes. They are deterministic, because a restore may be rerun. */
import { batchHeaderBytes, batchLayout, logOverheadBytes } from '#engine/protocol/batch-layout.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { writeInt32 } from '#engine/protocol/records/big-endian.ts';
import { controlRecordType, endTxnMarkerValue } from '#engine/protocol/records/control-records.ts';
import { checksum } from '#native/checksum.ts';
import type { ClosingMarker } from './restore-point.ts';

export function markerBatch({ isCommit, ...producer }: ClosingMarker, offset: number, epoch: number, timeMs: number) {
  const place = { baseOffset: offset, partitionLeaderEpoch: epoch };
  return new BatchBuilder({ ...producer, ...place, isTransactional: true, isControl: true })
    .appendControl(timeMs, isCommit ? controlRecordType.commit : controlRecordType.abort, endTxnMarkerValue(0))
    .build(checksum);
}

/** An empty batch, like those left by compaction. It advances the log end offset to `offset + 1` on all replicas. */
export function emptyBatch(offset: number, epoch: number, timeMs: number): Uint8Array {
  const whole = new BatchBuilder({ baseOffset: offset, partitionLeaderEpoch: epoch }).append(timeMs, null, null);
  const bytes = whole.build(checksum).slice(0, batchHeaderBytes);
  writeInt32(bytes, batchLayout.batchLength, batchHeaderBytes - logOverheadBytes);
  writeInt32(bytes, batchLayout.recordCount, 0);
  view.sealBatch(bytes, 0, checksum);
  return bytes;
}
