import type { NodeId, TopicId } from '../base/brands.ts';
import { partitionKey } from '../base/partition-key.ts';
import { errorCode } from '../protocol/errors.ts';
import { encodeFetchRequest, type FetchPartition } from '../protocol/generated/fetch-request.js';
import type { Init } from '../protocol/types.ts';
import { Writer } from '../protocol/writer.ts';
import type { FetcherSettings, FollowedEntry } from './fetcher.ts';
import type { FollowerPosition } from './follower.ts';

/**
 * This version has topic ids, diverging epochs in responses, and the follower's state with its registration's epoch.
 */
export const fetchVersion = 17;

interface Asked extends FollowerPosition {
  readonly entry: FollowedEntry;
  readonly partitionMaxBytes: number;
  /** The last request that was for this partition. */
  round: number;
}

interface TopicPartitions<T> {
  readonly topicId: TopicId;
  readonly partitions: T[];
}

/**
 * The follower's side of an incremental fetch session (KIP-227): a request names only the partitions that are new or
 * changed since the last one, and those that are not fetched any more.
 */
export class FetcherSession {
  private readonly nodeId: NodeId;
  private id = 0;
  /** 0: the next request begins a session, and names everything. */
  private epoch = 0;
  /** What the leader was asked for, by topic id and partition. */
  private readonly asked = new Map<string, Asked>();
  private round = 0;

  constructor(nodeId: NodeId) {
    this.nodeId = nodeId;
  }

  /** The next request, for exactly these partitions. */
  request(entries: readonly FollowedEntry[], settings: FetcherSettings, brokerEpoch: number): Uint8Array {
    if (this.epoch === 0) this.asked.clear();
    this.round += 1;
    const { round } = this;
    const { partitionMaxBytes } = settings;
    const wanted = new Map<TopicId, TopicPartitions<Init<FetchPartition>>>();
    for (const entry of entries) {
      const position = entry.followed.log.position();
      const known = this.epoch === 0 ? undefined : this.asked.get(entry.key);
      // The leader would not repeat the high watermark that it reported for the partition's earlier entry.
      if (known !== undefined && known.entry !== entry) {
        this.broke();
        return this.request(entries, settings, brokerEpoch);
      }
      if (known !== undefined && isSame(known, position, partitionMaxBytes)) {
        known.round = round;
        continue;
      }
      const { endOffset, lastEpoch, logStartOffset } = position;
      const { topicId, partition, leaderEpoch } = entry.followed;
      this.asked.set(entry.key, { entry, endOffset, lastEpoch, logStartOffset, partitionMaxBytes, round });
      topicOf(wanted, topicId).push({
        partition,
        currentLeaderEpoch: leaderEpoch,
        fetchOffset: BigInt(endOffset),
        lastFetchedEpoch: lastEpoch,
        logStartOffset: BigInt(logStartOffset),
        partitionMaxBytes,
      });
    }
    const forgotten = new Map<TopicId, TopicPartitions<number>>();
    for (const known of this.asked.values()) {
      if (known.round === round) continue;
      const { key, followed } = known.entry;
      this.asked.delete(key);
      topicOf(forgotten, followed.topicId).push(followed.partition);
    }
    const writer = new Writer();
    encodeFetchRequest(
      writer,
      {
        replicaState: { replicaId: this.nodeId, replicaEpoch: BigInt(brokerEpoch) },
        maxWaitMs: settings.maxWaitMs,
        minBytes: settings.minBytes,
        maxBytes: settings.maxBytes,
        isolationLevel: 0,
        sessionId: this.id,
        sessionEpoch: this.epoch,
        topics: [...wanted.values()],
        forgottenTopicsData: [...forgotten.values()],
        rackId: '',
      },
      fetchVersion,
    );
    return writer.toBytes();
  }

  asksFor(entry: FollowedEntry): boolean {
    return this.asked.get(entry.key)?.entry === entry;
  }

  entryOf(topicId: TopicId, partition: number): FollowedEntry | undefined {
    return this.asked.get(partitionKey(topicId, partition))?.entry;
  }

  /** Whether the log is still at the offset that was asked for. */
  isAsAsked(entry: FollowedEntry): boolean {
    const asked = this.asked.get(entry.key);
    const { endOffset, lastEpoch } = entry.followed.log.position();
    return asked?.entry === entry && asked.endOffset === endOffset && asked.lastEpoch === lastEpoch;
  }

  /** A leader that has no room for sessions responds with 0. Then each request names everything. */
  onResponse(sessionId: number): void {
    this.id = sessionId;
    if (sessionId === 0) this.epoch = 0;
    else this.epoch = this.epoch === 0x7fffffff ? 1 : this.epoch + 1;
  }

  /** The result of a request is unknown: the next one begins a new session, which replaces this one. */
  broke(): void {
    this.epoch = 0;
  }

  /** The whole request was rejected. True if the reason was the session, and a new one may be started. */
  refused(code: number): boolean {
    this.epoch = 0;
    const isUnknown = code === errorCode.FETCH_SESSION_ID_NOT_FOUND;
    if (isUnknown) this.id = 0;
    return (
      isUnknown || code === errorCode.INVALID_FETCH_SESSION_EPOCH || code === errorCode.FETCH_SESSION_TOPIC_ID_ERROR
    );
  }
}

function topicOf<T>(topics: Map<TopicId, TopicPartitions<T>>, topicId: TopicId): T[] {
  let topic = topics.get(topicId);
  if (topic === undefined) {
    topic = { topicId, partitions: [] };
    topics.set(topicId, topic);
  }
  return topic.partitions;
}

function isSame(asked: Asked, position: FollowerPosition, partitionMaxBytes: number): boolean {
  return (
    asked.endOffset === position.endOffset &&
    asked.lastEpoch === position.lastEpoch &&
    asked.logStartOffset === position.logStartOffset &&
    asked.partitionMaxBytes === partitionMaxBytes
  );
}
