/** What tiered storage needs from a log: which segments are waiting to be uploaded, and what is uploaded with each. */

import { logLimits } from '../../base/limits.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import { closedError, type Finished, type LogDone } from '../common/log-error.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import { incompleteIndexError } from '../lookup/aborted-transactions.ts';
import { loadIndexes } from '../lookup/index-loader.ts';
import { readWholeIndex } from '../lookup/index-lookup.ts';
import { confirmLargestTimestamp } from '../lookup/segment-age.ts';
import { decodeProducerSnapshot, encodeProducerSnapshot } from '../producers/producer-snapshot.ts';
import { ProducerState } from '../producers/producer-state.ts';
import { scanOrFail, scanRequest } from '../segments/batch-scanner.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

export interface SegmentBounds {
  readonly baseOffset: number;
  /** The base offset of the segment after it. */
  readonly nextOffset: number;
  readonly sizeBytes: number;
}

export interface SealedSegment extends SegmentBounds {
  /** The log directory, and the path of the segment's `.log` file within it. */
  readonly root: string;
  readonly path: string;
  readonly maxTimestampMs: number;
  readonly offsetIndex: Uint8Array;
  readonly timeIndex: Uint8Array;
  /** Null if the segment has no aborted transactions. */
  readonly transactionIndex: Uint8Array | null;
  /** The producer state after the segment's last record. */
  readonly producerSnapshot: Uint8Array;
}

export interface Backlog {
  /** Sealed segments with records that are not in the tier. */
  readonly segmentCount: number;
  readonly sealedBytes: number;
  /** `sealedBytes` plus the active segment. */
  readonly localOnlyBytes: number;
}

export class SealedSegments {
  private readonly state: LogState;
  private readonly flushSealed: () => void;

  constructor(state: LogState, flushSealed: () => void) {
    this.state = state;
    this.flushSealed = flushSealed;
  }

  get backlog(): Backlog {
    const waiting = this.state.segments.slice(this.firstWaiting(), -1);
    const sealedBytes = waiting.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const localOnlyBytes = sealedBytes + (this.state.activeSegment?.sizeBytes ?? 0);
    return { segmentCount: waiting.length, sealedBytes, localOnlyBytes };
  }

  /** Whether the segment is still in the log, and has not been cleaned, truncated or deleted. */
  has({ baseOffset, nextOffset, sizeBytes }: SegmentBounds): boolean {
    const { segments } = this.state;
    const at = segmentIndexFor(segments, baseOffset);
    if (at < 0 || segments[at].baseOffset !== baseOffset) return false;
    return segments[at].sizeBytes === sizeBytes && segments[at + 1]?.baseOffset === nextOffset;
  }

  /**
   * The oldest segment with records that are not in the tier; null if it may not be uploaded yet. It must be durable,
   * and have no open transaction and no delayed record. In a compacted log it must be clean.
   */
  next(nowMs: number, done: LogDone<SealedSegment | null>) {
    const { state } = this;
    const at = this.firstWaiting();
    const nextOffset = state.segments[at + 1]?.baseOffset ?? Number.POSITIVE_INFINITY;
    const cleanedOffset = state.config.cleanupCompact ? state.offsets.cleanedOffset : Number.POSITIVE_INFINITY;
    if (nextOffset > Math.min(state.lastStableOffset, state.offsets.keptOffset, cleanedOffset)) return done(null, null);
    const segment = state.segments[at];
    if (!segment.isFlushed) this.flushSealed();
    // Nothing removes or replaces files while `flushes` is held.
    return state.flushes.run(() => {
      const finish: LogDone<SealedSegment | null> = (error, sealed) => {
        state.flushes.release();
        done(error, sealed);
      };
      if (state.isClosed) return finish(closedError(state.directory), null);
      if (segment.isGone || !segment.isFlushed) return finish(null, null);
      // Retention in the tier relies on this timestamp.
      return confirmLargestTimestamp(state, segment, Number.POSITIVE_INFINITY, (error) => {
        if (error !== null || !this.isCopyDue(segment, nowMs)) finish(error, null);
        else describe(state, segment, nextOffset, finish);
      });
    });
  }

  private firstWaiting(): number {
    const { highestTieredOffset, logStartOffset } = this.state.offsets;
    return Math.max(0, segmentIndexFor(this.state.segments, Math.max(highestTieredOffset + 1, logStartOffset)));
  }

  /**
   * KIP-1241: reaching either limit is enough, and -1 disables a limit. A future timestamp does not delay the upload.
   */
  private isCopyDue(segment: Segment, nowMs: number): boolean {
    const { copyLagMs, copyLagBytes } = this.state.config;
    const ageMs = nowMs - segment.times.largestTimestampMs();
    if (copyLagMs >= 0 && (ageMs < 0 || ageMs >= copyLagMs)) return true;
    return copyLagBytes >= 0 && this.backlog.localOnlyBytes - segment.sizeBytes >= copyLagBytes;
  }
}

function describe(state: LogState, segment: Segment, nextOffset: number, done: LogDone<SealedSegment | null>): void {
  snapshotAt(state, nextOffset, (snapshotError, producerSnapshot) => {
    if (producerSnapshot === null) return done(snapshotError, null);
    return loadIndexes(state, segment, (error) => {
      const { baseOffset, sizeBytes, indexes } = segment;
      const failure = error ?? incompleteIndexError(segment);
      if (failure !== null || indexes === null) return done(failure, null);
      const aborts = indexes.transactions.table;
      return readWholeIndex(state, segment, indexes.offsets, (offsetError, offsetIndex) =>
        readWholeIndex(state, segment, indexes.times, (timeError, timeIndex) => {
          if (offsetError !== null || timeError !== null) return done(offsetError ?? timeError, null);
          return done(null, {
            baseOffset,
            nextOffset,
            sizeBytes,
            producerSnapshot,
            root: state.disk.root,
            path: segment.path(fileSuffix.log),
            maxTimestampMs: segment.times.largestTimestampMs(),
            offsetIndex,
            timeIndex,
            transactionIndex: aborts.count === 0 ? null : aborts.tailBytes().slice(),
          });
        }),
      );
    });
  });
}

/**
 * The snapshot at a segment's base offset. If a crash or a move lost the file, it is rebuilt from the latest earlier
 * snapshot and the batches in between, and saved.
 */
function snapshotAt(state: LogState, offset: number, done: LogDone<Uint8Array | null>): void {
  const { checksum } = state.environment;
  const producers = new ProducerState(Number.POSITIVE_INFINITY);
  let fromOffset = -1;
  let snapshot: Uint8Array | null = null;
  const load = (at: number, next: Finished) => {
    if (fromOffset >= 0) return next(null);
    return state.files.read(offsetFileName(at, fileSuffix.snapshot), logLimits.snapshotFileBytes, next, (bytes) => {
      const entries = bytes && decodeProducerSnapshot(bytes, checksum);
      if (entries === null) return next(null);
      fromOffset = at;
      if (at === offset) snapshot = bytes;
      else producers.load(entries, at);
      return next(null);
    });
  };
  const apply = (bytes: Uint8Array, at: number): boolean => {
    producers.apply(bytes, at);
    producers.highWatermarkMoved(offset);
    return true;
  };
  const replay = (segment: Segment, next: Finished) =>
    scanOrFail(state.disk, scanRequest(segment, 0, logLimits.scanChunkBytes), apply, next);
  const keep = (next: Finished) => {
    snapshot = encodeProducerSnapshot(producers.entries(), checksum);
    state.snapshots.add([offset]);
    state.files.replace(offsetFileName(offset, fileSuffix.snapshot), snapshot, next);
  };
  const before = state.segments.filter(({ baseOffset }) => baseOffset < offset);
  const bases = new Set([offset, ...before.map(({ baseOffset }) => baseOffset)]);
  const known = state.snapshots.offsets.filter((at) => bases.has(at)).reverse();
  eachInOrder(known, load, (error) => {
    if (error !== null || snapshot !== null) return done(error, snapshot);
    const between = before.filter(({ baseOffset }) => baseOffset >= fromOffset);
    return inOrder([(next) => eachInOrder(between, replay, next), keep], (failure) =>
      done(failure, failure === null ? snapshot : null),
    );
  });
}
