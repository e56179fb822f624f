import type { LeaderEpoch, Offset, PartitionRow } from '../../base/brands.ts';
import type { SharedTable } from '../../ring/shared-columns.ts';
import { runtimeColumn } from './layout.ts';

export type ListedKind = 'logStartOffset' | 'highWatermark' | 'lastStableOffset';

/** An offset as ListOffsets reports it to a consumer. */
export interface ListedOffset {
  offset: Offset;
  leaderEpoch: LeaderEpoch;
}

/**
 * The earliest and latest offsets of the leaders in the runtime rows, from which any shard responds to ListOffsets.
 *
 * A row is listed only while its owner would give a consumer exactly these offsets. The owner unlists it before any
 * change other than a rise of the high watermark or the last stable offset. The row's sequence is odd from then until it
 * is listed again, so a reader notices every such change.
 */
export class ListedOffsets {
  private readonly table: SharedTable;

  constructor(runtimeTable: SharedTable) {
    this.table = runtimeTable;
  }

  /** Returns false unless the row is listed in this leader epoch. The owner must then be asked. */
  read(row: PartitionRow, leaderEpoch: LeaderEpoch, kind: ListedKind, into: ListedOffset): boolean {
    const { table } = this;
    const sequence = table.sequenceOf(row);
    if ((sequence & 1) !== 0 || table.readInt32(row, runtimeColumn.listedEpoch) !== ~leaderEpoch) return false;
    into.leaderEpoch = kind === 'logStartOffset' ? table.readInt32(row, runtimeColumn.logStartEpoch) : leaderEpoch;
    into.offset = table.readInt64(row, runtimeColumn[kind]);
    return table.sequenceOf(row) === sequence;
  }

  // --- called by the owning shard

  /** The row's log start offset and high watermark must be current. */
  list(row: PartitionRow, leaderEpoch: LeaderEpoch, logStartEpoch: LeaderEpoch, lastStableOffset: Offset): void {
    const { table } = this;
    table.begin(row);
    table.setInt32(row, runtimeColumn.listedEpoch, ~leaderEpoch);
    table.setInt32(row, runtimeColumn.logStartEpoch, logStartEpoch);
    this.setLastStableOffset(row, lastStableOffset);
    table.end(row);
  }

  setLastStableOffset(row: PartitionRow, offset: Offset): void {
    this.table.setInt64(row, runtimeColumn.lastStableOffset, offset);
  }

  unlist(row: PartitionRow): void {
    // A row that was never written takes no memory.
    if (this.table.readInt32(row, runtimeColumn.listedEpoch) !== 0) this.table.begin(row);
  }
}
