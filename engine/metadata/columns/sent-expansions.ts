import type { NodeId, PartitionRow } from '../../base/brands.ts';
import { SharedTable, type TableDescription } from '../../ring/shared-columns.ts';
import { expansionColumn } from './layout.ts';

/** The latest request in which this node asked the controller to add a follower to a partition's ISR. */
export interface SentExpansion {
  /** The partition epoch that the request was based on. The metadata may not have reached it yet. */
  readonly partitionEpoch: number;
  /** Null if the controller has rejected the request. */
  readonly follower: { readonly brokerId: NodeId; readonly brokerEpoch: number } | null;
}

/**
 * The ISR expansions that the shards have sent, by partition row. A shard restarts without a new broker epoch, so the
 * controller may still commit the requests of its predecessor. Only the shard that owns a partition uses its row.
 */
export class SentExpansions {
  readonly table: SharedTable;

  constructor(table: TableDescription) {
    this.table = new SharedTable(table);
  }

  addSegment(index: number, buffer: SharedArrayBuffer): void {
    this.table.addSegment(index, buffer);
  }

  /** Null if this process has sent none. */
  of(row: PartitionRow): SentExpansion | null {
    const { table } = this;
    const partitionEpoch = ~table.readInt32(row, expansionColumn.partitionEpoch);
    if (partitionEpoch < 0) return null;
    const brokerId = ~table.readInt32(row, expansionColumn.follower);
    const brokerEpoch = table.readInt64(row, expansionColumn.brokerEpoch);
    return { partitionEpoch, follower: brokerId < 0 ? null : { brokerId, brokerEpoch } };
  }

  /** Call this before a request is sent, and when it is rejected. */
  set(row: PartitionRow, { partitionEpoch, follower }: SentExpansion): void {
    const { table } = this;
    // The thread may die between any two stores. It must leave neither a mixture of two requests, nor a gap in a retry.
    if (table.readInt32(row, expansionColumn.partitionEpoch) !== ~partitionEpoch || follower === null)
      table.setInt32(row, expansionColumn.follower, 0);
    table.setInt32(row, expansionColumn.partitionEpoch, ~partitionEpoch);
    if (follower === null) return;
    table.setInt64(row, expansionColumn.brokerEpoch, follower.brokerEpoch);
    table.setInt32(row, expansionColumn.follower, ~follower.brokerId);
  }

  /** The coordinator thread clears a row before another partition gets it. */
  clear(row: PartitionRow): void {
    if (this.of(row) !== null) this.set(row, { partitionEpoch: -1, follower: null });
  }
}
