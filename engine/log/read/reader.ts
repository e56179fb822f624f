import { assert } from '../../base/assert.ts';
import { logLimits } from '../../base/limits.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { batchBaseOffset, batchMagic, batchSizeBytes, magicV2 } from '../../protocol/records/batch-view.ts';
import {
  hasBatchHeader,
  isIntactStoredBatch,
  isLegacyBatch,
  minBatchBytes,
  storedLastOffset,
} from '../../protocol/records/old-batches.ts';
import { closedError, type Finished, type LogDone, LogError } from '../common/log-error.ts';
import { corruptAt, findBatch, offsetAt, readLimit } from '../lookup/find-batch.ts';
import { missingRecords } from '../lookup/gaps.ts';
import { loadIndexes } from '../lookup/index-loader.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import type { TailRange } from '../tail/log-tail.ts';
import { tailExpiryMs } from '../tail/tail-cache.ts';

/**
 * Where a read begins and how far it may go.
 * - found: `lengthBytes` from `positionBytes` on, in one segment.
 * - empty: there is nothing between the offset and the bound.
 * - out-of-range: below the local log start or above the log end.
 */
export interface ReadLocation {
  readonly status: 'found' | 'empty' | 'out-of-range';
  readonly segment: Segment | null;
  readonly positionBytes: number;
  readonly lengthBytes: number;
  /** Size of the first batch if the lookup saw it, otherwise 0. */
  readonly firstBatchBytes: number;
  readonly fetchOffset: number;
  readonly upToOffset: number;
  /** The offset of the batch just after the range, or -1 if the end must be found by parsing the bytes. */
  readonly endOffset: number;
}

export interface ReadResult {
  /** The size of the whole batches at the start of the target buffer. */
  readonly lengthBytes: number;
  /** The offset at which the reader continues. */
  readonly nextOffset: number;
  /** Nonzero if the first batch did not fit. The caller must then locate and read again with this many bytes. */
  readonly requiredBytes: number;
}

/** The arguments of a `locate` that needs the files. */
interface Search {
  readonly offset: number;
  readonly maxBytes: number;
  readonly bound: number;
  readonly minOneBatch: boolean;
  readonly done: LogDone<ReadLocation>;
}

const outOfRange: ReadLocation = emptyLocation('out-of-range');
const nothing: ReadLocation = emptyLocation('empty');
const noResult: ReadResult = { lengthBytes: 0, nextOffset: -1, requiredBytes: 0 };

function emptyLocation(status: 'empty' | 'out-of-range'): ReadLocation {
  const none = { segment: null, positionBytes: 0, lengthBytes: 0, firstBatchBytes: 0 };
  return { status, ...none, fetchOffset: -1, upToOffset: 0, endOffset: -1 };
}

/** Reads whole batches of one segment, up to an offset that must lie between batches. */
export class LogReader {
  readonly #state: LogState;

  constructor(state: LogState) {
    this.#state = state;
  }

  /**
   * Finds the batch that contains `offset`, or the next one. `lengthBytes` is at most `maxBytes`. With `minOneBatch` it
   * covers the first batch if its size is known; otherwise `readInto` reports the size.
   */
  locate(offset: number, maxBytes: number, upToOffset: number, minOneBatch: boolean, done: LogDone<ReadLocation>) {
    const state = this.#state;
    if (state.isClosed) return done(closedError(state.directory), outOfRange);
    if (offset < state.localLogStartOffset || offset > state.offsets.logEndOffset) return done(null, outOfRange);
    const bound = Math.min(upToOffset, state.offsets.logEndOffset);
    if (offset >= bound) return done(null, nothing);
    const known = state.maintenance.corruption?.containing(offset);
    if (known !== undefined) {
      const offsets = `offsets ${known.firstOffset} to ${known.nextOffset - 1} of ${state.directory}`;
      return done(new LogError('corrupt', offsets), nothing);
    }
    const recent = this.selectTail(offset, maxBytes, bound, minOneBatch);
    // In a log that has been quiet, the file is searched, which notices a damaged header before sendfile sends it.
    const isFresh =
      recent !== null && state.environment.clock.wallMs() - recent.segment.times.writtenMs <= 2 * tailExpiryMs;
    if (isFresh) return done(null, locationOf(recent, offset, maxBytes, bound));
    const { positions } = state;
    const search = { offset, maxBytes, bound, minOneBatch, done };
    if (positions.find(offset)) return this.#finishLocate(search, positions.segment!, positions.positionBytes, 0);
    return this.#search(search, segmentIndexFor(state.segments, offset));
  }

  /** See `LogTail.select`. A log that is known to be corrupt is read from its files, which reports the corruption. */
  selectTail(offset: number, maxBytes: number, upToOffset: number, minOneBatch: boolean): TailRange | null {
    const { isClosed, maintenance, tail } = this.#state;
    return isClosed || maintenance.corruption !== null ? null : tail.select(offset, maxBytes, upToOffset, minOneBatch);
  }

  /**
   * The bytes between two offsets, without reading from disk. The count is exact in the tail. Elsewhere it is rounded up
   * to index entries, so that a response never exceeds its limit and a fetch never waits although it has enough.
   */
  bytesBetween(offset: number, upToOffset: number): number {
    const state = this.#state;
    const bound = Math.min(upToOffset, state.offsets.logEndOffset);
    if (offset >= bound) return 0;
    const exact = state.tail.bytesBetween(offset, bound);
    if (exact >= 0) return Math.max(exact, 1);
    const first = Math.max(0, segmentIndexFor(state.segments, offset));
    const last = Math.max(0, segmentIndexFor(state.segments, bound - 1));
    let bytes = this.#positionEstimate(bound, last, true) - this.#positionEstimate(offset, first);
    for (let i = first; i < last; i++) bytes += state.segments[i].sizeBytes;
    return Math.max(bytes, 1);
  }

  /**
   * Reads the located range. `target` should have `location.lengthBytes`; a shorter one gets fewer batches.
   *
   * @param verifies ends the read before a batch that fails its CRC, for a reader that may not check that itself.
   */
  readInto(location: ReadLocation, target: Uint8Array, done: LogDone<ReadResult>, verifies = false) {
    const state = this.#state;
    const segment = location.segment;
    assert(segment !== null, 'a read needs a location');
    if (segment.isGone || state.isClosed) return done(new LogError('gone', `${segment.file.path} is gone`), noResult);
    const length = Math.min(location.lengthBytes, target.length);
    const tail = this.selectTail(location.fetchOffset, length, location.upToOffset, false);
    if (tail !== null && tail.lengthBytes > 0) {
      if (tail.isKept) {
        tail.copyTo(target, 0);
        return done(null, { lengthBytes: tail.lengthBytes, nextOffset: tail.nextOffset, requiredBytes: 0 });
      }
      state.tail.wasMissed(tail.lengthBytes);
    }
    const into = length === target.length ? target : target.subarray(0, length);
    const recent = isRecent(state, segment, location.positionBytes);
    state.disk.read(segment.file, location.positionBytes, into, recent, (error, read) => {
      // The file may be removed by now, which is not a failure of the disk.
      if (segment.isGone) return done(new LogError('gone', `${segment.file.path} is gone`), noResult);
      if (error !== null) return done(error, noResult);
      // Otherwise a reader would retry forever on a file that was truncated.
      if (read < length && location.positionBytes + read < segment.sizeBytes) {
        const where = `${segment.file.path} ends at ${location.positionBytes + read} instead of ${segment.sizeBytes}`;
        return done(new LogError('corrupt', where), noResult);
      }
      // Positions from the tail say nothing about the file, so its headers are checked.
      const checksCrcs = verifies && !state.trusted.isFresh(location.fetchOffset, state.environment.clock.wallMs());
      if (!checksCrcs && tail === null && read === location.lengthBytes && location.endOffset >= 0)
        return this.#endRead(location, read, location.endOffset, done);
      return this.#wholeBatches(location, into, read, checksCrcs, done);
    });
  }

  /** Fills `target` from the located batch, `skipBytes` after its start. */
  readPart({ segment, positionBytes }: ReadLocation, skipBytes: number, target: Uint8Array, done: Finished) {
    const state = this.#state;
    assert(segment !== null, 'a read needs a location');
    const gone = () => done(new LogError('gone', `${segment.file.path} is gone`));
    if (segment.isGone || state.isClosed) return gone();
    const from = positionBytes + skipBytes;
    state.disk.read(segment.file, from, target, isRecent(state, segment, from), (error, read) => {
      if (segment.isGone) return gone();
      return done(error ?? (read < target.length ? new LogError('corrupt', `${segment.file.path} at ${from}`) : null));
    });
  }

  #wholeBatches(
    location: ReadLocation,
    bytes: Uint8Array,
    read: number,
    checksCrcs: boolean,
    done: LogDone<ReadResult>,
  ) {
    const segment = location.segment!;
    const { checksum } = this.#state.environment;
    let at = 0;
    let nextOffset = location.fetchOffset;
    // Where the last batch begins, if a gap precedes it, and the offset at which that gap begins.
    let gapAt = -1;
    let gapOffset = -1;
    while (hasBatchHeader(bytes, at, read)) {
      const size = batchSizeBytes(bytes, at);
      const lastOffset = storedLastOffset(bytes, at);
      if (at + size > read || lastOffset >= location.upToOffset) break;
      const baseOffset = batchBaseOffset(bytes, at);
      const failsCrc = checksCrcs && (batchMagic(bytes, at) > magicV2 || !isIntactStoredBatch(bytes, at, checksum));
      const mayBeginEarlier = at === 0 && !(checksCrcs && beginsAtBatch(location));
      if (failsCrc || size < minBatchBytes(bytes, at) || (mayBeginEarlier ? lastOffset : baseOffset) < nextOffset) {
        // The repair may then be done before the reader asks for this batch.
        if (failsCrc && at > 0) this.#state.suspect(nextOffset);
        // The good batches before this one are returned. The next read begins here and reports the problem.
        if (at > 0) break;
        return done(corruptAt(segment, location.positionBytes), noResult);
      }
      gapAt = baseOffset > nextOffset && !isLegacyBatch(bytes, at) ? at : -1;
      gapOffset = nextOffset;
      nextOffset = lastOffset + 1;
      at += size;
    }
    if (at === 0) return this.#tooSmall(location, segment, bytes, read, done);
    if (gapAt < 0) return this.#endRead(location, at, nextOffset, done);
    // No checksum covers a base offset, so only the next batch shows that the gap is real.
    return offsetAt(this.#state, segment, location.positionBytes + at, bytes.subarray(at, read), (error, following) => {
      if (error !== null) done(error, noResult);
      else if (following >= nextOffset) this.#endRead(location, at, nextOffset, done);
      else if (gapAt > 0) this.#endRead(location, gapAt, gapOffset, done);
      else done(corruptAt(segment, location.positionBytes), noResult);
    });
  }

  #endRead(location: ReadLocation, lengthBytes: number, nextOffset: number, done: LogDone<ReadResult>) {
    this.#state.positions.remember(nextOffset, location.segment!, location.positionBytes + lengthBytes);
    done(null, { lengthBytes, nextOffset, requiredBytes: 0 });
  }

  /** Not even the first batch fits: it extends beyond the bound, is larger than the target, or is not a batch. */
  #tooSmall(location: ReadLocation, segment: Segment, bytes: Uint8Array, read: number, done: LogDone<ReadResult>) {
    const rest = segment.sizeBytes - location.positionBytes;
    const corrupt = () => done(corruptAt(segment, location.positionBytes), noResult);
    if (!hasBatchHeader(bytes, 0, read)) {
      const headerBytes = Math.min(batchHeaderBytes, rest);
      return read < headerBytes ? done(null, { ...noResult, requiredBytes: headerBytes }) : corrupt();
    }
    const size = batchSizeBytes(bytes, 0);
    if (size < minBatchBytes(bytes, 0) || size > rest || storedLastOffset(bytes, 0) >= this.#state.offsets.logEndOffset)
      return corrupt();
    if (size <= read) return done(null, noResult);
    return done(null, { ...noResult, requiredBytes: size });
  }

  /** Finds the offset with the index, then batch by batch. If cleaning left a gap, it continues in the next segment. */
  #search(search: Search, segmentAt: number) {
    const { offset, maxBytes, bound, minOneBatch, done } = search;
    const state = this.#state;
    const segment = state.segments[Math.max(0, segmentAt)];
    if (segment === undefined || segment.baseOffset >= bound) return done(null, nothing);
    loadIndexes(state, segment, (loadError) => {
      // Retries the lookup if the segment was replaced or deleted meanwhile.
      const again = () => this.locate(offset, maxBytes, bound, minOneBatch, done);
      if (segment.isGone) return again();
      if (loadError !== null) return done(loadError, nothing);
      if (segment.indexes === null) return done(new LogError('gone', segment.file.path), nothing);
      findBatch(state, segment, segment.indexes.offsets, offset, (error, batch) => {
        if (segment.isGone) return again();
        if (error !== null) return done(error, nothing);
        if (batch.sizeBytes > 0) return this.#finishLocate(search, segment, batch.positionBytes, batch.sizeBytes);
        const next = state.segments.indexOf(segment) + 1;
        if (next >= state.segments.length) return done(null, nothing);
        const missing = missingRecords(state, segment, offset);
        if (missing !== null) return done(missing, nothing);
        // This log's cleaner has not made the gap, so the other replicas are asked about it.
        if (offset >= state.offsets.cleanedOffset && !segment.wasGapReported) {
          segment.noteGapReport();
          state.suspect(segment.baseOffset);
        }
        return this.#search(search, next);
      });
    });
  }

  #finishLocate(search: Search, from: Segment, position: number, firstBatchBytes: number) {
    const { offset, maxBytes, bound, minOneBatch, done } = search;
    const state = this.#state;
    let segment = from;
    let positionBytes = position;
    if (positionBytes >= segment.sizeBytes) {
      let next = state.segments.indexOf(segment) + 1;
      while (next < state.segments.length && state.segments[next].sizeBytes === 0) next++;
      if (next === 0 || next >= state.segments.length) return done(null, nothing);
      // After a gap the next segment begins later, and if the segments overlap, it begins earlier.
      if (state.segments[next].baseOffset !== offset)
        return this.#search(search, segmentIndexFor(state.segments, offset));
      segment = state.segments[next];
      positionBytes = 0;
      state.positions.remember(offset, segment, 0);
    }
    let limitBytes = readLimit(state, segment, positionBytes);
    if (limitBytes <= positionBytes) return done(corruptAt(segment, positionBytes), nothing);
    let endOffset = -1;
    const boundBytes = this.#knownPosition(bound, segment);
    if (boundBytes >= 0 && boundBytes <= limitBytes) {
      limitBytes = boundBytes;
      endOffset = bound;
    }
    const rest = limitBytes - positionBytes;
    let lengthBytes = Math.min(maxBytes, rest);
    if (minOneBatch && lengthBytes < firstBatchBytes) lengthBytes = Math.min(firstBatchBytes, rest);
    if (lengthBytes < rest) endOffset = -1;
    if (rest <= 0) return done(null, nothing);
    return done(null, {
      status: 'found',
      segment,
      positionBytes,
      lengthBytes,
      firstBatchBytes,
      fetchOffset: offset,
      upToOffset: bound,
      endOffset,
    });
  }

  /** The position in `segment` of the batch that begins at `offset`, or -1 if it would take a lookup. */
  #knownPosition(offset: number, segment: Segment): number {
    const state = this.#state;
    if (state.positions.find(offset) && state.positions.segment === segment) return state.positions.positionBytes;
    return state.tail.positionIn(segment, offset);
  }

  #positionEstimate(offset: number, segmentAt: number, isEnd = false): number {
    const state = this.#state;
    const segment = state.segments[segmentAt];
    if (offset >= state.offsets.logEndOffset) return segment.sizeBytes;
    const known = this.#knownPosition(offset, segment);
    if (known >= 0) return known;
    const offsets = segment.indexes?.offsets;
    return isEnd ? (offsets?.endPositionFor(offset) ?? segment.sizeBytes) : (offsets?.positionFor(offset) ?? 0);
  }
}

/** If not even the first batch is within the limits, `readInto` finds out why. */
function locationOf(range: TailRange, fetchOffset: number, maxBytes: number, upToOffset: number): ReadLocation {
  const { segment, positionBytes, firstBatchBytes } = range;
  const isEmpty = range.lengthBytes === 0;
  const lengthBytes = isEmpty ? Math.min(maxBytes, firstBatchBytes) : range.lengthBytes;
  const endOffset = isEmpty ? -1 : range.nextOffset;
  return { status: 'found', segment, positionBytes, lengthBytes, firstBatchBytes, fetchOffset, upToOffset, endOffset };
}

/**
 * Whether the location continues where a read or a segment has ended. Its first batch then cannot begin before the fetch
 * offset, unless its base offset is corrupt, in which case a consumer would skip records.
 */
export function beginsAtBatch({ firstBatchBytes }: ReadLocation): boolean {
  return firstBatchBytes === 0;
}

/** Whether the bytes are among the last that this process wrote to the log. The disk takes that only as a hint. */
export function isRecent(state: LogState, segment: Segment, positionBytes: number): boolean {
  const appendedBytes = segment.size.appendedAt(positionBytes);
  return appendedBytes >= 0 && state.activity.appendedBytes - appendedBytes <= logLimits.recentBytes;
}
