/** The config resource types, by their numbers in requests and ConfigRecords (KIP-133). */
export const configResourceType = {
  unknown: 0,
  topic: 2,
  broker: 4,
  brokerLogger: 8,
  clientMetrics: 16,
  group: 32,
} as const;

/** Operations of IncrementalAlterConfigs (KIP-339). */
export const configOperation = { set: 0, delete: 1, append: 2, subtract: 3 } as const;
