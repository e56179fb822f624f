import type { NodeId } from '../../base/brands.ts';
import type { Finished } from '../../log/common/log-error.ts';
import type { CompactionState, SourceCompaction } from '../../protocol/compaction-state.ts';
import type { ComparedLog } from '../comparing/lookup-queue.ts';
import type { Partition } from '../partition/partition.ts';

/**
 * The outcome of a replication step. `gone`: this node is no longer a follower in this epoch. `later`: the step must be
 * retried. `doubtful`: the records may have been overwritten in the socket, so only a copy of them can show corruption.
 */
export type ReplicationOutcome = 'ok' | 'corrupt' | 'doubtful' | 'later' | 'failed' | 'gone';

/** The position of a follower's log, as it reports it to its leader. */
export interface FollowerPosition {
  readonly endOffset: number;
  /** Equal to `endOffset` if the topic uses write caching. */
  readonly flushedOffset: number;
  /** The epoch of the last record, -1 if there is none. */
  readonly lastEpoch: number;
  readonly logStartOffset: number;
}

/** Where a follower begins after the tiered segments. */
export interface TierStart {
  readonly logStartOffset: number;
  /** The first offset that need not come from the tier. */
  readonly offset: number;
  /** The epoch of the record before it. */
  readonly epoch: number;
}

/** A partition's part of the leader's response. */
export interface LeaderRecords {
  /** The records lie in `bytes` between these positions, which are equal if there are none. */
  readonly bytes: Uint8Array;
  readonly recordsStart: number;
  readonly recordsEnd: number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly compaction?: SourceCompaction | undefined;
  /** The leader was allowed to send uncommitted records with sendfile, and may since have truncated them. */
  readonly mayBeOverwritten?: boolean | undefined;
}

/** The log of one partition as its fetcher sees it, in one epoch of the leader. */
export interface FollowedLog extends FollowerPosition {
  /** Calls `onChanged` when something other than the fetcher, such as retention, changes the position or a property. */
  watch(onChanged: () => void): void;
  /** False if its directory has failed. It must then stop fetching, so that the leader does not consider it in sync. */
  readonly isOnline: boolean;
  /** Whether the topic's configuration throttles it (KIP-73). */
  readonly isThrottled: boolean;
  /** Its directory is full. It keeps fetching a few bytes, for the log start offset and for transaction markers. */
  readonly isPaused?: boolean;
  /** Consumers read this replica, so they wait for every new high watermark to reach it. */
  readonly hasConsumers?: boolean;
  /** It has unflushed records, and is not catching up. Nobody waits for the flushes of a replica that is. */
  readonly needsFlush: boolean;
  /** Calls `done` when the present records are flushed, or the log has gone offline. */
  flush(done: () => void): void;
  /**
   * Appends the leader's records unchanged, then takes over the leader's high watermark and log start. The bytes must
   * not change until `done`, but `records` itself may change when the call returns.
   */
  append(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void): void;
  /** This log diverges from the leader's, so it is truncated to the last offset on which they agree. */
  truncateTo(leaderEpoch: number, endOffset: number, done: (outcome: ReplicationOutcome) => void): void;
  /** The leader has none of this log's records any more: the log starts again, empty. */
  beginAt(offset: number, done: (outcome: ReplicationOutcome) => void): void;
  /** The log is empty, and replicates only what the tier does not have yet (KIP-1023). */
  readonly skipsTieredRecords: boolean;
  /**
   * Restarts the log, empty, after a tiered segment, provided that `isWanted` still holds once the segment's state is
   * read.
   */
  beginAfterTier(start: TierStart, isWanted: () => boolean, done: (outcome: ReplicationOutcome) => void): void;
  /** Truncates a log that is longer than the leader's. */
  truncateToOffset(offset: number, done: (outcome: ReplicationOutcome) => void): void;
}

/** What a follower knows about its leader. */
export interface FollowedLeader {
  readonly id: NodeId;
  /**
   * The leader must have every record below the follower's high watermark, because both are in the ISR. After an
   * unclean election the ISR holds only the leader.
   */
  readonly mustHaveCommitted: boolean;
  /** The leader tells written records from flushed ones. Any other takes a fetch for a flush. */
  readonly countsFlushes: boolean;
  /** Called when a response of the leader shows that the replica lacks committed records. */
  readonly onLag?: (partition: Partition) => void;
}

/** A followed log as its appends and its checks against another replica see it. */
export interface FollowerLog extends FollowedLog, ComparedLog {
  readonly partition: Partition;
  /** Undefined while an elected replica copies from its peers. */
  readonly leader: FollowedLeader | undefined;
  /** The replica that this one copies from has reported its unclean epochs. */
  knowsUncleanEpochs: boolean;
  lacksSpace(bytes: number): boolean;
  /** Writes the staged batches, and calls `done` when the next fetch may report them. `isBehind`: all are committed. */
  write(isBehind: boolean, done: Finished): void;
  /** Empties the log, so that it is replicated again. */
  setAside(reason: string, done: (outcome: ReplicationOutcome) => void): void;
  takeOverCompaction(source: CompactionState, done: (outcome: ReplicationOutcome) => void): void;
}
