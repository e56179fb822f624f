import type { NodeId, PartitionRow, ThreadIndex, TopicRow } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { Checksum, Compression } from '../../base/codec.ts';
import type { VolumeSpace } from '../../base/disk.ts';
import type { LogConfig } from '../../base/log-config.ts';
import type { Logger } from '../../base/logger.ts';
import type { ConfiguredMinIsr } from '../../base/min-isr.ts';
import type { RateLimiter } from '../../base/rate-limiter.ts';
import type { RecordWalk } from '../../base/record-walk.ts';
import type { OffsetSpan } from '../../log/segments/corrupt-ranges.ts';
import type { CompletedBatch } from '../../log/validation/complete-batch.ts';
import type { ValidationConfig } from '../../log/validation/validation-types.ts';
import type { SentExpansions } from '../../metadata/columns/sent-expansions.ts';
import type { RecordContent } from '../../protocol/records/delay-marks.ts';
import type { AlterPartitionResult, IsrChange } from './isr-change.ts';
import type { PartitionLogBatcher } from './partition-log-batcher.ts';

/** The partitions of a topic whose replicas on this node are throttled, as leaders or as followers (KIP-73). */
export type ThrottledPartitions = 'all' | ReadonlySet<number>;

/** A topic's effective configuration, as its partitions need it. Rebuilt when it changes. */
export interface TopicSettings {
  readonly log: LogConfig;
  /** Each partition adds its own `topicPartition`. */
  readonly validation: Omit<ValidationConfig, 'topicPartition'>;
  readonly minInsyncReplicas: ConfiguredMinIsr;
  /** unclean.leader.election.enable */
  readonly allowsUncleanElection?: boolean;
  /** Absent or empty unless the topic is being restored. */
  readonly restoreSource?: string;
  /** Absent unless the topic is mirrored. */
  readonly mirror?: TopicMirror | undefined;
  /** The partitions to which the leader's and the follower's replication quotas apply. */
  readonly leaderThrottled: ThrottledPartitions;
  readonly followerThrottled: ThrottledPartitions;
}

export interface TopicMirror {
  readonly name: string;
  /** The mirror is being promoted, or does not exist any more. */
  readonly isStopped: boolean;
}

/** A limit on the bytes per second that a node's throttled replicas send or fetch (KIP-73). */
export interface ReplicationQuota {
  isExceeded(): boolean;
  record(bytes: number): void;
}

/** Work on single batches that would hold up a shard. It is done in the background pool. */
export interface BatchJobs {
  /** Limits the `Compression.costOf` that the shard spends itself. Absent while no core is free to take the work. */
  readonly inlineRate?: Pick<RateLimiter, 'record' | 'waitMs'> | undefined;
  /**
   * Decompresses and validates a batch, checks its schemas if the topic requires that, and recompresses it if the topic
   * uses another codec. `expectedBytes` estimates its decompressed size.
   */
  checkBatch(
    batch: Uint8Array,
    config: ValidationConfig,
    nowMs: number,
    done: (outcome: CompletedBatch) => void,
    expectedBytes: number,
  ): void;
}

/** Produces to dead-letter topics, whichever broker leads them. */
export interface DeadLetterSink {
  /** `problem` is null when all dead letters are committed. Otherwise it says why not; some may be written anyway. */
  write(
    topic: string,
    sourcePartition: number,
    letters: readonly RecordContent[],
    done: (problem: string | null, isTooLarge?: boolean) => void,
  ): void;
}

/** What a leader knows about the other brokers. */
export interface BrokerStates {
  /** The broker epoch; undefined if the broker is unregistered, fenced or shutting down. */
  activeEpoch(id: NodeId): number | undefined;
  /** Whether the broker is registered and not fenced. */
  isAlive(id: NodeId): boolean;
  /** Whether the broker has registered with `flushQuorumFeature`. */
  countsFlushes(id: NodeId): boolean;
  /** The broker's rack (see `rackHash`), 0 without one. */
  rackOf(id: NodeId): number;
}

/** What partitions with followers need from the node. */
export interface ReplicationHost {
  readonly nodeId: NodeId;
  readonly brokers: BrokerStates;
  readonly expansions: Pick<SentExpansions, 'of' | 'set'>;
  readonly leaderQuota: ReplicationQuota;
  readonly followerQuota: ReplicationQuota;
  /** replica.lag.time.max.ms */
  lagTimeMaxMs(): number;
  /**
   * Requests an ISR change. `done` is called once, with the controller's response. `current` is called before each
   * attempt; if it returns null, the change is dropped and `done` is not called.
   */
  alterPartition(
    current: () => IsrChange | null,
    done: (asked: IsrChange, result: AlterPartitionResult) => void,
    isExpansion?: boolean,
  ): void;
  /** Counts bytes replicated from leaders. */
  countReplicated(bytes: number): void;
  countIsrChange(what: 'shrinks' | 'expands' | 'failedUpdates'): void;
  /**
   * Counts a log that has lost records, a refused truncation of committed records, or a corrupt batch from a leader.
   */
  countLoss(what: 'damagedLogs' | 'refusedTruncations' | 'corruptReplicaFetches'): void;
  /** A logger for messages that thousands of partitions may emit at once. */
  readonly lines: PartitionLogBatcher;
  /** For ISR expansions, which a restarted broker causes one after the other. Defaults to `lines`. */
  readonly expansionLines?: PartitionLogBatcher;
}

export type CheckpointFiles = 'all' | 'log-starts';

/** The limits on log directory moves. */
export interface MoveBounds {
  /** How many moves of this shard may copy at once. */
  atOnce(): number;
  /** The size of one read from a log that is copied; a larger batch is copied alone. */
  copyBytes(): number;
  /** This shard's share of `replica.alter.log.dirs.io.max.bytes.per.second`. */
  bytesPerSecond(): number;
  /** Whether this shard needs a share of that limit. */
  setMoving(isMoving: boolean): void;
  /** Whether the controller tracks the directories of replicas (metadata.version 3.7-IV2). */
  areDirectoriesAssigned(): boolean;
}

/** What partitions need from their thread. */
export interface ReplicaHost {
  readonly clock: Clock;
  /** A monotonic clock that all threads share. */
  readonly sharedMs: () => number;
  readonly checksum: Checksum;
  readonly compression: Compression;
  readonly recordWalk: RecordWalk;
  readonly logger: Logger;
  /** A rate-limited logger (a few lines a minute) for messages that clients can trigger. */
  readonly clientLog: Logger;
  /** Logs that retention has deleted segments. */
  segmentsDeleted?(partition: string, count: number, log: { deletionReason: string; logStartOffset: number }): void;
  readonly jobs: BatchJobs;
  readonly replication: ReplicationHost;
  readonly moves: MoveBounds;
  /** Used by retry topics. Without it, their dead letters stay pending. */
  readonly deadLetters?: DeadLetterSink;
  readonly shard: ThreadIndex;
  settingsOf(topicRow: TopicRow): TopicSettings;
  /** The partition has staged batches: `submit` must be called before the turn ends. */
  needsSubmit(submittable: { submit(): void }): void;
  /** The broker's `file.delete.delay.ms`, for files that outlive their topic. */
  fileDeleteDelayMs(): number;
  /**
   * Writes all checkpoint files, or only those for log start offsets. Calls `done` once they are at least as recent as
   * the runtime columns are now.
   */
  writeCheckpoints(which: CheckpointFiles, done: () => void): void;
  /**
   * A log is unusable although its directory works. The controller is notified soon, so that it elects another leader.
   */
  logLost(row: PartitionRow): void;
  /** Requests verification and repair of the segment that contains `offset`, or of the whole log for -1. */
  suspectLog(log: { readonly topic: string; readonly partition: number }, offset: number): void;
  /** Raises an alert: the partition goes on without records that may have been committed. */
  abandoned(log: { readonly topic: string; readonly partition: number }, offsets: OffsetSpan, reason: string): void;
  /** Absent if free space cannot be measured. */
  readonly volumeSpace?:
    | ((
        root: string,
        done: (space: VolumeSpace | undefined) => void,
        wantedBytes: number,
        isAllOrNothing: boolean,
      ) => void)
    | undefined;
  /** Whether a log directory takes no new logs (cordoned.log.dirs). */
  isCordoned(root: string): boolean;
  /** Counts what was appended. */
  countAppended(topicRow: TopicRow, topicGeneration: number, bytes: number, records: number): void;
}
