import type { NodeId, TopicId } from '../base/brands.ts';
import { TopicPartitionMap } from '../base/topic-partition-map.ts';
import { errorCode } from '../protocol/errors.ts';
import { encodeFetchRequest, type FetchPartition } from '../protocol/generated/fetch-request.js';
import type { Init } from '../protocol/types.ts';
import { Writer } from '../protocol/writer.ts';
import type { FetcherSettings } from './fetcher.ts';
import type { FetcherPartitions, FollowedEntry } from './fetcher-partitions.ts';
import type { FollowerPosition } from './follower.ts';

/** This version has topic IDs, diverging epochs in responses, and the follower's broker epoch in ReplicaState. */
export const fetchVersion = 17;
/** The fetch size of a follower with a full disk: enough for a dozen transaction markers. */
const pausedMaxBytes = 1024;

interface TopicPartitions<T> {
  readonly topicId: TopicId;
  readonly partitions: T[];
}

/** One buffer is reused for all of a thread's requests. */
const requests = new Writer();

/**
 * The follower's side of an incremental fetch session (KIP-227). A request lists only the partitions that were added,
 * changed or removed since the last one.
 */
export class FetcherSession {
  /** The number of partitions in the session. */
  size = 0;
  private readonly nodeId: NodeId;
  private readonly partitions: FetcherPartitions;
  private id = 0;
  /** 0: the next request begins a session. */
  private epoch = 0;
  private readonly entries = new TopicPartitionMap<FollowedEntry>();

  constructor(nodeId: NodeId, partitions: FetcherPartitions) {
    this.nodeId = nodeId;
    this.partitions = partitions;
  }

  /**
   * Builds the next request from the changed entries and those leaving the session. Its max wait ends no later than the
   * next backoff. Returns null if there is nothing to fetch.
   */
  request(
    wanted: readonly FollowedEntry[],
    leaving: readonly FollowedEntry[],
    settings: FetcherSettings,
    untilResumeMs: number,
    brokerEpoch: number,
  ): Uint8Array | null {
    const isRestarted = leaving.length === this.size;
    if (isRestarted) this.restart();
    if (isRestarted && wanted.length === 0) return null;
    let maxWaitMs = Math.min(settings.maxWaitMs, untilResumeMs);
    const topics: TopicPartitions<Init<FetchPartition>>[] = [];
    for (const entry of wanted) {
      const { topicId, partition, leaderEpoch, log } = entry.followed;
      if (entry.sent === undefined && !this.add(entry)) {
        // The leader would not repeat the high watermark that it reported for the partition's earlier entry. So this
        // request removes that entry without waiting, and the next one adds the new entry.
        this.partitions.markChanged(entry);
        maxWaitMs = 0;
        continue;
      }
      const position = log.position();
      if (entry.sent !== undefined && isSame(entry.sent, position)) continue;
      entry.sent = position;
      // Do not wait for records, because further replicas are opened only after the leader's first response for this
      // one.
      if (entry.isNew) maxWaitMs = 0;
      entry.isNew = false;
      partitionsOf(topics, topicId).push({
        partition,
        currentLeaderEpoch: leaderEpoch,
        fetchOffset: BigInt(position.endOffset),
        lastFetchedEpoch: position.lastEpoch,
        logStartOffset: BigInt(position.logStartOffset),
        partitionMaxBytes: log.isPaused === true ? pausedMaxBytes : settings.partitionMaxBytes,
      });
    }
    const writer = requests.next();
    encodeFetchRequest(
      writer,
      {
        replicaState: { replicaId: this.nodeId, replicaEpoch: BigInt(brokerEpoch) },
        maxWaitMs,
        minBytes: settings.minBytes,
        maxBytes: settings.maxBytes,
        isolationLevel: 0,
        sessionId: this.id,
        sessionEpoch: this.epoch,
        topics,
        forgottenTopicsData: isRestarted ? [] : this.forget(leaving),
        rackId: '',
      },
      fetchVersion,
    );
    return writer.toBytes();
  }

  entryOf(topicId: TopicId, partition: number): FollowedEntry | undefined {
    return this.entries.get(topicId, partition);
  }

  /** Whether the log is still at the offset that was asked for. */
  isAtRequestedOffset({ sent, followed }: FollowedEntry): boolean {
    const { endOffset, lastEpoch } = followed.log.position();
    return sent?.endOffset === endOffset && sent.lastEpoch === lastEpoch;
  }

  /** A leader whose session cache is full returns session ID 0. Every request is then a full fetch. */
  onResponse(sessionId: number): void {
    this.id = sessionId;
    if (sessionId === 0) this.restart();
    else this.epoch = this.epoch === 0x7fffffff ? 1 : this.epoch + 1;
  }

  /** The next request begins a new session, which replaces this one. */
  restart(): void {
    this.epoch = 0;
    for (const entry of this.entries.values()) entry.sent = undefined;
    this.partitions.markChangedFirst(this.entries.values());
    this.entries.clear();
    this.size = 0;
  }

  /** Handles a top-level error. Returns true for a session error, after which a new session may be started. */
  refused(code: number): boolean {
    this.restart();
    const isUnknown = code === errorCode.FETCH_SESSION_ID_NOT_FOUND;
    if (isUnknown) this.id = 0;
    return (
      isUnknown || code === errorCode.INVALID_FETCH_SESSION_EPOCH || code === errorCode.FETCH_SESSION_TOPIC_ID_ERROR
    );
  }

  /** False: the session still has an earlier entry of the partition. */
  private add(entry: FollowedEntry): boolean {
    const { topicId, partition } = entry.followed;
    if (this.entries.get(topicId, partition) !== undefined) return false;
    this.entries.set(topicId, partition, entry);
    this.size += 1;
    return true;
  }

  private forget(leaving: readonly FollowedEntry[]): TopicPartitions<number>[] {
    const topics: TopicPartitions<number>[] = [];
    for (const entry of leaving) {
      const { topicId, partition } = entry.followed;
      entry.sent = undefined;
      this.entries.delete(topicId, partition);
      partitionsOf(topics, topicId).push(partition);
    }
    this.size -= leaving.length;
    return topics;
  }
}

/** A topic may occur several times in a request, as it does in those of Java's client. */
function partitionsOf<T>(topics: TopicPartitions<T>[], topicId: TopicId): T[] {
  if (topics.at(-1)?.topicId !== topicId) topics.push({ topicId, partitions: [] });
  return topics[topics.length - 1].partitions;
}

function isSame(a: FollowerPosition, b: FollowerPosition): boolean {
  return a.endOffset === b.endOffset && a.lastEpoch === b.lastEpoch && a.logStartOffset === b.logStartOffset;
}
