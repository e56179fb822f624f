/** The metrics that a client has pushed (KIP-714), as plain data, because another thread reads them. */
export interface ClientPush {
  readonly instanceId: string;
  readonly clientId: string;
  readonly user: string;
  readonly intervalMs: number;
  /** The metric name prefixes that the client's subscriptions request. `*` means all. */
  readonly subscribed: readonly string[];
  /** The client is closing. */
  readonly isLast: boolean;
  /** OpenTelemetry's MetricsData in Protobuf, inflated. */
  readonly metrics: Uint8Array;
}

/** Longer names and labels of a push are truncated. */
export const longestPushedText = 200;
