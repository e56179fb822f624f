import type { DirectoryId, LeaderEpoch, NodeId, Offset, TimestampMs } from '../base/brands.ts';
import { ReasonedError } from '../base/reasoned-error.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import type { KraftUpgradeRejection } from '../raft/types.ts';

/** The snapshot contains everything below `offset`; `epoch` is the epoch of the record at `offset - 1`. */
export interface SnapshotId {
  readonly offset: Offset;
  readonly epoch: LeaderEpoch;
}

export type MetadataLogErrorReason =
  /** This node is not the leader, or not in the caller's epoch. */
  | 'not-leader'
  /** The records exceed one batch, or a string is too long for its record. Nothing was appended. */
  | 'too-large'
  /** Too many records are written and not yet committed. Nothing was appended. Try again after the next `committed`. */
  | 'backlogged';

/** A rejected append. None of its records was replayed. */
export class MetadataLogError extends ReasonedError<MetadataLogErrorReason> {
  override readonly name = 'MetadataLogError';
}

/** `__cluster_metadata-0` as its writers see it: the replicated log of one Raft quorum. */
export interface MetadataLog {
  readonly nodeId: NodeId;
  /** True between `becameLeader` and `resigned`. `append` accepts records only then. */
  isLeader(): boolean;
  /** The leader known to this node, or -1. */
  leaderId(): NodeId;
  /** The quorum's current epoch, whichever node leads it. */
  epoch(): LeaderEpoch;
  /** The offset that the next appended record will have. */
  endOffset(): Offset;
  /** Records below it are committed and durable; -1 until this node has heard of a leader since its start. */
  highWatermark(): Offset;
  /**
   * Appends `records` as one atomic batch. They are replayed to every listener before the call returns, but take effect
   * in responses, shared tables and snapshots only once `committed` passes the returned offset.
   *
   * @param epoch the caller's leader epoch, from `becameLeader`.
   * @param continues the records complete a partly appended change, so they bypass the limit on uncommitted records.
   * @returns the offset of the last record.
   * @throws MetadataLogError
   */
  append(epoch: LeaderEpoch, records: readonly MetadataRecord[], continues?: boolean): Offset;
  /** Resigns if this node is still the leader in `epoch`. `resigned` follows, in this or a later turn. */
  resign(epoch: LeaderEpoch): void;
  /** Asks for a snapshot at the next committed offset, even if the configured limits do not require one yet. */
  requestSnapshot(): void;
  /** The newest complete snapshot, if any. */
  latestSnapshot(): SnapshotId | null;
  /** Finalized level of the feature kraft.version, which the log itself stores. */
  readonly kraftVersion: number;
  /** Why kraft.version cannot be set to this level (KIP-853); null if it can, or already is. */
  kraftUpgradeError(level: number): KraftUpgradeRejection | null;
  /**
   * Sets kraft.version to the level, and moves the voters from the configuration into the log, as one batch.
   *
   * @throws MetadataLogError
   */
  upgradeKraftVersion(epoch: LeaderEpoch, level: number): void;
  /** The data for DescribeQuorum; null if this node does not lead. */
  describeQuorum(): QuorumDescription | null;
  /** Listeners get everything from the newest snapshot on, in the order of registration. Register before the start. */
  register(listener: MetadataListener): void;
}

/**
 * A listener that follows the metadata log. Its calls are on one thread and never nested, except for `replay` within
 * `append`.
 *
 * Order: [beginSnapshot replay* endSnapshot] (replay* committed)* and so on. On a follower, records are replayed when
 * they are committed. On the leader they are replayed as they are written, and `committed` follows. So everything
 * replayed beyond the last `committed` is an overlay: the controller's decisions see it, clients do not, and `resigned`
 * drops it.
 */
export interface MetadataListener {
  /** One record. Within a snapshot `offset` is the last offset that the snapshot contains. */
  replay(record: MetadataRecord, offset: Offset, epoch: LeaderEpoch): void;
  /**
   * Records below `highWatermark` are committed. `lastEpoch` and `lastTimestampMs` describe the last committed batch.
   */
  committed(highWatermark: Offset, lastEpoch: LeaderEpoch, lastTimestampMs: TimestampMs): void;
  /** Forget all state: the records until `endSnapshot` are the whole new state. They may come over several turns. */
  beginSnapshot(id: SnapshotId): void;
  endSnapshot(id: SnapshotId, lastTimestampMs: TimestampMs): void;
  /** Another node leads now, or none (-1). */
  leaderChanged(leaderId: NodeId, epoch: LeaderEpoch): void;
  /** This node leads, and all records of earlier epochs have been replayed and committed. */
  becameLeader(epoch: LeaderEpoch): void;
  /**
   * This node is no longer the leader. Drop records replayed beyond the last `committed`, since their offsets may be
   * reused.
   */
  resigned(epoch: LeaderEpoch): void;
  /**
   * The last committed record is inside a metadata transaction (KIP-868), so the snapshot state does not include it.
   */
  readonly isInTransaction: boolean;
  /**
   * The state at the last `committed`, as records in replay order; null for stateless listeners. The iterator is
   * consumed over many turns while replay continues, but must reflect the state at the time of the call. `return()` is
   * called if it is abandoned.
   */
  snapshotRecords(): Iterator<MetadataRecord> | null;
}

export interface QuorumDescription {
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly highWatermark: Offset;
  readonly voters: readonly QuorumReplica[];
  readonly observers: readonly QuorumReplica[];
  /** The voters' endpoints from the voter set. Empty for static voters with unknown listeners. */
  readonly nodes: readonly QuorumNode[];
}

export interface QuorumReplica {
  readonly id: NodeId;
  /** The zero uuid if unknown. */
  readonly directoryId: DirectoryId;
  readonly logEndOffset: Offset;
  /** Wall clock, -1 if unknown. */
  readonly lastFetchTimestampMs: TimestampMs;
  readonly lastCaughtUpTimestampMs: TimestampMs;
}

export interface QuorumNode {
  readonly id: NodeId;
  readonly listeners: readonly QuorumListener[];
}

export interface QuorumListener {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}
