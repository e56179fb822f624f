import type { BrokerLoad } from '../protocol/load-report.ts';
import type { TierStatusResponse } from '../protocol/tier-report.ts';
import type { ReadPosition, Unread } from '../protocol/unread-times.ts';
import type { ClientTelemetry } from './client-telemetry.ts';
import type { TrafficCounts } from './traffic-counts.ts';

/** What a shard does for those that watch the node. */
export interface WatchServices {
  /** Absent unless the load was asked for lately, so that requests are not counted in vain. */
  readonly traffic: TrafficCounts | undefined;
  /** Absent unless the node takes the metrics of clients. */
  readonly telemetry: ClientTelemetry | undefined;
  /** Asks all shards. */
  load(withGroups: boolean, onResponse: (load: BrokerLoad) => void): void;
  /** Null: tiered storage is off. */
  tierStatus(onResponse: (response: TierStatusResponse | null) => void): void;
  /** For each position what follows it, or an error code. This node must lead the partitions. */
  unreadHere(positions: readonly ReadPosition[], onResponse: (unread: readonly (Unread | number)[]) => void): void;
}
