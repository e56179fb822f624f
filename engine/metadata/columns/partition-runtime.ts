import type { Offset, PartitionRow, TimestampMs } from '../../base/brands.ts';
import { SharedTable, type TableDescription } from '../../ring/shared-columns.ts';
import { runtimeColumn, runtimeFlag } from './layout.ts';
import { ListedOffsets } from './listed-offsets.ts';

/** The size of a log that was found on disk but has not been opened yet. */
export const unknownSize = -1;

/** What a replica knows about records that may be missing from the end of its log. */
export const endDoubt = { none: 0, mayLackRecords: 1, lacksFlushedRecords: 2 } as const;
export type EndDoubt = (typeof endDoubt)[keyof typeof endDoubt];

/** The future log of a replica that is moving to another log directory (KIP-113). */
export interface FutureLogState {
  /** -1: there is none. */
  readonly directory: number;
  readonly isPromoting: boolean;
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  readonly recoveryPoint: Offset;
}

export const noFutureLog: FutureLogState = {
  directory: -1,
  isPromoting: false,
  endOffset: 0,
  sizeBytes: 0,
  recoveryPoint: 0,
};

/**
 * The runtime state that a partition's owning shard publishes to all threads. Only that shard writes it. Each column is
 * always safe to read, but different columns may be inconsistent with each other.
 */
export class PartitionRuntime {
  readonly listed: ListedOffsets;
  private readonly table: SharedTable;

  constructor(table: TableDescription) {
    this.table = new SharedTable(table);
    this.listed = new ListedOffsets(this.table);
  }

  addSegment(index: number, buffer: SharedArrayBuffer): void {
    this.table.addSegment(index, buffer);
  }

  /** -1: no log yet. */
  logDirectory(row: PartitionRow): number {
    return ~this.table.readInt32(row, runtimeColumn.logDirectory);
  }

  logStartOffset(row: PartitionRow): Offset {
    return this.table.readInt64(row, runtimeColumn.logStartOffset);
  }

  /** Null if there is no log yet, or if it has no summary and was not opened since the node started. */
  knownLogStartOffset(row: PartitionRow): Offset | null {
    return this.logDirectory(row) >= 0 && this.sizeBytes(row) !== unknownSize ? this.logStartOffset(row) : null;
  }

  logEndOffset(row: PartitionRow): Offset {
    return this.table.readInt64(row, runtimeColumn.logEndOffset);
  }

  highWatermark(row: PartitionRow): Offset {
    return this.table.readInt64(row, runtimeColumn.highWatermark);
  }

  /** A durable log that ends below this offset after a system crash has lost flushed records. */
  keptHighWatermark(row: PartitionRow): Offset {
    return this.table.readInt64(row, runtimeColumn.keptHighWatermark);
  }

  recoveryPoint(row: PartitionRow): Offset {
    return this.table.readInt64(row, runtimeColumn.recoveryPoint);
  }

  sizeBytes(row: PartitionRow): number {
    return this.table.readInt64(row, runtimeColumn.sizeBytes);
  }

  closedSegmentCount(row: PartitionRow): number {
    return this.table.readInt32(row, runtimeColumn.closedSegmentCount);
  }

  /** 0: not set. */
  nextRetentionMs(row: PartitionRow): TimestampMs {
    return this.table.readInt64(row, runtimeColumn.nextRetentionMs);
  }

  /** 0: not cleaned. */
  cleanedOffset(row: PartitionRow): Offset {
    return this.table.readInt64(row, runtimeColumn.cleanedOffset);
  }

  /** -1: no future log. */
  futureDirectory(row: PartitionRow): number {
    return ~this.table.readInt32(row, runtimeColumn.futureDirectory);
  }

  isPromoting(row: PartitionRow): boolean {
    return this.flags(row, runtimeFlag.isPromoting) !== 0;
  }

  futureEndOffset(row: PartitionRow): Offset {
    return this.table.readInt64(row, runtimeColumn.futureEndOffset);
  }

  futureSizeBytes(row: PartitionRow): number {
    return this.table.readInt64(row, runtimeColumn.futureSizeBytes);
  }

  futureRecoveryPoint(row: PartitionRow): Offset {
    return this.table.readInt64(row, runtimeColumn.futureRecoveryPoint);
  }

  /** The log could not be opened. */
  isUnusable(row: PartitionRow): boolean {
    return this.flags(row, runtimeFlag.isUnusable) !== 0;
  }

  endDoubt(row: PartitionRow): EndDoubt {
    return this.flags(row, runtimeFlag.endDoubt) as EndDoubt;
  }

  private flags(row: PartitionRow, mask: number): number {
    return this.table.readInt32(row, runtimeColumn.flags) & mask;
  }

  /** Visits the rows from `first` to below `end` that have a log or a future log, or once had one. */
  forEachRowWithLog(visit: (row: PartitionRow) => void, first: PartitionRow, end: PartitionRow): void {
    const last = Math.min(end, this.table.capacity);
    for (let row = first; row < last; row++) {
      const bits = this.table.readInt32(row & ~31, runtimeColumn.logBitmap) << (row & 31);
      if (bits === 0) row |= 31;
      else if (bits < 0) visit(row);
    }
  }

  // --- called by the owning shard

  private setDirectory(row: PartitionRow, column: number, index: number): void {
    if (index >= 0) this.table.setBits(row & ~31, runtimeColumn.logBitmap, 1 << (31 - (row & 31)));
    this.table.setInt32(row, column, ~index);
  }

  private setFlags(row: PartitionRow, mask: number, bits: number): void {
    this.table.setInt32(row, runtimeColumn.flags, this.flags(row, ~mask) | (bits & mask));
  }

  /** Publishes the log's end after an append. */
  setEnd(
    row: PartitionRow,
    logEndOffset: Offset,
    highWatermark: Offset,
    sizeBytes: number,
    committable?: Offset,
  ): void {
    this.table.setInt64(row, runtimeColumn.logEndOffset, logEndOffset);
    this.setHighWatermark(row, highWatermark, committable);
    this.table.setInt64(row, runtimeColumn.sizeBytes, sizeBytes);
  }

  setHighWatermark(row: PartitionRow, highWatermark: Offset, committableOffset = highWatermark): void {
    this.table.setInt64(row, runtimeColumn.highWatermark, highWatermark);
    this.table.setInt64(row, runtimeColumn.keptHighWatermark, Math.min(highWatermark, committableOffset));
  }

  /** After retention or DeleteRecords. */
  setStart(row: PartitionRow, logStartOffset: Offset, sizeBytes: number): void {
    const table = this.table;
    table.setInt64(row, runtimeColumn.logStartOffset, logStartOffset);
    table.setInt64(row, runtimeColumn.sizeBytes, sizeBytes);
  }

  setRecoveryPoint(row: PartitionRow, recoveryPoint: Offset): void {
    this.table.setInt64(row, runtimeColumn.recoveryPoint, recoveryPoint);
  }

  setClosedSegmentCount(row: PartitionRow, count: number): void {
    this.table.setInt32(row, runtimeColumn.closedSegmentCount, count);
  }

  setNextRetentionMs(row: PartitionRow, atMs: TimestampMs): void {
    this.table.setInt64(row, runtimeColumn.nextRetentionMs, atMs);
  }

  setCleanedOffset(row: PartitionRow, cleanedOffset: Offset): void {
    this.table.setInt64(row, runtimeColumn.cleanedOffset, cleanedOffset);
  }

  /** Sets the directory when the log is opened, or -1 when it is removed. */
  setLogDirectory(row: PartitionRow, index: number): void {
    this.setDirectory(row, runtimeColumn.logDirectory, index);
  }

  setUnusable(row: PartitionRow, isUnusable: boolean): void {
    this.setFlags(row, runtimeFlag.isUnusable, isUnusable ? -1 : 0);
  }

  setEndDoubt(row: PartitionRow, doubt: EndDoubt): void {
    this.setFlags(row, runtimeFlag.endDoubt, doubt);
  }

  /** Publishes all columns when a log is opened. */
  open(
    row: PartitionRow,
    log: {
      logDirectory: number;
      logStartOffset: Offset;
      logEndOffset: Offset;
      highWatermark: Offset;
      committableOffset?: Offset;
      recoveryPoint: Offset;
      sizeBytes: number;
    },
  ): void {
    const table = this.table;
    this.setLogDirectory(row, log.logDirectory);
    table.setInt64(row, runtimeColumn.logStartOffset, log.logStartOffset);
    table.setInt64(row, runtimeColumn.logEndOffset, log.logEndOffset);
    this.setHighWatermark(row, log.highWatermark, log.committableOffset);
    table.setInt64(row, runtimeColumn.recoveryPoint, log.recoveryPoint);
    table.setInt64(row, runtimeColumn.sizeBytes, log.sizeBytes);
    this.setUnusable(row, false);
  }

  /** Publishes a future log's progress. Directory -1 means that there is no future log. */
  setFuture(row: PartitionRow, future: FutureLogState): void {
    const table = this.table;
    this.setDirectory(row, runtimeColumn.futureDirectory, future.directory);
    this.setFlags(row, runtimeFlag.isPromoting, future.isPromoting ? -1 : 0);
    table.setInt64(row, runtimeColumn.futureEndOffset, future.endOffset);
    table.setInt64(row, runtimeColumn.futureSizeBytes, future.sizeBytes);
    table.setInt64(row, runtimeColumn.futureRecoveryPoint, future.recoveryPoint);
  }
}

/** The coordinator thread's side, which allocates rows and clears reused ones before they are published. */
export class PartitionRuntimeRows {
  private readonly table: SharedTable;
  private readonly onSegment: (index: number, buffer: SharedArrayBuffer) => void;

  constructor(table: TableDescription, onSegment: (index: number, buffer: SharedArrayBuffer) => void) {
    this.table = new SharedTable(table);
    this.onSegment = onSegment;
  }

  reserve(rows: number): void {
    while (rows > this.table.capacity) {
      const { index, buffer } = this.table.grow();
      this.onSegment(index, buffer);
    }
  }

  /** Zeroes the row, which represents a partition without a log. */
  clear(row: PartitionRow): void {
    for (let i = 1; i < runtimeColumn.logBitmap; i++) this.table.setInt32(row, i, 0);
  }

  describe(): TableDescription {
    return this.table.describe();
  }
}
