import type { PartitionRow } from '../base/brands.ts';
import { scalingLimits } from '../base/shard-limits.ts';
import { apiKey } from '../protocol/api-table.ts';
import type { FetchPartition } from './fetch-partition.ts';
import type { Peer } from './request.ts';

/** The frequent requests whose work stays on a home shard, wherever their connections are. */
const pinnedApis: ReadonlySet<number> = new Set([
  apiKey.OffsetCommit,
  apiKey.OffsetFetch,
  apiKey.Heartbeat,
  apiKey.ConsumerGroupHeartbeat,
  apiKey.ShareGroupHeartbeat,
  apiKey.StreamsGroupHeartbeat,
  apiKey.AddPartitionsToTxn,
  apiKey.AddOffsetsToTxn,
  apiKey.TxnOffsetCommit,
  apiKey.EndTxn,
  apiKey.ShareFetch,
  apiKey.ShareAcknowledge,
  apiKey.WriteShareGroupState,
]);

/** Stands for the connection in work that none causes, or that stays on its shard if its connection moves. */
export const noConnection = -1;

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

  noteRequest(peer: Peer, key: number): void {
    if (pinnedApis.has(key)) this.note(noConnection, -1, 0);
    if (peer.coordinator?.isBound !== true) this.note(peer.id, -1, 0);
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
