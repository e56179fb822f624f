/** The recent use of one quota by the clients that share it. */
export interface QuotaUse {
  readonly key: string;
  /** Empty if all users, or all client IDs, share the quota. */
  readonly user: string;
  readonly clientId: string;
  perSecond: number;
  requests: number;
  /** Summed over `requests`. */
  throttleMs: number;
}

export interface SoftwareConnections {
  readonly labels: readonly [name: string, version: string, listener: string];
  count: number;
}

/** The metrics of a shard that are computed for each scrape. */
export interface TrafficReport {
  readonly quotas: readonly QuotaUse[];
  /** Requests of clients that `quotas` had no room for, since the shard started. */
  readonly untrackedRequests: number;
  readonly software: readonly SoftwareConnections[];
  /** Connections with responses that the kernel has not accepted yet. */
  readonly sendingConnections: number;
  /** Infinity if the shard follows no partition. */
  readonly minFetchRate: number;
}
