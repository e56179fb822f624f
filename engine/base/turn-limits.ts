/** Limits on the work of one turn of a thread's event loop, which together keep it near a millisecond. */
export const turnLimits = {
  /** After this time, a turn serves no further bulk connection. Appending what was read takes about as long again. */
  socketsMs: 0.4,
  /** A connection is a bulk connection if it has received this much in its last turn, or has more to send. */
  bulkBytes: 32 * 1024,
  /** What one connection may send in a turn. */
  sentBytes: 1024 * 1024,
  /** The same with TLS. */
  encryptedBytes: 256 * 1024,
  /** What a consumer's fetch may copy from its partitions before it yields. */
  copiedBytes: 1024 * 1024,
  /** How many partitions of a ListOffsets request are looked up before it yields. */
  lookedUpPartitions: 256,
  /** The usual length of a slice of background work. */
  sliceMs: 0.5,
  /** If turns are long, slices grow to this fraction of the time between them, so that their work is not starved. */
  sliceShare: 1 / 2,
  maxSliceMs: 10,
} as const;
