import type { FileRegion } from '../base/disk.ts';
import type { SourceCompaction } from '../protocol/compaction-state.ts';
import type { AbortedTransactionEntry } from '../protocol/views/fetch-response-writer.ts';

/** A partition's records for a response. They must not be used after `release`, which is called once. */
export interface FetchedRecords {
  readonly lengthBytes: number;
  /** The records lie in `bytes` from `start` on, unless they are a file region. */
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly fileRegion?: FileRegion | undefined;
  readonly release: () => void;
}

/** One partition's fields in a Fetch request. */
export interface RequestedPosition {
  readonly fetchOffset: number;
  readonly partitionMaxBytes: number;
  /** -1 if the client does not send it. */
  readonly currentLeaderEpoch: number;
  readonly lastFetchedEpoch: number;
  /** The follower's log start offset. */
  readonly logStartOffset: number;
  /** Below `fetchOffset` if the follower fetches ahead of its flush. */
  readonly flushedOffset: number;
  /** The follower serves consumers, so a new high watermark completes its fetch. */
  readonly awaitsCommit?: boolean;
}

/** A topic of a fetch session. */
export class FetchTopic {
  /** The ID as text for a version with topic IDs, otherwise the name. */
  readonly key: string;
  /** The encoding for responses: the 16 bytes of the ID, or the name in UTF-8. */
  readonly bytes: Uint8Array;
  readonly partitions = new Map<number, FetchPartition>();
  /** -1 until the topic has been found and the client has been authorized for it. */
  row = -1;
  generation = 0;

  constructor(key: string, bytes: Uint8Array) {
    this.key = key;
    this.bytes = bytes;
  }
}

const noAbortedTransactions: readonly AbortedTransactionEntry[] = [];
const neverSent = -2;

/** A partition of a fetch session: the client's position, the shard that owns it, and that shard's latest result. */
export class FetchPartition {
  readonly sessionTopic: FetchTopic;
  readonly partition: number;
  /** Identifies the partition's watch. A session does not reuse IDs, so a late wake-up cannot hit another partition. */
  readonly watchId: number;
  /** Partitions are served in ascending rank. */
  rank = 0;
  isOnReadyList = false;
  isForgotten = false;

  fetchOffset = 0;
  maxBytes = 0;
  currentLeaderEpoch = -1;
  lastFetchedEpoch = -1;
  followerLogStartOffset = -1;
  flushedOffset = 0;
  awaitsCommit = false;

  /** -1 if the request fails for this partition without asking a shard. */
  row = -1;
  topicRow = -1;
  topicGeneration = 0;
  /** -1 until a shard has been asked. */
  shard = -1;
  /** Beyond `fetchOffset` if compaction has left no records there in tiered storage. */
  readOffset = 0;

  /** The owner found nothing to read, and watches the partition: the result below holds until `hasChanged`. */
  isIdle = false;
  /** The watch has fired or the position has changed since the owner was last asked. */
  hasChanged = true;
  /** The last visit found records, but read none. */
  wasSkipped = false;
  errorCode = 0;
  highWatermark = -1;
  lastStableOffset = -1;
  logStartOffset = -1;
  divergingEpoch = -1;
  divergingEndOffset = -1;
  preferredReplica = -1;
  compaction: SourceCompaction | undefined = undefined;
  records: FetchedRecords | undefined = undefined;
  /** For read_committed: aborted transactions that may overlap the records. */
  abortedTransactions = noAbortedTransactions;

  /** The values of the last response. An incremental response leaves out a partition in which nothing changed. */
  sentHighWatermark = neverSent;
  sentLogStartOffset = neverSent;

  constructor(topic: FetchTopic, partition: number, watchId: number) {
    this.sessionTopic = topic;
    this.partition = partition;
    this.watchId = watchId;
  }

  get topic(): string {
    return this.sessionTopic.key;
  }

  /** Whether the latest result may be outdated. */
  get needsVisit(): boolean {
    return this.hasChanged || !this.isIdle;
  }

  /** Whether an incremental response must include the partition. */
  get mustBeSent(): boolean {
    return (
      this.records !== undefined ||
      this.errorCode !== 0 ||
      this.divergingEpoch !== -1 ||
      this.preferredReplica !== -1 ||
      this.highWatermark !== this.sentHighWatermark ||
      this.logStartOffset !== this.sentLogStartOffset
    );
  }

  /** Returns whether the position differs from the previous one. */
  moveTo(position: RequestedPosition): boolean {
    const hasMoved =
      this.fetchOffset !== position.fetchOffset ||
      this.flushedOffset !== position.flushedOffset ||
      this.currentLeaderEpoch !== position.currentLeaderEpoch ||
      this.lastFetchedEpoch !== position.lastFetchedEpoch ||
      this.followerLogStartOffset !== position.logStartOffset;
    this.fetchOffset = position.fetchOffset;
    this.flushedOffset = position.flushedOffset;
    this.currentLeaderEpoch = position.currentLeaderEpoch;
    this.lastFetchedEpoch = position.lastFetchedEpoch;
    this.followerLogStartOffset = position.logStartOffset;
    this.awaitsCommit = position.awaitsCommit === true;
    this.maxBytes = Math.max(position.partitionMaxBytes, 0);
    return hasMoved;
  }

  /** Replaces the result with an error code, or with 0 before the partition is read again. */
  resetResult(errorCode: number): void {
    this.records?.release();
    this.records = undefined;
    this.abortedTransactions = noAbortedTransactions;
    this.errorCode = errorCode;
    this.isIdle = false;
    this.highWatermark = this.lastStableOffset = this.logStartOffset = -1;
    this.divergingEpoch = this.preferredReplica = -1;
    this.compaction = undefined;
  }

  /** Drops the records of the result. The partition is not idle, so the next fetch reads them again. */
  withholdRecords(): void {
    this.records?.release();
    this.records = undefined;
    this.abortedTransactions = noAbortedTransactions;
  }

  /** The result is in a response, which now owns the records. */
  markSent(): void {
    // A follower that must truncate its log ignores the rest of the response, so the values are sent again.
    this.sentHighWatermark = this.divergingEpoch === -1 ? this.highWatermark : neverSent;
    this.sentLogStartOffset = this.logStartOffset;
    this.records = undefined;
    this.abortedTransactions = noAbortedTransactions;
  }
}
