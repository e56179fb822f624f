import type { ThreadIndex } from '../../base/brands.ts';
import type { FetchPartition } from '../../broker/fetch-partition.ts';
import type { FetchSession, SessionSubscription } from '../../broker/fetch-session.ts';
import { SessionWatches } from '../../replica/reading/fetch-watches.ts';
import { descriptorWord } from '../../ring/layout.ts';
import { kind } from '../../threads/kinds.ts';
import type { Mesh, MeshLink } from '../../threads/mesh.ts';
import type { SessionFetch } from './session-fetch.ts';

/** The session's side of its watches, on this shard and on others. */
export class Subscription implements SessionSubscription {
  /** Identifies the session to other shards. */
  readonly id: number;
  readonly localWatches: SessionWatches;
  /** The other shards that have been asked for a partition. */
  readonly owners = new Set<ThreadIndex>();
  /** Created for the session's first request. */
  fetch: SessionFetch | undefined = undefined;
  private readonly session: FetchSession;
  private readonly mesh: Mesh;
  private readonly onClosed: () => void;
  private lastHeartbeatMs = Number.NEGATIVE_INFINITY;

  constructor(id: number, session: FetchSession, replicaId: number, mesh: Mesh, onClosed: () => void) {
    this.id = id;
    this.session = session;
    this.mesh = mesh;
    this.onClosed = onClosed;
    this.localWatches = new SessionWatches(replicaId, (watchId) => this.onFired(watchId));
  }

  onFired(watchId: number): void {
    if (this.session.onWatchFired(watchId)) this.fetch?.wake();
  }

  /** A follower's fetch also keeps it in the ISRs of idle partitions, so their owners are notified periodically. */
  onFollowerFetch(heartbeatMs: number): void {
    const nowMs = this.session.lastUsedMs;
    this.localWatches.lastFetchMs = nowMs;
    if (nowMs - this.lastHeartbeatMs < heartbeatMs) return;
    this.lastHeartbeatMs = nowMs;
    this.notifyOwners(kind.fetchHeartbeat);
  }

  /** The watches on that shard are lost. */
  onOwnerDied(thread: ThreadIndex): void {
    if (!this.owners.delete(thread)) return;
    this.session.markAllChanged();
    this.fetch?.wake();
  }

  unwatch({ shard, watchId }: FetchPartition): void {
    if (this.owners.has(shard)) this.mesh.sendSmall(this.mesh.link(shard), kind.fetchUnwatch, this.id, watchId);
    else this.localWatches.unwatch(watchId);
  }

  close(): void {
    this.localWatches.close();
    this.notifyOwners(kind.fetchUnsubscribe);
    this.onClosed();
  }

  private notifyOwners(what: number): void {
    for (const thread of this.owners) this.mesh.sendSmall(this.mesh.link(thread), what, this.id);
  }
}

/** The subscriptions of this shard's fetch sessions. */
export class Subscriptions {
  private readonly mesh: Mesh;
  private readonly byId = new Map<number, Subscription>();
  private lastId = 0;

  constructor(mesh: Mesh) {
    this.mesh = mesh;
    mesh.handle(kind.fetchReady, (_link, words, position) => {
      const at = position + descriptorWord.argument;
      this.byId.get(words[at])?.onFired(words[at + 1]);
    });
  }

  /** A new subscription has a new ID, so descriptors about an earlier one cannot affect it. */
  of(session: FetchSession, replicaId: number): Subscription {
    if (session.subscription instanceof Subscription) return session.subscription;
    do this.lastId = (this.lastId + 1) & 0x7fffffff;
    while (this.byId.has(this.lastId));
    const id = this.lastId;
    const subscription = new Subscription(id, session, replicaId, this.mesh, () => this.byId.delete(id));
    this.byId.set(id, subscription);
    session.subscription = subscription;
    return subscription;
  }

  failPeer({ thread }: MeshLink): void {
    for (const subscription of this.byId.values()) subscription.onOwnerDied(thread);
  }
}
