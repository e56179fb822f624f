/** Limits of the metadata log. The others are in limits.ts. */

const kib = 1024;
const mib = 1024 * kib;

export const metadataLogLimits = {
  /** The maximum size of an atomic append, which is one batch. This is Kafka's own limit. */
  batchBytes: 8 * mib,
  /** Bytes written and not yet committed; beyond this, appends are refused. */
  uncommittedBytes: 64 * mib,
  /** The read size for the log and snapshots. Larger batches are read individually. */
  readBytes: mib,
  /**
   * The read size for the log's listeners, and how many committed records they get at a time, because replay is
   * expensive. Larger batches are delivered individually.
   */
  replayBytes: 256 * kib,
  recordsPerCommit: 2000,
  /** The batch size in snapshots that this node writes. */
  snapshotBatchBytes: 256 * kib,
  /** How long writing a snapshot may block the coordinator at a time. */
  snapshotSliceMs: 5,
  /** The maximum size of quorum-state, meta.properties and bootstrap.checkpoint. */
  smallFileBytes: mib,
  /** A voter that has not fetched for this long is considered down. Healthy voters fetch twice a second. */
  silentVoterMs: 10_000,
} as const;
