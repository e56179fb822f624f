/** Bounds on options and workload files, which keep the generator's memory and connections in check. */
export const limits = {
  recordBytes: 16 * 1024 * 1024,
  /** Further lines of a payload file are not used. */
  payloadLines: 10_000,
  batchBytes: 4 * 1024 * 1024,
  /** The total across a workload's topics. */
  partitions: 100_000,
  /** Producers, or consumers over all subscriptions. */
  clients: 20_000,
  subscriptions: 1000,
  rate: 1e9,
  seconds: 86_400,
  rounds: 10_000,
  threads: 256,
  /** The maximum of `millrace.shards.max`. */
  shards: 1024,
  stressPartitions: 10_000_000,
} as const;
