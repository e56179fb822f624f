import type { FileRegion } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { batchBaseOffset, batchSizeBytes } from '../../protocol/records/batch-view.ts';
import { storedLastOffset } from '../../protocol/records/old-batches.ts';
import type { OffsetIndex } from '../indexes/offset-index.ts';
import { findEntry } from '../lookup/index-lookup.ts';
import { returnLookupBuffer, takeLookupBuffer } from '../lookup/lookup-buffers.ts';
import type { LogState } from '../state/log-state.ts';
import { isRecent, type ReadLocation } from './reader.ts';
import { type RegionEnd, verifyRegion } from './verify-region.ts';

/**
 * Pins the records at `location` as a `FileRegion`, so that sendfile can send them without a read (zero-copy). The
 * region consists of whole batches, as far as the offset index shows where they begin, and never exceeds the location's
 * bound. Unless it `verifies`, only the header of the last batch is read. `nextOffset` is the offset after the region. Returns null if
 * reading is better: there are few bytes, the disk cannot pin them, or the index is too coarse.
 */
export function pinRecords(
  state: LogState,
  location: ReadLocation,
  minOneBatch: boolean,
  verifies: boolean,
  done: (range: FileRegion | null, nextOffset: number) => void,
) {
  const { segment, positionBytes, lengthBytes, endOffset } = location;
  const isThere = segment !== null && !segment.isGone && !state.isClosed;
  if (!isThere || lengthBytes < logLimits.sentFromFileBytes) return done(null, -1);
  const recent = isRecent(state, segment, positionBytes);
  const range = state.disk.pin?.(segment.file, positionBytes, lengthBytes, recent) ?? null;
  if (range === null) return done(null, -1);
  state.tail.wasPinned();
  const refuse = () => {
    range.release();
    done(null, -1);
  };
  const send = (end: RegionEnd | null) => {
    if (end === null) return refuse();
    range.lengthBytes = end.endBytes - positionBytes;
    state.positions.remember(end.nextOffset, segment, end.endBytes);
    return done(range, end.nextOffset);
  };
  const endAt = (end: RegionEnd | null) =>
    verifies && end !== null ? verifyRegion(state, location, end, send) : send(end);
  if (endOffset >= 0) return endAt({ endBytes: positionBytes + lengthBytes, nextOffset: endOffset });
  // Fall back to a plain read. The next offset lookup will load the indexes.
  if (segment.indexes === null) return refuse();
  const { offsets } = segment.indexes;
  const search = () => lastEntryIn(offsets, location);
  return findEntry(state, segment, offsets, search, (entry) => {
    if (segment.isGone) return refuse();
    const at = entry < 0 ? positionBytes : Math.max(positionBytes, offsets.positionAt(entry));
    const header = takeLookupBuffer();
    return state.disk.read(segment.file, at, header.subarray(0, batchHeaderBytes), true, (error, read) => {
      if (error !== null || read < batchHeaderBytes || segment.isGone) return refuse();
      const regionEnd = regionEndAt(header, at, location, minOneBatch, segment.sizeBytes);
      returnLookupBuffer(header);
      return endAt(regionEnd);
    });
  });
}

/** The last index entry whose batch begins before the end of the range and lies entirely below the bound. */
function lastEntryIn(offsets: OffsetIndex, { positionBytes, lengthBytes, upToOffset }: ReadLocation): number {
  return Math.min(offsets.indexAt(positionBytes + lengthBytes), offsets.indexFor(upToOffset - 1));
}

/**
 * The end of the range, computed from the header of the batch at `at`; null if sendfile is not worth it, or the header
 * is not plausible.
 */
function regionEndAt(
  header: Uint8Array,
  at: number,
  { positionBytes, lengthBytes, fetchOffset, upToOffset }: ReadLocation,
  minOneBatch: boolean,
  segmentBytes: number,
): RegionEnd | null {
  const size = batchSizeBytes(header, 0);
  const lastOffset = storedLastOffset(header, 0);
  const isSane = size >= batchHeaderBytes && at + size <= segmentBytes && lastOffset >= fetchOffset;
  if (!isSane || lastOffset >= upToOffset) return null;
  // A single batch after a gap takes the read path, which checks its base offset against the next batch.
  if (at === positionBytes && batchBaseOffset(header, 0) > fetchOffset) return null;
  const isWhole = at + size <= positionBytes + lengthBytes || (at === positionBytes && minOneBatch);
  const regionEnd = isWhole
    ? { endBytes: at + size, nextOffset: lastOffset + 1 }
    : { endBytes: at, nextOffset: batchBaseOffset(header, 0) };
  const bytes = regionEnd.endBytes - positionBytes;
  return bytes < lengthBytes / 2 ? null : regionEnd;
}
