import type { PartitionRow } from '../../base/brands.ts';
import type { LogSummary } from '../../protocol/log-summary.ts';
import { SharedTable, type TableDescription } from '../../ring/shared-columns.ts';
import { summaryColumn as column } from './layout.ts';
import type { PartitionRuntime } from './partition-runtime.ts';

/**
 * - present: the log is closed, and the row has its summary.
 * - inherited: the summary is from the last process, and this one has not opened the log.
 * - unchecked, changed: the files have not been compared with the summary since the start, or differ from it.
 * - unconfirmed: the log has not been compared with its leader's since the start of either broker.
 */
export const summaryFlag = { present: 1, inherited: 2, unchecked: 4, changed: 8, unconfirmed: 16 } as const;

/** Where a row's summary is stored. A row keeps its slot, also when another partition gets the row. */
export interface SummarySlot {
  /** The index of the log directory. */
  readonly directory: number;
  readonly index: number;
}

/**
 * The summaries of closed logs, by partition row. The offsets and sizes that other threads read are in the runtime
 * columns. Only the shard that owns a partition uses its row, after the coordinator thread has filled it at the start.
 */
export class SummaryTable {
  readonly table: SharedTable;

  constructor(table: TableDescription) {
    this.table = new SharedTable(table);
  }

  addSegment(index: number, buffer: SharedArrayBuffer): void {
    this.table.addSegment(index, buffer);
  }

  has(row: PartitionRow, flag: number): boolean {
    return (this.table.readInt32(row, column.flags) & flag) !== 0;
  }

  mark(row: PartitionRow, flags: number): void {
    this.table.setBits(row, column.flags, flags);
  }

  /** Writes only if a flag is set, so that the rows of partitions without logs take no memory. */
  unmark(row: PartitionRow, flags: number): void {
    if (this.has(row, flags)) this.table.setInt32(row, column.flags, this.table.readInt32(row, column.flags) & ~flags);
  }

  clear(row: PartitionRow): void {
    this.unmark(row, ~0);
  }

  get(row: PartitionRow, runtime: PartitionRuntime): LogSummary | null {
    if (!this.has(row, summaryFlag.present)) return null;
    const { table } = this;
    return {
      logStartOffset: runtime.logStartOffset(row),
      logEndOffset: runtime.logEndOffset(row),
      lastEpoch: table.readInt32(row, column.lastEpoch),
      lastChecksum: table.readInt32(row, column.lastChecksum),
      uncleanEpoch: table.readInt32(row, column.uncleanEpoch),
      unverifiedEpoch: table.readInt32(row, column.unverifiedEpoch),
      recoveryPoint: runtime.recoveryPoint(row),
      cleanedOffset: runtime.cleanedOffset(row),
      sizeBytes: runtime.sizeBytes(row),
      segmentCount: runtime.closedSegmentCount(row),
      activeBaseOffset: table.readInt64(row, column.activeBaseOffset),
      activeBytes: table.readInt32(row, column.activeBytes),
      oldestMs: table.readInt64(row, column.oldestMs),
      oldestBytes: table.readInt32(row, column.oldestBytes),
      closedMs: table.readInt64(row, column.closedMs),
    };
  }

  set(row: PartitionRow, runtime: PartitionRuntime, summary: LogSummary): void {
    const { table } = this;
    runtime.setStart(row, summary.logStartOffset, summary.sizeBytes);
    runtime.setEnd(row, summary.logEndOffset, summary.logEndOffset, summary.sizeBytes);
    runtime.setRecoveryPoint(row, summary.recoveryPoint);
    runtime.setCleanedOffset(row, summary.cleanedOffset);
    runtime.setClosedSegmentCount(row, summary.segmentCount);
    table.setInt32(row, column.lastEpoch, summary.lastEpoch);
    table.setInt32(row, column.lastChecksum, summary.lastChecksum);
    table.setInt32(row, column.uncleanEpoch, summary.uncleanEpoch);
    table.setInt32(row, column.unverifiedEpoch, summary.unverifiedEpoch);
    table.setInt64(row, column.activeBaseOffset, summary.activeBaseOffset);
    table.setInt32(row, column.activeBytes, summary.activeBytes);
    table.setInt64(row, column.oldestMs, summary.oldestMs);
    table.setInt32(row, column.oldestBytes, summary.oldestBytes);
    table.setInt64(row, column.closedMs, summary.closedMs);
    // This comes last, because the thread may die between any two stores.
    this.mark(row, summaryFlag.present);
  }

  slotOf(row: PartitionRow): SummarySlot | null {
    const index = this.table.readInt32(row, column.slot);
    return index === 0 ? null : { directory: this.table.readInt32(row, column.slotDirectory), index };
  }

  setSlot(row: PartitionRow, { directory, index }: SummarySlot): void {
    // A thread that dies in between must not leave the slot of another row.
    this.table.setInt32(row, column.slot, 0);
    this.table.setInt32(row, column.slotDirectory, directory);
    this.table.setInt32(row, column.slot, index);
  }
}
