import type { NodeId } from '../base/brands.ts';
import type { DirectoryHealth } from '../base/directory-health.ts';
import type { CertificateExpiry, StoreWarning } from '../base/tls.ts';
import type { SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import type { MirrorReport } from '../protocol/mirror-report.ts';
import type { TierReport } from '../protocol/tier-report.ts';
import type { TrafficReport } from '../protocol/traffic-report.ts';
import type { ClientMetrics } from './client-metrics.ts';
import type { LagReport } from './lag.ts';
import type { MetadataReader } from './metadata-reader.ts';
import type { NodeCells } from './node-cells.ts';
import type { RecentSums } from './recent-sums.ts';
import type { ShareMetrics } from './share-activity.ts';

/** The inputs of all metrics: shared memory, and earlier readings of it. */
export interface MetricsSource {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly version: string;
  /** millrace.machine; absent or empty if it is unknown. */
  readonly machine?: string;
  readonly hasSafeShutdown?: boolean;
  /** The maximum number of shards of the node: see `runningShards`. */
  readonly shards: number;
  /** Cells of the shards, then of the coordinator. */
  readonly threads: readonly Float64Array[];
  /** Names of listeners, in the order in which threads count them. */
  readonly listeners: readonly string[];
  readonly node: NodeCells;
  readonly metadata: SharedMetadata;
  readonly reader: MetadataReader;
  readonly recent: RecentSums;
  readonly throttled: ThrottledRates;
  readonly directories: readonly DirectorySource[];
  /** How many partitions get metrics of their own. */
  readonly maxPartitions: number;
  /** The exporters whose names are used for the lag metrics. */
  readonly lagNames: readonly string[];
  /** Whether the partitions get the further metrics of Strimzi's dashboards. */
  readonly servesStrimzi?: boolean;
  lag(sharedMs: number): LagReport;
  /** Absent if the shards are not queried. */
  shares?(sharedMs: number): ShareMetrics;
  /** By shard. One that did not respond has no report. */
  readonly traffic?: ReadonlyMap<number, TrafficReport>;
  /** Absent unless client telemetry is enabled. */
  readonly clients: ClientMetrics | undefined;
  /** The latest report of the remote thread; there is none unless tiered storage is on. */
  readonly tier?: () => TierReport | undefined;
  /** The latest reports of the mirror thread. */
  readonly mirrors?: () => readonly MirrorReport[];
  readonly certificates?: () => readonly CertificateExpiry[];
  readonly storeWarnings?: () => readonly StoreWarning[];
  /** What the node waits for in the metadata quorum, and whether metadata was lost. */
  readonly quorumWarnings?: () => readonly string[];
  /** Absent unless metrics are exported over OTLP. */
  readonly exports: { sent: number; failed: number } | undefined;
}

export function runningShards({ shards, node }: Pick<MetricsSource, 'shards' | 'node'>): number {
  return shards - node.get('unstartedShards');
}

/** The rates of throttled replication in bytes per second (KIP-73). */
export interface ThrottledRates {
  leader(): number;
  follower(): number;
}

export interface DirectorySource {
  readonly path: string;
  isOnline(): boolean;
  logs(): number;
  readonly health?: DirectoryHealth | undefined;
  /** The space on the directory's file system. Undefined if unknown, as for an offline directory. */
  space(): { readonly totalBytes: number; readonly usableBytes: number } | undefined;
}

/** The time of the scrape. */
export interface MetricsMoment {
  /** The time on the clock that all threads share. */
  readonly sharedMs: number;
  readonly wallMs: number;
}
