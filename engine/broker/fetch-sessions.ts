import type { Random } from '../base/random.ts';
import type { FetchPartition, RequestedPosition } from './fetch-partition.ts';
import { FetchSession } from './fetch-session.ts';

type KeptFields = 'topic' | 'partition' | 'sentHighWatermark' | 'sentLogStartOffset';

interface MovedPartition extends RequestedPosition, Pick<FetchPartition, KeptFields> {
  readonly topicBytes: Uint8Array;
}

/** A session that moves to another shard, as plain data. */
export interface MovedSession extends Pick<FetchSession, 'id' | 'usesTopicIds' | 'privileged' | 'nextEpoch'> {
  /** In the order in which they are served. */
  readonly partitions: readonly MovedPartition[];
}

export interface FetchSessionLimits {
  /** This shard's share of `max.incremental.fetch.session.cache.slots`. */
  readonly slots: number;
  /** The memory limit for all sessions together. Unknown topics are cached too, and names may be long. */
  readonly bytes: number;
  /** A session used within this time is never evicted. */
  readonly evictionMs: number;
}

/**
 * Per-connection sessions get this fraction of the memory limit as a separate budget, so they never evict other
 * sessions.
 */
const connectionShare = 0.25;
/** The eviction order is only accurate to this fraction of `evictionMs`, so most requests need not update it. */
const orderPrecision = 0.01;

/**
 * The fetch sessions of one shard. IDs are unique across shards, because an ID modulo `shards` is `shard`. A full
 * request uses its connection's own session, which has no ID until the client asks for one (see `register`).
 */
export class FetchSessionCache {
  private readonly limits: FetchSessionLimits;
  private readonly random: Random;
  private readonly shard: number;
  private readonly shards: number;
  /** Least recently used first. */
  private readonly sessions = new Map<number, FetchSession>();
  private readonly usage = { bytes: 0 };
  private readonly byConnection = new Map<number, FetchSession>();
  private readonly connectionUsage = { bytes: 0 };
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

  /** Whether the sessions exceed the memory limit, in which case a session that has grown must be closed. */
  get isOverCapacity(): boolean {
    return this.usage.bytes > this.limits.bytes;
  }

  get(id: number): FetchSession | undefined {
    return this.sessions.get(id);
  }

  /** The session for a full request of the connection. */
  ofConnection(peerId: number, usesTopicIds: boolean): FetchSession {
    const known = this.byConnection.get(peerId);
    if (known?.usesTopicIds === usesTopicIds && !known.isFetching) return known;
    if (known !== undefined) this.discard(known);
    const session = new FetchSession(usesTopicIds);
    session.peerId = peerId;
    session.trackUsageIn(this.connectionUsage);
    this.byConnection.set(peerId, session);
    return session;
  }

  /** Gives the session an ID. False: the cache is full of sessions that may not be evicted. */
  register(session: FetchSession, privileged: boolean, nowMs: number, id?: number): boolean {
    session.privileged = privileged;
    if (!this.makeRoom(session, nowMs)) return false;
    if (session.isCached) this.byConnection.delete(session.peerId);
    session.id = id ?? this.freshId();
    session.lastUsedMs = session.listedMs = nowMs;
    session.trackUsageIn(this.usage);
    this.sessions.set(session.id, session);
    return true;
  }

  /** Marks the session as in use. Every fetch counts as a use, even if its response is empty (KAFKA-9137). */
  acquire(session: FetchSession, nowMs: number): void {
    session.isFetching = true;
    session.lastUsedMs = nowMs;
    if (session.id === 0 || nowMs - session.listedMs < this.limits.evictionMs * orderPrecision) return;
    session.listedMs = nowMs;
    if (this.sessions.delete(session.id)) this.sessions.set(session.id, session);
  }

  /** The request has ended. `isClientGone`: its connection is closed. */
  release(session: FetchSession, isClientGone = false): void {
    session.isFetching = false;
    const isWorthKeeping = session.size > 0 && this.connectionUsage.bytes <= this.limits.bytes * connectionShare;
    if (!session.isCached) session.unsubscribe();
    else if (isClientGone || (session.id === 0 && !isWorthKeeping)) this.suspend(session);
  }

  /** Drops the watches of sessions unused since `beforeMs`, so that their logs can close. */
  suspendUnused(beforeMs: number): void {
    for (const sessions of [this.sessions, this.byConnection]) {
      for (const session of sessions.values()) {
        if (!session.isFetching && session.lastUsedMs < beforeMs) this.suspend(session);
      }
    }
  }

  remove(id: number): void {
    const session = this.sessions.get(id);
    if (session !== undefined) this.discard(session);
  }

  /** Removes the session, which moves to another shard with its connection. */
  take(id: number): MovedSession | undefined {
    const session = this.sessions.get(id);
    if (session === undefined) return undefined;
    this.discard(session);
    const { usesTopicIds, privileged, nextEpoch, partitions } = session;
    return { id, usesTopicIds, privileged, nextEpoch, partitions: partitions.map(movedPartition) };
  }

  /** Like `take`, for all sessions of a connection. */
  takeSessionsOf(peerId: number): MovedSession[] {
    const own = [...this.sessions.values()].filter((session) => session.peerId === peerId);
    return own.map(({ id }) => this.take(id)!);
  }

  /** Continues a session of another shard. If there is no room, the client begins a new one. */
  adopt({ id, usesTopicIds, privileged, nextEpoch, partitions }: MovedSession, nowMs: number, peerId = -1): void {
    const session = new FetchSession(usesTopicIds);
    session.nextEpoch = nextEpoch;
    session.peerId = peerId;
    for (const moved of partitions) {
      const topic = session.topic(moved.topic) ?? session.addTopic(moved.topic, moved.topicBytes);
      const partition = session.update(topic, moved.partition, moved);
      partition.sentHighWatermark = moved.sentHighWatermark;
      partition.sentLogStartOffset = moved.sentLogStartOffset;
    }
    this.remove(id);
    this.register(session, privileged, nowMs, id);
  }

  /** A session with an ID only loses its watches, because its client may return. */
  private suspend(session: FetchSession): void {
    if (session.id === 0) this.discard(session);
    else session.unsubscribe();
  }

  /** A fetch in progress keeps the session's watches until `release`. */
  private discard(session: FetchSession): void {
    if (session.id === 0) this.byConnection.delete(session.peerId);
    else this.sessions.delete(session.id);
    session.trackUsageIn(undefined);
    if (!session.isFetching) session.unsubscribe();
  }

  /** False: there is no room for the session, and none can be evicted for it. */
  private makeRoom({ bytes, privileged }: FetchSession, nowMs: number): boolean {
    if (bytes > this.limits.bytes) return false;
    while (this.sessions.size >= this.limits.slots || this.usage.bytes + bytes > this.limits.bytes) {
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
        this.discard(session);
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

function movedPartition(known: FetchPartition): MovedPartition {
  return {
    topic: known.topic,
    topicBytes: known.sessionTopic.bytes,
    partition: known.partition,
    fetchOffset: known.fetchOffset,
    flushedOffset: known.flushedOffset,
    partitionMaxBytes: known.maxBytes,
    currentLeaderEpoch: known.currentLeaderEpoch,
    lastFetchedEpoch: known.lastFetchedEpoch,
    logStartOffset: known.followerLogStartOffset,
    sentHighWatermark: known.sentHighWatermark,
    sentLogStartOffset: known.sentLogStartOffset,
  };
}
