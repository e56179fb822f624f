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
  /** This node does not lead, or no longer leads in the epoch in which the caller decided. */
  | 'not-leader'
  /** The records do not fit one batch, or a text does not fit its record. Nothing was appended. */
  | 'too-large'
  /** Too many records are written and not yet committed. Nothing was appended. Try again after the next `committed`. */
  | 'backlogged';

/** An append that did not happen. No record of it was replayed. */
export class MetadataLogError extends ReasonedError<MetadataLogErrorReason> {
  override readonly name = 'MetadataLogError';
}

/** `__cluster_metadata-0` as its writers see it: the replicated log of one Raft quorum. */
export interface MetadataLog {
  readonly nodeId: NodeId;
  /** True between `becameLeader` and `resigned`, the only time in which `append` takes records. */
  isLeader(): boolean;
  /** The leader as far as this node knows, -1 for none. */
  leaderId(): NodeId;
  /** The quorum's current epoch, whichever node leads it. */
  epoch(): LeaderEpoch;
  /** The offset that the next appended record will have. */
  endOffset(): Offset;
  /** Records below it are committed and durable; -1 until this node has heard of a leader since its start. */
  highWatermark(): Offset;
  /**
   * Appends `records` as one batch, which becomes visible wholly or not at all. They are replayed to every listener
   * before the call returns; they count (responses, shared tables, snapshots) once `committed` passes the returned
   * offset.
   *
   * @param epoch the epoch that the caller decided in, as `becameLeader` gave it.
   * @param continues the records complete a change whose first records are already appended: they are taken however
   * much is not committed yet.
   * @returns the offset of the last record.
   * @throws MetadataLogError
   */
  append(epoch: LeaderEpoch, records: readonly MetadataRecord[], continues?: boolean): Offset;
  /** Gives up leadership if it is still that of `epoch`; `resigned` follows, in this or a later turn. */
  resign(epoch: LeaderEpoch): void;
  /** Asks for a snapshot at the next committed offset, even if the configured limits do not require one yet. */
  requestSnapshot(): void;
  /** The newest complete snapshot, if any. */
  latestSnapshot(): SnapshotId | null;
  /** Finalized level of the feature kraft.version, which the log itself stores. */
  readonly kraftVersion: number;
  /** Why kraft.version cannot have this level (KIP-853). Null: it can, or already has it. */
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
  /** Records below `highWatermark` are committed. `lastEpoch`, `lastTimestampMs`: those of the last batch below it. */
  committed(highWatermark: Offset, lastEpoch: LeaderEpoch, lastTimestampMs: TimestampMs): void;
  /** Forget all state: the records until `endSnapshot` are the whole new state. They may come over several turns. */
  beginSnapshot(id: SnapshotId): void;
  endSnapshot(id: SnapshotId, lastTimestampMs: TimestampMs): void;
  /** Another node leads now, or none (-1). */
  leaderChanged(leaderId: NodeId, epoch: LeaderEpoch): void;
  /** This node leads, and all records of earlier epochs have been replayed and committed. */
  becameLeader(epoch: LeaderEpoch): void;
  /**
   * This node no longer leads. Drop what was replayed beyond the last `committed`: those offsets come again with other
   * records, or never.
   */
  resigned(epoch: LeaderEpoch): void;
  /**
   * The last committed record is within a transaction of the log (KIP-868), and not in the state that snapshots get.
   */
  readonly isInTransaction: boolean;
  /**
   * The state at the last `committed`, as records in the order in which they are to be replayed; null from listeners
   * that have no state. Records are taken over many turns while replay continues, but must show the state at the time
   * of the call. `return()` is called if not all are taken.
   */
  snapshotRecords(): Iterator<MetadataRecord> | null;
}

export interface QuorumDescription {
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly highWatermark: Offset;
  readonly voters: readonly QuorumReplica[];
  readonly observers: readonly QuorumReplica[];
  /** Where voters are reached, as far as the voter set says (empty for static voters with unknown listeners). */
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
