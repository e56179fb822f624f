import type { Disk, DiskFile } from '../../base/disk.ts';
import type { LogConfig } from '../../base/log-config.ts';
import { offsetFileName } from '../files/file-names.ts';
import { IndexState, type SegmentIndexes } from './segment-indexes.ts';
import { SegmentSize } from './segment-size.ts';
import { SegmentTimes } from './segment-times.ts';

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

/**
 * One `.log` file: its life cycle, and the owners of its size, times and indexes. Other modules get it as `Segment`, so
 * they change it only through the operations of those owners.
 */
class LogSegment {
  readonly baseOffset: number;
  directory: string;
  readonly file: DiskFile;
  readonly size: Readonly<SegmentSize> = new SegmentSize();
  readonly times: Readonly<SegmentTimes>;
  readonly indexState: Readonly<IndexState> = new IndexState();

  /** The sealed segment's data, indexes and directory entries are durable. */
  isFlushed = false;
  /** The segment was deleted, replaced, truncated or closed: reads that were located here get `gone`. */
  isGone = false;
  /** How many lookups are reading its files now. */
  #holds = 0;
  #whenFree: (() => void)[] | null = null;

  /** The offset after its last batch, including staged ones. */
  endOffset: number;
  /** The manifest requires records up to this offset, which the file lacks; otherwise 0. */
  lackedOffset = 0;
  /** The first segment is missing, and without a manifest only other replicas can tell whether it was deleted. */
  mayBeDeleted = false;
  /** A reader has met a gap after the last batch, and has asked for it to be checked. */
  wasGapReported = false;

  constructor(directory: string, file: DiskFile, baseOffset: number, createdMs: number, rollJitterMs: number) {
    this.directory = directory;
    this.file = file;
    this.baseOffset = this.endOffset = baseOffset;
    this.times = new SegmentTimes(createdMs, rollJitterMs);
  }

  /** Bytes that readers may see. */
  get sizeBytes(): number {
    return this.size.writtenBytes;
  }

  /** Null unless they are in memory. */
  get indexes(): SegmentIndexes | null {
    return this.indexState.loaded;
  }

  get lacksRecords(): boolean {
    return this.lackedOffset > this.endOffset;
  }

  /** The offset that its batches must reach. */
  get requiredEndOffset(): number {
    return Math.max(this.endOffset, this.lackedOffset);
  }

  /** An earlier process has written the segment, so its indexes and timestamps are known only from its files. */
  found(abortCount: number | null): void {
    this.indexState.found(abortCount);
    this.times.requireCheck();
  }

  /** Recovery reads every batch again, and the replay of the producers then finds the aborts. Returns empty indexes. */
  beginRecovery(): SegmentIndexes {
    this.isFlushed = false;
    this.endAt(this.baseOffset);
    this.times.forgetBatches();
    return this.indexState.begin(this.baseOffset);
  }

  /**
   * The transaction index is known or suspected to lack entries. Whatever needs them fails until it has been verified or
   * rebuilt, which `state.suspect` starts, and so does the first reader that fails.
   */
  markAbortsIncomplete(): void {
    this.indexState.doubtAborts();
  }

  markFlushed(): void {
    this.isFlushed = true;
  }

  markGone(): void {
    this.isGone = true;
  }

  /** The log's directory was renamed. */
  moveTo(directory: string): void {
    this.directory = directory;
  }

  endAt(offset: number): void {
    this.endOffset = offset;
  }

  /** The segment lacks the records from its last batch up to `offset`, until a repair replaces it. */
  lack(offset: number, mayBeDeleted = false): void {
    this.lackedOffset = offset;
    this.mayBeDeleted = mayBeDeleted;
  }

  noteGapReport(): void {
    this.wasGapReported = true;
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
      if (this.#holds === 0) for (const run of this.#whenFree?.splice(0) ?? []) run();
      done(...response);
    };
  }

  /**
   * Calls `run`, possibly at once, when no lookup holds the segment. Call `markGone` first, so that no new lookups start.
   */
  whenFree(run: () => void): void {
    if (this.#holds === 0) run();
    else this.#whenFree = [...(this.#whenFree ?? []), run];
  }

  /**
   * Returns a new object for what is left of the segment after truncation. Operations that still use the old object
   * find it gone, and cannot mistake new records for the truncated ones.
   */
  truncateTo(sizeBytes: number, endOffset: number): Segment {
    this.markGone();
    const { createdMs, rollJitterMs } = this.times;
    const left = new LogSegment(this.directory, this.file, this.baseOffset, createdMs, rollJitterMs);
    left.endOffset = endOffset;
    left.size.import(this.size);
    left.size.truncate(sizeBytes);
    left.times.requireCheck();
    left.indexState.continueFrom(this.indexState);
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
    if (lastOffset >= this.endOffset) this.endOffset = lastOffset + 1;
    if (positionBytes === 0) this.times.noteFirstBatch(maxTimestampMs);
    this.times.noteBatch(maxTimestampMs, lastOffset);
    if (!this.indexState.countBatch(sizeBytes, indexIntervalBytes)) return;
    loaded.offsets.append(lastOffset, positionBytes);
    this.times.addTo(loaded.times);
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
    if (this.size.stagedBytes === 0) return false;
    if (this.size.stagedBytes > limits.segmentBytes - batchBytes) return true;
    if (this.times.isRollDue(maxTimestampMs, nowMs, maxSegmentMs(limits))) return true;
    const loaded = this.indexes;
    if (loaded === null) return false;
    return loaded.offsets.isFull(limits.segmentIndexBytes) || loaded.times.isFull(limits.segmentIndexBytes);
  }

  /** The segment as plain data, for `importSegment` on another thread. */
  export(isActive: boolean) {
    const { baseOffset, isFlushed, endOffset, lackedOffset, mayBeDeleted, wasGapReported } = this;
    return {
      baseOffset,
      path: this.file.path,
      size: this.size.export(),
      times: this.times.export(),
      indexState: this.indexState.export(isActive || !isFlushed),
      fields: { isFlushed, endOffset, lackedOffset, mayBeDeleted, wasGapReported },
    };
  }
}

export type Segment = Readonly<LogSegment>;
export type SegmentData = ReturnType<Segment['export']>;

/** An empty segment, whose indexes are not loaded. */
export function createSegment(
  directory: string,
  file: DiskFile,
  baseOffset: number,
  nowMs: number,
  rollJitterMs = 0,
): Segment {
  return new LogSegment(directory, file, baseOffset, nowMs, rollJitterMs);
}

export function importSegment(disk: Disk, directory: string, data: SegmentData): Segment {
  const segment = createSegment(directory, disk.file(data.path), data.baseOffset, data.times.createdMs);
  segment.size.import(data.size);
  segment.times.import(data.times);
  segment.indexState.import(data.baseOffset, data.indexState);
  return Object.assign(segment, data.fields);
}

/** Index of the last segment whose base offset is at or before `offset`, or -1. */
export function segmentIndexFor(segments: readonly { readonly baseOffset: number }[], offset: number): number {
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
