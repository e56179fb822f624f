import type { Checksum } from '../../base/codec.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { isContradicted } from '../../protocol/records/batch-neighbours.ts';
import {
  batchBaseOffset,
  batchLastOffset,
  batchLastOffsetDelta,
  batchOffsetsAreSafe,
  batchPartitionLeaderEpoch,
  batchSizeBytes,
} from '../../protocol/records/batch-view.ts';
import {
  hasBatchHeader,
  isIntactStoredBatch,
  isLegacyBatch,
  StoredHeader,
} from '../../protocol/records/old-batches.ts';

const header = new StoredHeader();

/** Whether a complete batch in `bytes` is intact, and its offsets are consistent with `log` and with the next batch. */
export function isValidBatch(
  log: PartitionLog,
  checksum: Checksum,
  bytes: Uint8Array,
  at: number,
  end = bytes.length,
): boolean {
  if (!isIntactStoredBatch(bytes, at, checksum)) return false;
  if (isContradicted(bytes, at, log.nextOffset, log.epochs.forOffset(log.nextOffset - 1), end)) return false;
  header.open(bytes, at, log.nextOffset);
  if (!batchOffsetsAreSafe(header.bytes, header.at)) return false;
  return (
    batchLastOffsetDelta(header.bytes, header.at) >= 0 && batchBaseOffset(header.bytes, header.at) >= log.nextOffset
  );
}

export function followsGap(log: PartitionLog, bytes: Uint8Array, at: number): boolean {
  return !isLegacyBatch(bytes, at) && batchBaseOffset(bytes, at) !== log.nextOffset;
}

/** Whether the batch begins at the end of the log, in the epoch of the log's last batch. */
export function continuesEpoch(log: PartitionLog, bytes: Uint8Array, at: number): boolean {
  return batchBaseOffset(bytes, at) === log.nextOffset && batchPartitionLeaderEpoch(bytes, at) === log.epochs.latest;
}

/** Whether the batch follows a gap, and `bytes` lacks the next header, which is needed to confirm its base offset. */
export function isUnconfirmed(log: PartitionLog, bytes: Uint8Array, at: number, end: number): boolean {
  return followsGap(log, bytes, at) && !hasBatchHeader(bytes, at + batchSizeBytes(bytes, at), end);
}

/**
 * The source log may start in the middle of a batch. An empty replica then starts with that batch. Returns the base
 * offset of the batch, or -1 if the log does not start inside one. A batch in an old format is accepted as it is,
 * because it does not state its base offset.
 */
export function beginsBefore(log: PartitionLog, records: Uint8Array, start = 0, end = records.length): number {
  if (log.logEndOffset !== log.logStartOffset || !hasBatchHeader(records, start, end)) return -1;
  const { bytes, at } = header.open(records, start, log.nextOffset);
  const baseOffset = batchBaseOffset(bytes, at);
  const isAround = baseOffset < log.nextOffset && batchLastOffset(bytes, at) >= log.nextOffset;
  return isAround && baseOffset >= 0 && batchOffsetsAreSafe(bytes, at) ? baseOffset : -1;
}

/**
 * The truncation offset of a replica whose source reports that its epochs up to `epoch` end at `endOffset`. If the
 * replica does not know that epoch, it truncates to the end of its own previous epoch.
 */
export function truncationOffsetFor(copy: PartitionLog, epoch: number, endOffset: number): number {
  const own = copy.epochs.endOffsetFor(epoch);
  const isShared = own.epoch === epoch || own.endOffset < 0;
  if (!isShared) return own.endOffset;
  return own.endOffset < 0 ? endOffset : Math.min(own.endOffset, endOffset);
}
