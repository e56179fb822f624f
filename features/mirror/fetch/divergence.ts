/** Finds where a mirrored log diverges from its source. Pure. */
import type { MirroredEpoch } from '#engine/protocol/generated/write-txn-markers-response.js';
import * as view from '#engine/protocol/records/batch-view.ts';
import { StoredHeader, storedCrc } from '#engine/protocol/records/old-batches.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';

/**
 * The source's OffsetForLeaderEpoch response: its highest epoch at or below the requested one, and that epoch's end
 * offset.
 */
export interface EpochEnd {
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

/**
 * Returns the offset up to which both logs agree (KIP-101). If the local log has no records in the returned epoch,
 * returns the next epoch to query instead (KIP-279).
 */
export function commonEnd(
  epochs: readonly MirroredEpoch[],
  endOffset: number,
  source: EpochEnd,
): { readonly offset: number } | { readonly epoch: number } {
  const index = epochs.findLastIndex(({ epoch }) => epoch <= source.leaderEpoch);
  if (index < 0) return { offset: Math.min(epochs[0]?.startOffset ?? endOffset, source.endOffset) };
  const { epoch } = epochs[index]!;
  if (epoch < source.leaderEpoch) return { epoch };
  return { offset: Math.min(epochs[index + 1]?.startOffset ?? endOffset, source.endOffset) };
}

/**
 * Whether two reads from `offset` start with different batches. Each side compacts independently, removing or rewriting
 * batches, but their offsets and producers are preserved.
 */
export function differAt(offset: number, own: Uint8Array, source: Uint8Array, isCompacted: boolean): boolean {
  const [ours, theirs] = [own, source].map((records) => identityAt(offset, records, isCompacted));
  if (ours === null) return false;
  return theirs === null ? !isCompacted : ours !== theirs;
}

function identityAt(offset: number, records: Uint8Array, isCompacted: boolean): string | null {
  if (!walkStored(records).next()) return null;
  const { bytes, at, isOld } = new StoredHeader().open(records, 0, offset);
  if (view.batchBaseOffset(bytes, at) > offset) return null;
  if (!isCompacted) return `${view.batchLastOffset(bytes, at)} ${storedCrc(records, 0)}`;
  if (isOld) return 'old';
  const fields = [view.batchBaseOffset, view.batchLastOffset, view.batchProducerId, view.batchBaseSequence];
  return fields.map((field) => field(bytes, at)).join(' ');
}
