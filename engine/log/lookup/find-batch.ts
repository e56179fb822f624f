/** Finds batches in a segment for readers. A base offset is not trusted if the adjacent batches contradict it. */

import { batchBaseOffset, batchLastOffset } from '../../protocol/records/batch-view.ts';
import { type LogDone, LogError } from '../common/log-error.ts';
import type { OffsetIndex } from '../indexes/offset-index.ts';
import { type BatchVisitor, scanOrFail, scanRequest } from '../segments/batch-scanner.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { findPosition } from './index-lookup.ts';
import { returnLookupBuffer, takeLookupBuffer } from './lookup-buffers.ts';

const offsetBytes = 8;

/** `sizeBytes` 0 means that nothing was found. */
interface FoundBatch {
  readonly positionBytes: number;
  readonly sizeBytes: number;
  readonly baseOffset: number;
}

const noBatch: FoundBatch = { positionBytes: -1, sizeBytes: 0, baseOffset: Number.POSITIVE_INFINITY };

export function corruptAt(segment: Segment, positionBytes: number): LogError {
  return new LogError('corrupt', `${segment.file.path} at ${positionBytes}`);
}

/** The end of the segment, or the start of the next range that is known to be corrupt. */
export function readLimit(state: LogState, segment: Segment, positionBytes: number): number {
  return state.maintenance.corruption?.readLimit(segment, positionBytes) ?? segment.sizeBytes;
}

/** Finds the first batch whose last offset is at or after `offset`. */
export function findBatch(
  state: LogState,
  segment: Segment,
  offsets: OffsetIndex,
  offset: number,
  respond: LogDone<FoundBatch>,
): void {
  const done = segment.held(respond);
  const search = (indexedOffset: number, then: LogDone<FoundBatch>): void =>
    findPosition(state, segment, offsets, indexedOffset, (bytes) => scanFor(state, segment, bytes, offset, then));
  search(offset, (error, found) => {
    // A corrupt, too low base offset would make the scan skip the indexed batch. Scanning from its predecessor detects
    // that.
    if (error === null && found.baseOffset > offset) search(offset - 1, done);
    else done(error, found);
  });
}

function scanFor(state: LogState, segment: Segment, indexedBytes: number, offset: number, done: LogDone<FoundBatch>) {
  const afterCorruptBytes = state.maintenance.corruption?.searchStart(segment, offset) ?? 0;
  const fromBytes = Math.max(indexedBytes, afterCorruptBytes);
  const [buffer, toBytes] = [takeLookupBuffer(), readLimit(state, segment, fromBytes)];
  const request = { ...scanRequest(segment, fromBytes, buffer.length), toBytes, buffer };
  let found = noBatch;
  let expectedOffset = fromBytes === 0 ? segment.baseOffset : Number.POSITIVE_INFINITY;
  const visit: BatchVisitor = (bytes, at, sizeBytes, positionBytes) => {
    if (found !== noBatch) return false;
    const baseOffset = batchBaseOffset(bytes, at);
    const followsGap = baseOffset > expectedOffset;
    expectedOffset = batchLastOffset(bytes, at) + 1;
    if (expectedOffset > offset) found = { positionBytes, sizeBytes, baseOffset };
    // After a gap, the scanner checks one more batch, which must not overlap this one.
    return found === noBatch || followsGap;
  };
  scanOrFail(state.disk, request, visit, (error) => {
    if (error === null) returnLookupBuffer(buffer);
    const isIndexed = indexedBytes > afterCorruptBytes && found.positionBytes === indexedBytes;
    done(error ?? (isIndexed && found.baseOffset > offset ? corruptAt(segment, fromBytes) : null), found);
  });
}

/** The offset at which the log continues after `positionBytes`. `known` holds the bytes from there on that were read. */
export function offsetAt(
  state: LogState,
  segment: Segment,
  positionBytes: number,
  known: Uint8Array,
  done: LogDone<number>,
) {
  if (positionBytes >= readLimit(state, segment, positionBytes)) {
    const following = state.segments[segmentIndexFor(state.segments, segment.baseOffset) + 1];
    return done(null, following?.baseOffset ?? state.offsets.logEndOffset);
  }
  if (known.length >= offsetBytes) return done(null, batchBaseOffset(known, 0));
  const gone = () => new LogError('gone', `${segment.file.path} is gone`);
  if (state.isClosed) return done(gone(), -1);
  const bytes = new Uint8Array(offsetBytes);
  return state.disk.read(segment.file, positionBytes, bytes, false, (error) =>
    done(segment.isGone ? gone() : error, batchBaseOffset(bytes, 0)),
  );
}
