import type { CertificateExpiry, StoreWarning } from '../base/tls.ts';
import type { BrokerLoad } from '../protocol/load-report.ts';
import type { TierStatusResponse } from '../protocol/tier-report.ts';
import type { ReadPosition, UnreadInfo } from '../protocol/unread-times.ts';
import type { ClientTelemetry } from './client-telemetry.ts';
import type { TrafficCounts } from './traffic-counts.ts';

/** The monitoring services of a shard: load, consumer lag, tiered storage status and client telemetry. */
export interface MonitoringServices {
  /** The commit is empty if it is unknown. */
  readonly build: { readonly version: string; readonly commit: string };
  /** Absent unless the load was requested recently, so that traffic is not counted needlessly. */
  readonly traffic: TrafficCounts | undefined;
  /** Absent unless client telemetry is enabled. */
  readonly telemetry: ClientTelemetry | undefined;
  condition(): { readonly stalledReplicas: number; readonly certificates: readonly CertificateExpiry[] };
  storeWarnings(): readonly StoreWarning[];
  /** Null unless work that cannot be handed off has saturated a shard lately. */
  pinnedLoad(): { readonly shard: number; readonly recommendedShards: number } | null;
  /** Asks all shards. */
  load(withGroups: boolean, onResponse: (load: BrokerLoad) => void): void;
  /** Null: tiered storage is off. */
  tierStatus(onResponse: (response: TierStatusResponse | null) => void): void;
  /**
   * For each position, the end offset and the timestamp of the first unread record, or an error code. This node must
   * lead the partitions.
   */
  localUnread(positions: readonly ReadPosition[], onResponse: (unread: readonly (UnreadInfo | number)[]) => void): void;
}
