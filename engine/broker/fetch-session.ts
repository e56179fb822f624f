import { assert } from '../base/assert.ts';
import { type FetchReader, isSameReader } from '../protocol/fetch-reader.ts';
import type { Access } from '../security/access.ts';
import { FetchPartition, FetchTopic, type RequestedPosition } from './fetch-partition.ts';

export const sessionEpoch = { initial: 0, final: -1 } as const;

/** The memory of a partition with its watch, and of a topic apart from its name. */
const partitionBytes = 450;
const topicBytes = 400;

/** The watches that the owning shards keep for a session. */
export interface SessionSubscription {
  unwatch(partition: FetchPartition): void;
  close(): void;
}

/**
 * What one client fetches (KIP-227), with the ready list of docs/decisions/0055. Invariants:
 * - A partition that is not on the ready list is idle, and its client knows its latest result.
 * - One request at a time uses the session.
 */
export class FetchSession {
  /** 0 if the client does not know about the session. */
  id = 0;
  readonly usesTopicIds: boolean;
  /** A follower's session may evict those of consumers. */
  privileged = false;
  nextEpoch = 1;
  /** The connection that used it last, with which it moves to another shard. */
  peerId = -1;
  lastUsedMs = 0;
  /** When the session's position in the eviction order was last updated. */
  listedMs = 0;
  isFetching = false;
  subscription: SessionSubscription | undefined;
  /** The partitions of the latest full request, in its order. */
  readonly requested: FetchPartition[] = [];
  private readonly topics = new Map<string, FetchTopic>();
  private readonly byWatchId = new Map<number, FetchPartition>();
  private readyList: FetchPartition[] = [];
  /** The ready list is sorted, and has no forgotten partition. */
  private isReadyListSorted = true;
  private ownBytes = 0;
  /** The memory counter of the cache that holds the session, if any. */
  private usage: { bytes: number } | undefined;
  private nextRank = 1;
  private nextWatchId = 0;
  /** While a full request is read: the rank of its first partition, and how many it has named. */
  private firstRequestedRank = 0;
  private requestedCount = 0;
  private reader: FetchReader | undefined;
  private access: Access | undefined;
  private aclVersion = 0;

  constructor(usesTopicIds: boolean) {
    this.usesTopicIds = usesTopicIds;
  }

  get size(): number {
    return this.byWatchId.size;
  }

  get bytes(): number {
    return this.ownBytes;
  }

  get isCached(): boolean {
    return this.usage !== undefined;
  }

  /** All partitions in the order in which they are served. This takes time, so incremental fetches do not use it. */
  get partitions(): readonly FetchPartition[] {
    return [...this.byWatchId.values()].sort(byRank);
  }

  /** Moves the session's memory accounting to this counter. */
  trackUsageIn(usage: { bytes: number } | undefined): void {
    if (this.usage !== undefined) this.usage.bytes -= this.ownBytes;
    if (usage !== undefined) usage.bytes += this.ownBytes;
    this.usage = usage;
  }

  topic(key: string): FetchTopic | undefined {
    return this.topics.get(key);
  }

  /** The caller must add a partition to the topic. */
  addTopic(key: string, bytes: Uint8Array): FetchTopic {
    const topic = new FetchTopic(key, bytes);
    this.topics.set(key, topic);
    this.grow(bytesOf(topic));
    return topic;
  }

  /** Adds a partition, or updates its position. */
  update(topic: FetchTopic, index: number, position: RequestedPosition): FetchPartition {
    const partition = topic.partitions.get(index) ?? this.add(topic, index);
    if (partition.moveTo(position)) this.markChanged(partition);
    return partition;
  }

  forget(partition: FetchPartition): void {
    const topic = partition.sessionTopic;
    partition.isForgotten = true;
    this.isReadyListSorted = false;
    topic.partitions.delete(partition.partition);
    this.byWatchId.delete(partition.watchId);
    this.subscription?.unwatch(partition);
    this.grow(-partitionBytes);
    if (topic.partitions.size > 0) return;
    this.topics.delete(topic.key);
    this.grow(-bytesOf(topic));
  }

  /** A full request replaces the session's partitions: `request` follows for each of them, and then `endFullRequest`. */
  beginFullRequest(): void {
    this.firstRequestedRank = this.nextRank;
    this.requestedCount = 0;
    this.isReadyListSorted = false;
  }

  /** A duplicate partition keeps its first rank and takes its last fetch position. */
  request(topic: FetchTopic, index: number, position: RequestedPosition): void {
    const isRepeated = (topic.partitions.get(index)?.rank ?? 0) >= this.firstRequestedRank;
    const partition = this.update(topic, index, position);
    if (isRepeated) return;
    partition.rank = this.nextRank++;
    this.requested[this.requestedCount++] = partition;
  }

  endFullRequest(): void {
    this.requested.length = this.requestedCount;
    if (this.requestedCount === this.size) return;
    for (const partition of this.byWatchId.values()) {
      if (partition.rank < this.firstRequestedRank) this.forget(partition);
    }
  }

  /** Results and permissions hold only for one reader and one set of ACLs. */
  useAs(reader: FetchReader, access: Access, aclVersion: number): void {
    const isSameClient = this.access === access && this.aclVersion === aclVersion;
    if (isSameClient && this.reader !== undefined && isSameReader(this.reader, reader)) return;
    this.reader = reader;
    this.access = access;
    this.aclVersion = aclVersion;
    for (const topic of this.topics.values()) topic.row = -1;
    this.unsubscribe();
  }

  /** Gives up all watches, which makes every partition ready. */
  unsubscribe(): void {
    assert(!this.isFetching, 'fetch session: a fetch in progress needs its watches');
    if (this.subscription === undefined) return;
    this.subscription.close();
    this.subscription = undefined;
    this.markAllChanged();
  }

  /** Returns false if the client has removed that partition meanwhile. */
  onWatchFired(watchId: number): boolean {
    const partition = this.byWatchId.get(watchId);
    if (partition !== undefined) this.markChanged(partition);
    return partition !== undefined;
  }

  markChanged(partition: FetchPartition): void {
    partition.hasChanged = true;
    if (partition.isOnReadyList) return;
    partition.isOnReadyList = true;
    this.readyList.push(partition);
    this.isReadyListSorted = false;
  }

  markAllChanged(): void {
    for (const partition of this.byWatchId.values()) this.markChanged(partition);
  }

  /** The ready partitions in the order in which they are served. */
  ready(): readonly FetchPartition[] {
    if (!this.isReadyListSorted)
      this.readyList = this.readyList.filter((partition) => !partition.isForgotten).sort(byRank);
    this.isReadyListSorted = true;
    return this.readyList;
  }

  /** Called when a response includes the results of all ready partitions. Idle partitions leave the ready list. */
  markSent(): void {
    for (const partition of this.readyList) {
      // Partitions that got records move to the end, so that none starves the others.
      if (partition.records !== undefined) partition.rank = this.nextRank++;
      partition.markSent();
      partition.isOnReadyList = partition.needsVisit;
    }
    this.readyList = this.readyList.filter((partition) => partition.isOnReadyList);
    this.isReadyListSorted = false;
    if (this.id !== 0 && this.requested.length > 0) this.requested.length = 0;
  }

  private add(topic: FetchTopic, index: number): FetchPartition {
    // The ID is sent as one word, so it wraps around after 2^31 partitions.
    do this.nextWatchId = (this.nextWatchId + 1) & 0x7fffffff;
    while (this.byWatchId.has(this.nextWatchId));
    const partition = new FetchPartition(topic, index, this.nextWatchId);
    partition.rank = this.nextRank++;
    topic.partitions.set(index, partition);
    this.byWatchId.set(partition.watchId, partition);
    this.grow(partitionBytes);
    this.markChanged(partition);
    return partition;
  }

  private grow(bytes: number): void {
    this.ownBytes += bytes;
    if (this.usage !== undefined) this.usage.bytes += bytes;
  }
}

const byRank = (a: FetchPartition, b: FetchPartition): number => a.rank - b.rank;
const bytesOf = (topic: FetchTopic): number => topicBytes + 3 * topic.bytes.length;
