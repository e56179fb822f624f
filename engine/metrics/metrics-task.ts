import type { NodeId } from '../base/brands.ts';
import type { CertificateExpiry, StoreWarning } from '../base/tls.ts';
import type { MetadataDescription, SegmentMessage } from '../metadata/columns/shared-metadata.ts';
import type { OtlpSettings } from '../metadata/config/otlp-settings.ts';
import type { ReplicationRates } from '../threads/shared-rate.ts';

/** The start data of the thread that serves metrics: plain data and shared memory. */
export interface MetricsTask {
  /** Null: metrics are only exported. */
  readonly listener: { readonly host: string; readonly port: number } | null;
  /** The address of the JMX exporter's agent, on which metrics are served too. */
  readonly exporter: MetricsTask['listener'];
  readonly otlp: OtlpSettings | null;
  /** Additional host names that the listener accepts. */
  readonly allowedHosts: readonly string[];
  /** millrace.metrics.token.file; empty if metrics need no token. */
  readonly tokenFile: string;
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly version: string;
  /** millrace.machine; empty if it is unknown. */
  readonly machine: string;
  readonly hasSafeShutdown: boolean;
  readonly shards: number;
  readonly maxPartitions: number;
  readonly measuresLag: boolean;
  readonly lagNames: readonly string[];
  readonly servesStrimzi: boolean;
  /** Null if client telemetry is disabled. */
  readonly maxClientSeries: number | null;
  /** When the process started, in milliseconds since 1970. */
  readonly startedAtMs: number;
  readonly listeners: readonly string[];
  /** Cells of the shards, then of the coordinator. */
  readonly threads: readonly SharedArrayBuffer[];
  readonly node: SharedArrayBuffer;
  readonly replicationRates: ReplicationRates;
  readonly metadata: MetadataDescription;
  readonly certificates: readonly CertificateExpiry[];
  readonly storeWarnings: readonly StoreWarning[];
  readonly quorumWarnings: readonly string[];
  readonly directories: readonly {
    readonly path: string;
    readonly state: SharedArrayBuffer;
    readonly logs: SharedArrayBuffer;
  }[];
}

/** Messages from the coordinator to the thread. */
export type MetricsCommand =
  | { readonly kind: 'segments'; readonly segments: readonly SegmentMessage[] }
  | {
      readonly kind: 'certificates';
      readonly certificates: readonly CertificateExpiry[];
      readonly storeWarnings: readonly StoreWarning[];
    }
  | { readonly kind: 'quorumWarnings'; readonly warnings: readonly string[] }
  | { readonly kind: 'close' };
