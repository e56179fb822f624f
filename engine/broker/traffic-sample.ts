import type { PartitionRow } from '../base/brands.ts';
import { scalingLimits } from '../base/shard-limits.ts';
import type { FetchPartition } from './fetch-partition.ts';

/** The cost of requests by connection and partition, sampled briefly before a shard is split. */
export class TrafficSample {
  isRecording = false;
  private costs = new Map<number, Map<PartitionRow, number>>();
  private size = 0;

  /** A request of the connection has written or read `bytes` in the partition. Row -1 stands for the request itself. */
  note(connection: number, row: PartitionRow, bytes: number): void {
    const known = this.costs.get(connection);
    const cost = known?.get(row);
    if (cost === undefined && this.size++ >= scalingLimits.sampledFlows) return;
    this.costs.set(connection, (known ?? new Map()).set(row, (cost ?? 0) + bytes + scalingLimits.requestBytes));
  }

  recordFetch(connection: number, targets: Iterable<FetchPartition>): void {
    for (const target of targets) {
      if (target.records !== undefined) this.note(connection, target.row, target.records.lengthBytes);
    }
  }

  /** Ends the recording, and returns the costs by connection and partition. */
  take(): ReadonlyMap<number, ReadonlyMap<PartitionRow, number>> {
    const { costs } = this;
    this.isRecording = false;
    this.costs = new Map();
    this.size = 0;
    return costs;
  }
}
