/**
 * The backup format. The manifest is small, because each topic's segments, the groups and the ACLs are separate parts.
 * Parts are named by their SHA-256, so backups share the unchanged ones.
 */
import type { EntityLimits } from '#client/quotas.ts';
import type { SegmentEpoch } from '#engine/base/segment-store.ts';
import type { AclContent } from '#engine/security/acl-filter.ts';

export interface Manifest {
  /** `20261225T211300123Z-1a2b3c`: ids sort by time. */
  readonly id: string;
  readonly clusterId: string;
  /** When the ends of the partitions were read. The backup shows the cluster at this time. */
  readonly takenAtMs: number;
  readonly finishedAtMs: number;
  /** The value of `--topics`; null for a whole-cluster backup. */
  readonly selection: readonly string[] | null;
  /** An upper bound for the producer IDs of all batches and transactional IDs. Decimal; `-1` if there is none. */
  readonly highestProducerId: string;
  /** Sorted by name. Excludes Kafka's internal topics, but includes `_schemas`. */
  readonly topics: readonly TopicEntry[];
  /**
   * The IDs of Kafka's internal topics, which distinguish a rebuilt cluster from the lost one. Absent in older backups.
   */
  readonly internalTopicIds?: readonly string[];
  /** Names a GroupsPart. */
  readonly groups: PartName;
  /** Names an AccessPart. */
  readonly access: PartName;
  /** The record bytes that this backup added to the destination. */
  readonly addedBytes: number;
  /** Descriptions of what the backup lacks. `omissionsOf` selects those that make it incomplete. */
  readonly warnings: readonly string[];
}

/** The SHA-256 of the part's JSON, in hexadecimal digits. */
export type PartName = string;

export interface TopicEntry {
  readonly name: string;
  readonly id: string;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  /** Only the topic's overrides. */
  readonly configs: Readonly<Record<string, string>>;
  /** What the brokers set for the topic, and its retention even if nobody set that. Absent in older backups. */
  readonly inheritedConfigs?: Readonly<Record<string, string>>;
  readonly sizeBytes: number;
  readonly segmentCount: number;
  /** Each names a PartitionsPart; together these have all partitions, in order. */
  readonly parts: readonly PartName[];
}

export interface PartitionsPart {
  readonly partitions: readonly PartitionEntry[];
}

export interface PartitionEntry {
  readonly partition: number;
  /** The log start offset. The first segment may begin before it. */
  readonly startOffset: number;
  /** Exclusive: the high watermark. */
  readonly endOffset: number;
  /** The leader's epoch when the backup was taken. No batch has a higher one. */
  readonly leaderEpoch: number;
  /** In order; each begins where the one before ends, and the last ends at `endOffset`. */
  readonly segments: readonly SegmentEntry[];
  /**
   * Transactions without a marker below `endOffset`. The backup contains neither their commit markers nor their offset
   * commits, so a restore aborts them.
   */
  readonly openTransactions: readonly OpenTransaction[];
  /**
   * The time and size of the partition's last full copy, which determine when a compacted partition is copied afresh.
   */
  readonly base: { readonly takenAtMs: number; readonly sizeBytes: number };
}

export interface OpenTransaction {
  /** Decimal. */
  readonly producerId: string;
  readonly producerEpoch: number;
  readonly firstOffset: number;
}

/** Batches as the leader stored them, with their indexes and the final producer state. */
export interface SegmentEntry {
  readonly segmentId: string;
  /** The first batch may begin later, where compaction left a gap. */
  readonly startOffset: number;
  /** Inclusive, as in Kafka's metadata of remote segments. The last batch may end earlier. */
  readonly endOffset: number;
  readonly sizeBytes: number;
  readonly maxTimestampMs: number;
  /** The first one begins at `startOffset`. */
  readonly leaderEpochs: readonly SegmentEpoch[];
  /** Whether the segment has a transaction index. */
  readonly hasAborts: boolean;
  /** Whether the segment has delayed batches, which must not be served to consumers as stored. */
  readonly hasDelayMarks: boolean;
  /**
   * Whether compaction had removed records from the segment. Absent if unknown, as in older backups and copies from
   * tiered storage.
   */
  readonly hasGaps?: boolean;
  /** CRC-32C. Null: the server copied the segment from tiered storage, and only its batches have checksums. */
  readonly checksums: { readonly log: number; readonly indexes: number } | null;
}

export interface GroupsPart {
  readonly groups: readonly GroupEntry[];
  /** The start of `history`: the previous backup's time, or 0. */
  readonly historyFromMs: number;
  /** `history` has the last commit of each span of this length; 0 if it has every commit. */
  readonly historyStepMs: number;
  /**
   * Commits before this time may be missing because of compaction or the history limit. Absent if the history is
   * complete.
   */
  readonly incompleteUntilMs?: number;
  /** The offsets that were deleted since `historyFromMs`. Older backups lack this list, and every `transaction`. */
  readonly deleted?: readonly OffsetTombstone[];
  /** Where the next backup resumes reading `__consumer_offsets`. */
  readonly resume: { readonly topicId: string; readonly partitions: readonly LogPosition[] } | null;
}

export interface LogPosition {
  readonly offset: number;
  /** The leader epoch of the batch before `offset`; -1 if unknown. */
  readonly epoch: number;
}

export interface GroupEntry {
  readonly name: string;
  /** Null: the group has only a configuration. */
  readonly type: 'classic' | 'consumer' | 'streams' | 'share' | null;
  /** Only the group's overrides. */
  readonly configs: Readonly<Record<string, string>>;
  /** Only for topics of the backup. For a share group these are the start offsets. */
  readonly offsets: readonly GroupOffset[];
}

export interface Commit {
  /** When it took effect: the time of the commit, or of its transaction's marker. */
  readonly timeMs: number;
  readonly offset: number;
  readonly transaction?: CommitTransaction;
}

/** What a restore needs to give a transactional commit the outcome of its transaction. */
export interface CommitTransaction {
  /** Decimal. */
  readonly producerId: string;
  /** Epoch and timestamp of the batch in `__consumer_offsets`. */
  readonly producerEpoch: number;
  readonly timeMs: number;
  readonly markerEpoch: number;
}

export interface OffsetTombstone {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  /** Oldest first. */
  readonly history: readonly Commit[];
  readonly deletedAtMs: number;
}

export interface GroupOffset extends Commit {
  readonly topic: string;
  readonly partition: number;
  /** Never beyond the partition's `endOffset`. */
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly metadata: string;
  /** The commit record's offset in `__consumer_offsets`; -1 for a share group. */
  readonly logOffset: number;
  /** The earlier commits, oldest first, starting with the previous backup's. See `offsetAt`. */
  readonly history: readonly Commit[];
}

export interface AccessPart {
  /** Null: the cluster has no authorizer, or the backup is of some topics only. */
  readonly acls: readonly AclContent[] | null;
  readonly users: readonly UserCredential[];
  readonly quotas: readonly EntityLimits[];
}

/** A UserScramCredentialRecord. Salt and keys are base64. */
export interface UserCredential {
  readonly name: string;
  readonly mechanism: number;
  readonly iterations: number;
  readonly salt: string;
  readonly storedKey: string;
  readonly serverKey: string;
}

/** Records that a restored cluster reads a backup's segments, so that prune keeps the backup. */
export interface Pin {
  readonly backupId: string;
  /** The restored cluster. */
  readonly clusterId: string;
  /** The topic names in the restored cluster. */
  readonly topics: readonly string[];
  readonly createdAtMs: number;
}

/** What an unfinished backup has copied. */
export interface Checkpoint {
  readonly writtenAtMs: number;
  /** Decimal. */
  readonly highestProducerId: string;
  /** Only the partitions with new segments. */
  readonly partitions: readonly CheckpointedPartition[];
}

export interface CheckpointedPartition {
  readonly topicId: string;
  /** The time of the backup that copied the last segment. */
  readonly takenAtMs: number;
  /** The partition up to the offset at which the copy stopped. */
  readonly entry: PartitionEntry;
}

/** The group's offset at a given time, or null if the backup has no commit that old. */
export function offsetAt(entry: GroupOffset, timeMs: number): number | null {
  if (entry.timeMs <= timeMs) return entry.offset;
  return entry.history.findLast((each) => each.timeMs <= timeMs)?.offset ?? null;
}
