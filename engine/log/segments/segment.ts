import type { DiskFile } from '../../base/disk.ts';
import type { LogConfig } from '../../base/log-config.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import type { EntryTable } from '../indexes/entry-table.ts';
import { OffsetIndex } from '../indexes/offset-index.ts';
import { TimeIndex } from '../indexes/time-index.ts';
import { TransactionIndex } from '../indexes/transaction-index.ts';

/** The three indexes of a segment; the active segment always has them, and sealed ones load them when needed. */
export interface SegmentIndexes {
  readonly offsets: OffsetIndex;
  readonly times: TimeIndex;
  readonly transactions: TransactionIndex;
}

export function emptyIndexes(baseOffset: number): SegmentIndexes {
  return {
    offsets: new OffsetIndex(baseOffset),
    times: new TimeIndex(baseOffset),
    transactions: new TransactionIndex(),
  };
}

export type NamedTable = readonly [suffix: string, table: EntryTable];

/** The offset and time index, which every segment has, and which can be rebuilt from its batches. */
export function sparseTables({ offsets, times }: SegmentIndexes): NamedTable[] {
  return [
    [fileSuffix.offsetIndex, offsets.table],
    [fileSuffix.timeIndex, times.table],
  ];
}

type RollLimits = Pick<
  LogConfig,
  'segmentBytes' | 'segmentMs' | 'segmentIndexBytes' | 'cleanupCompact' | 'maxCompactionLagMs'
>;

/** An active segment is not cleaned, so in a compacted topic max.compaction.lag.ms limits its age, too. */
function maxSegmentMs(limits: RollLimits): number {
  return limits.cleanupCompact ? Math.min(limits.segmentMs, limits.maxCompactionLagMs) : limits.segmentMs;
}

/** Indexes store offsets as int32, relative to the segment's base offset. */
export const maxOffsetDelta = 0x7fff_ffff;

/** One `.log` file and its state. */
export class Segment {
  readonly baseOffset: number;
  directory: string;
  readonly file: DiskFile;
  /** Bytes that readers may see. */
  sizeBytes = 0;
  /** Bytes including a write in flight. */
  stagedBytes = 0;
  indexes: SegmentIndexes | null = null;
  /** Greatest timestamp of a batch, and the last offset of that batch; -1 while unknown or empty. */
  maxTimestampMs = -1;
  offsetOfMaxTimestamp = -1;
  /** Whether batches have confirmed that `maxTimestampMs` is not too low. They need not if this process wrote them. */
  timeCheck: 'unchecked' | 'confirmed' | 'failed' = 'confirmed';
  /** The sealed segment once had records up to this offset, as its indexes show; 0 if unknown. */
  knownEndOffset = 0;
  /** The first segment is missing, and without the leader epochs only other replicas can tell whether it was deleted. */
  mayBeDeleted = false;
  /** A reader has met a gap after the last batch, and has asked for it to be checked. */
  wasGapReported = false;
  /** Max timestamp of the segment's first batch, from which segment.ms counts; -1 while unknown. */
  firstTimestampMs = -1;
  /** The wall-clock time at which this process created or opened the segment, unless `loadCreationTime` knows better. */
  createdMs: number;
  /** The wall-clock time of this process's last append; if -1, the file's modification time is used. */
  writtenMs = -1;
  /** The jitter subtracted from segment.ms. */
  rollJitterMs = 0;
  /** No batch has a timestamp, so an empty time index is correct. */
  isTimeless = false;
  bytesSinceIndexEntry = 0;
  /** Bytes before this position were written before this process opened the log. */
  warmFromBytes = 0;
  /**
   * The bytes that this process had appended to the log before this segment, used to judge how recent a position is.
   */
  appendedBefore = 0;
  /** False if this segment's index certainly has no aborted transaction. */
  mayHaveAborts = false;
  /** The segment was deleted or truncated: reads that were located here get `gone`. */
  isGone = false;
  /** The sealed segment's data, indexes and directory entries are durable. */
  isFlushed = false;
  /** Index entries were written while the segment was active, and are not durable yet. */
  hasUnflushedIndexes = false;
  /** How many lookups are reading its files now. */
  #holds = 0;
  #whenFree: (() => void)[] = [];

  constructor(directory: string, file: DiskFile, baseOffset: number, createdMs: number) {
    this.directory = directory;
    this.file = file;
    this.baseOffset = baseOffset;
    this.createdMs = createdMs;
  }

  /**
   * Holds the segment for a lookup that reads its files in several steps. If it is deleted or replaced meanwhile, its
   * files keep their names and stay open until the last such lookup is done. Returns `done`, extended so that it also
   * releases the segment.
   */
  held<A extends unknown[]>(done: (...response: A) => void): (...response: A) => void {
    this.#holds++;
    return (...response) => {
      this.#holds--;
      if (this.#holds === 0) for (const run of this.#whenFree.splice(0)) run();
      done(...response);
    };
  }

  /**
   * Calls `run`, possibly at once, when no lookup holds the segment. Set `isGone` first, so that no new lookups start.
   */
  whenFree(run: () => void): void {
    if (this.#holds === 0) run();
    else this.#whenFree.push(run);
  }

  /**
   * Returns a new object for what is left of the segment after truncation. Operations that still use the old object
   * find it gone, and cannot mistake new records for the truncated ones.
   */
  truncateTo(sizeBytes: number): Segment {
    this.isGone = true;
    const left = new Segment(this.directory, this.file, this.baseOffset, this.createdMs);
    left.indexes = this.indexes;
    left.timeCheck = 'unchecked';
    left.sizeBytes = sizeBytes;
    left.stagedBytes = sizeBytes;
    left.rollJitterMs = this.rollJitterMs;
    left.warmFromBytes = Math.min(this.warmFromBytes, sizeBytes);
    left.appendedBefore = this.appendedBefore;
    left.mayHaveAborts = this.mayHaveAborts;
    left.hasUnflushedIndexes = this.hasUnflushedIndexes;
    return left;
  }

  path(suffix: string): string {
    return `${this.directory}/${offsetFileName(this.baseOffset, suffix)}`;
  }

  /** Notes a batch that will be written at `positionBytes`; `loaded` are this segment's indexes. */
  indexBatch(
    loaded: SegmentIndexes,
    positionBytes: number,
    sizeBytes: number,
    lastOffset: number,
    maxTimestampMs: number,
    indexIntervalBytes: number,
  ): void {
    if (positionBytes === 0) this.firstTimestampMs = maxTimestampMs;
    this.noteTimestamp(maxTimestampMs, lastOffset);
    if (this.bytesSinceIndexEntry > indexIntervalBytes) {
      loaded.offsets.append(lastOffset, positionBytes);
      loaded.times.maybeAppend(this.maxTimestampMs, this.offsetOfMaxTimestamp);
      this.bytesSinceIndexEntry = 0;
    }
    this.bytesSinceIndexEntry += sizeBytes;
  }

  /** Raises the greatest timestamp to that of the batch with this last offset. */
  noteTimestamp(timestampMs: number, lastOffset: number): void {
    if (timestampMs <= this.maxTimestampMs) return;
    this.maxTimestampMs = timestampMs;
    this.offsetOfMaxTimestamp = lastOffset;
  }

  /** Ends the time index with the max timestamp, once all batches are indexed in `loaded`. */
  sealTimeIndex(loaded: SegmentIndexes): void {
    loaded.times.maybeAppend(this.maxTimestampMs, this.offsetOfMaxTimestamp);
    this.isTimeless = this.maxTimestampMs < 0;
  }

  /** Whether a new segment must begin before a batch, by Kafka's rules. */
  mustRollFor(
    batchBytes: number,
    lastOffset: number,
    maxTimestampMs: number,
    nowMs: number,
    limits: RollLimits,
  ): boolean {
    if (lastOffset - this.baseOffset > maxOffsetDelta) return true;
    if (this.stagedBytes === 0) return false;
    if (this.stagedBytes > limits.segmentBytes - batchBytes) return true;
    const waitedMs = this.firstTimestampMs >= 0 ? maxTimestampMs - this.firstTimestampMs : nowMs - this.createdMs;
    if (waitedMs > maxSegmentMs(limits) - this.rollJitterMs) return true;
    const loaded = this.indexes;
    if (loaded === null) return false;
    return loaded.offsets.isFull(limits.segmentIndexBytes) || loaded.times.isFull(limits.segmentIndexBytes);
  }
}

/** Index of the last segment whose base offset is at or before `offset`, or -1. */
export function segmentIndexFor(segments: readonly Segment[], offset: number): number {
  let low = 0;
  let high = segments.length - 1;
  if (high >= 0 && segments[high].baseOffset <= offset) return high;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    if (segments[middle].baseOffset <= offset) low = middle + 1;
    else high = middle - 1;
  }
  return high;
}

/**
 * The time from which a segment's age counts: its greatest timestamp or, if no record has one, the last write to it.
 */
export function largestTimestampMs({ maxTimestampMs, writtenMs, createdMs }: Segment): number {
  // A corrupt time index, or nanoseconds in a batch that Apache Kafka has accepted, can give a time beyond 2^53, which
  // summaries, manifests and the responses to a mirror cannot hold.
  if (maxTimestampMs >= 0) return Math.min(maxTimestampMs, Number.MAX_SAFE_INTEGER);
  return writtenMs >= 0 ? writtenMs : createdMs;
}
