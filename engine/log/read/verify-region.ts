import { batchBaseOffset, batchLastOffset } from '../../protocol/records/batch-view.ts';
import { type BatchVisitor, scanBatches, scanRequest } from '../segments/batch-scanner.ts';
import type { LogState } from '../state/log-state.ts';
import { beginsAtBatch, type ReadLocation } from './reader.ts';

/** The end of a file region: its position in the segment, and the offset of the first record after it. */
export interface RegionEnd {
  readonly endBytes: number;
  readonly nextOffset: number;
}

/** The usual limit of a partition's fetch, so most regions take one read. */
const chunkBytes = 1024 * 1024;
/** The pages are cached, so nearly every scan ends before the next one begins, and one buffer serves the thread. */
let spare: Uint8Array | undefined;

/**
 * Verifies the batches that sendfile is about to give to a consumer, unless they are trusted. Reports where the region may
 * end, or null if a read must find out what is wrong with it.
 */
export function verifyRegion(
  { trusted, disk, environment }: LogState,
  location: ReadLocation,
  end: RegionEnd,
  done: (end: RegionEnd | null) => void,
) {
  const { segment, positionBytes, fetchOffset } = location;
  const nowMs = environment.clock.wallMs();
  if (trusted.isFresh(fetchOffset, nowMs) || trusted.isVerified(segment!, positionBytes, end.endBytes, nowMs))
    return done(end);
  const buffer = spare ?? new Uint8Array(chunkBytes);
  spare = undefined;
  const request = {
    ...scanRequest(segment!, positionBytes, chunkBytes, environment.checksum),
    toBytes: end.endBytes,
    fromOffset: beginsAtBatch(location) ? fetchOffset : segment!.baseOffset,
    buffer,
  };
  let nextOffset = fetchOffset;
  let beforeGap: RegionEnd | null = null;
  const visit: BatchVisitor = (bytes, at, _length, position) => {
    beforeGap = batchBaseOffset(bytes, at) > nextOffset ? { endBytes: position, nextOffset } : null;
    const lastOffset = batchLastOffset(bytes, at);
    if (lastOffset < nextOffset) return false;
    nextOffset = lastOffset + 1;
    return true;
  };
  return scanBatches(disk, request, visit, (error, _endBytes, outcome) => {
    // A read that has timed out may still write into the buffer.
    if (error === null) spare = buffer;
    // No checksum covers a base offset, so only the next batch shows that a gap is real. For the same reason,
    // `end.nextOffset` is not used: it may be from the header of a batch after the region.
    const intact = beforeGap ?? { endBytes: end.endBytes, nextOffset };
    if (error !== null || outcome !== 'end' || segment!.isGone || intact.endBytes === positionBytes) return done(null);
    trusted.noteVerified(segment!, positionBytes, intact.endBytes, nowMs);
    return done(intact);
  });
}
