/** Limits of the metadata log. The others are in limits.ts. */

const kib = 1024;
const mib = 1024 * kib;

export const metadataLogLimits = {
  /** One atomic append, which is one batch; Kafka's own limit. */
  batchBytes: 8 * mib,
  /** Bytes written and not yet committed; beyond this, appends are refused. */
  uncommittedBytes: 64 * mib,
  /** One read of the log or a snapshot; larger batches are read alone. */
  readBytes: mib,
  /**
   * The same for the log's listeners, and how many commits are reported to them at a time, because they do much work
   * for each record. Larger batches are passed alone.
   */
  replayBytes: 256 * kib,
  recordsPerCommit: 2000,
  /** A batch of a snapshot that this node writes. */
  snapshotBatchBytes: 256 * kib,
  /** How long writing a snapshot may hold up the coordinator at a time. */
  snapshotSliceMs: 5,
  /** quorum-state, meta.properties, bootstrap.checkpoint. */
  smallFileBytes: mib,
  /** A voter that has not fetched for so long counts as lost. Running ones fetch twice a second. */
  silentVoterMs: 10_000,
} as const;
