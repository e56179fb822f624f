import { partitionKey } from '../base/partition-key.ts';
import type { Random } from '../base/random.ts';

/** A partition that a fetch names, and what its session remembers about the last response. */
export class FetchPartition {
  /** The id as text for a version with topic ids, otherwise the name. */
  readonly topic: string;
  /** The encoding for responses: the 16 bytes of the id, or the name in UTF-8. */
  readonly topicBytes: Uint8Array;
  readonly partition: number;
  maxBytes = 0;
  fetchOffset = 0;
  /** -1 if the client does not give it. */
  currentLeaderEpoch = -1;
  lastFetchedEpoch = -1;
  /** For a follower: where its log begins. */
  logStartOffset = -1;
  /** The values of the last response. An incremental response leaves out a partition in which nothing changed. */
  sentHighWatermark = -2;
  sentLogStartOffset = -2;

  constructor(topic: string, topicBytes: Uint8Array, partition: number) {
    this.topic = topic;
    this.topicBytes = topicBytes;
    this.partition = partition;
  }
}

/** The measured memory of one partition in a session: an object with its key, which repeats the topic. */
function bytesOf({ topicBytes }: FetchPartition): number {
  return 400 + 3 * topicBytes.length;
}

export const sessionEpoch = { initial: 0, final: -1 } as const;

/** An incremental fetch session (KIP-227): what one client fetches, in the order in which its partitions are served. */
export class FetchSession {
  readonly id: number;
  readonly usesTopicIds: boolean;
  readonly privileged: boolean;
  private readonly byKey = new Map<string, FetchPartition>();
  /** The memory that the session takes. */
  bytes = 0;
  nextEpoch = 1;
  /** The connection that used it last, with which it moves to another shard. */
  peerId = -1;
  createdMs: number;
  lastUsedMs: number;

  constructor(id: number, usesTopicIds: boolean, privileged: boolean, nowMs: number) {
    this.id = id;
    this.usesTopicIds = usesTopicIds;
    this.privileged = privileged;
    this.createdMs = nowMs;
    this.lastUsedMs = nowMs;
  }

  get partitions(): ReadonlyMap<string, FetchPartition> {
    return this.byKey;
  }

  /** Adds a partition that the session does not have yet. */
  add(partition: FetchPartition): void {
    this.byKey.set(partitionKey(partition.topic, partition.partition), partition);
    this.bytes += bytesOf(partition);
  }

  forget(topic: string, partition: number): void {
    const key = partitionKey(topic, partition);
    const known = this.byKey.get(key);
    if (known === undefined) return;
    this.byKey.delete(key);
    this.bytes -= bytesOf(known);
  }

  /** Partitions that got records move to the end, so that none starves the others. */
  moveToEnd(partition: FetchPartition): void {
    const key = partitionKey(partition.topic, partition.partition);
    if (this.byKey.delete(key)) this.byKey.set(key, partition);
  }
}

/** A session that moves to another shard, as plain data. */
export interface MovedSession {
  readonly id: number;
  readonly usesTopicIds: boolean;
  readonly privileged: boolean;
  readonly nextEpoch: number;
  /** In the order in which they are served. */
  readonly partitions: readonly FetchPartition[];
}

export interface FetchSessionLimits {
  /** This shard's share of `max.incremental.fetch.session.cache.slots`. */
  readonly slots: number;
  /** The memory limit for all sessions together. Unknown topics are cached too, and names may be long. */
  readonly bytes: number;
  /** A session used within this time is never evicted. */
  readonly evictionMs: number;
}

/** The fetch sessions of one shard. Ids are unique across shards, because id mod `shards` is `shard`. */
export class FetchSessionCache {
  private readonly limits: FetchSessionLimits;
  private readonly random: Random;
  private readonly shard: number;
  private readonly shards: number;
  /** Least recently used first. */
  private readonly sessions = new Map<number, FetchSession>();
  evictions = 0;

  constructor(limits: FetchSessionLimits, random: Random, shard: number, shards: number) {
    this.limits = limits;
    this.random = random;
    this.shard = shard;
    this.shards = shards;
  }

  get size(): number {
    return this.sessions.size;
  }

  get(id: number): FetchSession | undefined {
    return this.sessions.get(id);
  }

  /** The session was used. Every use counts, also one whose response is empty (KAFKA-9137). */
  touch(session: FetchSession, nowMs: number): void {
    session.lastUsedMs = nowMs;
    this.sessions.delete(session.id);
    this.sessions.set(session.id, session);
  }

  remove(id: number): void {
    this.sessions.delete(id);
  }

  /** Removes the session, which moves to another shard with its connection. */
  take(id: number): MovedSession | undefined {
    const session = this.sessions.get(id);
    if (session === undefined) return undefined;
    this.sessions.delete(id);
    const { usesTopicIds, privileged, nextEpoch, partitions } = session;
    return { id, usesTopicIds, privileged, nextEpoch, partitions: [...partitions.values()] };
  }

  /** The same for all sessions of a connection. */
  takeOf(peerId: number): MovedSession[] {
    const own = [...this.sessions.values()].filter((session) => session.peerId === peerId);
    return own.map(({ id }) => this.take(id)!);
  }

  /** Continues a session of another shard. If there is no room, the client begins a new one. */
  adopt({ id, usesTopicIds, privileged, nextEpoch, partitions }: MovedSession, nowMs: number, peerId = -1): void {
    const session = new FetchSession(id, usesTopicIds, privileged, nowMs);
    session.nextEpoch = nextEpoch;
    session.peerId = peerId;
    for (const partition of partitions) session.add(partition);
    if (this.makeRoom(session, nowMs)) this.sessions.set(id, session);
  }

  /** A new session, or undefined if the cache is full of sessions that may not be evicted. */
  create(
    usesTopicIds: boolean,
    privileged: boolean,
    nowMs: number,
    partitions: readonly FetchPartition[] = [],
  ): FetchSession | undefined {
    const session = new FetchSession(this.freshId(), usesTopicIds, privileged, nowMs);
    for (const partition of partitions) session.add(partition);
    if (!this.makeRoom(session, nowMs)) return undefined;
    this.sessions.set(session.id, session);
    return session;
  }

  /** Whether the sessions exceed the memory limit, in which case a session that has grown must be closed. */
  get isOverfull(): boolean {
    return this.usedBytes > this.limits.bytes;
  }

  private get usedBytes(): number {
    let bytes = 0;
    for (const session of this.sessions.values()) bytes += session.bytes;
    return bytes;
  }

  /** False: there is no room for the session, and none can be evicted for it. */
  private makeRoom({ bytes, privileged }: FetchSession, nowMs: number): boolean {
    if (bytes > this.limits.bytes) return false;
    while (this.sessions.size >= this.limits.slots || this.usedBytes + bytes > this.limits.bytes) {
      if (!this.evictOne(privileged, nowMs)) return false;
    }
    return true;
  }

  /**
   * Evicts the least recently used session if it is stale. A follower may also evict a consumer's session that is not
   * stale.
   */
  private evictOne(privileged: boolean, nowMs: number): boolean {
    for (const session of this.sessions.values()) {
      const stale = nowMs - session.lastUsedMs > this.limits.evictionMs;
      if (stale || (privileged && !session.privileged)) {
        this.sessions.delete(session.id);
        this.evictions += 1;
        return true;
      }
      if (!privileged) break;
    }
    return false;
  }

  private freshId(): number {
    const perShard = Math.floor(0x7fffffff / this.shards);
    for (;;) {
      const id = this.random.below(perShard) * this.shards + this.shard;
      if (id !== 0 && !this.sessions.has(id)) return id;
    }
  }
}
