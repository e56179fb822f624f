import type { Roster } from '../../base/roster.ts';
import type { Watch } from '../partition/fetch-waiters.ts';
import type { Partition } from '../partition/partition.ts';

/**
 * A one-shot notification to a fetch session that a partition has changed (docs/decisions/0055). The next visit rearms
 * it.
 */
export class FetchWatch implements Watch {
  place = -1;
  readonly session: SessionWatches;
  private readonly id: number;
  /** Defined while the watch is armed. */
  private partition: Partition | undefined;
  /** The follower has reported the log end offset as its position, and nothing has changed since. */
  private caughtUp = false;

  constructor(session: SessionWatches, id: number) {
    this.session = session;
    this.id = id;
  }

  get replicaId(): number {
    return this.session.replicaId;
  }

  get isCaughtUp(): boolean {
    return this.caughtUp;
  }

  arm(partition: Partition): void {
    if (this.partition === partition) return;
    this.disarm();
    this.partition = partition;
    this.rosterOf(partition).add(this);
  }

  /**
   * The leader has taken the follower's position from this session. If another session of that follower watches the
   * partition, this one may be the older, so the other must report its position again.
   */
  onPositionReported(partition: Partition, isCaughtUp: boolean): void {
    this.arm(partition);
    this.caughtUp = isCaughtUp;
    this.rosterOf(partition).each((other) => {
      if (other !== this && other.replicaId === this.replicaId) other.fire();
    });
  }

  fire(): void {
    this.disarm();
    this.session.onFired(this.id);
  }

  disarm(): void {
    if (this.partition === undefined) return;
    this.creditFollower();
    this.rosterOf(this.partition).delete(this);
    this.partition = undefined;
    this.caughtUp = false;
  }

  /** Each fetch in the session implicitly repeats the follower's last reported position. */
  creditFollower(): void {
    if (this.caughtUp) this.partition!.leadership?.wasCaughtUpAt(this.session.replicaId, this.session.lastFetchMs);
  }

  private rosterOf(partition: Partition): Roster<Watch> {
    return (this.session.replicaId >= 0 ? partition.followerWaiters : partition.waiters).watches;
  }
}

/** The watches of one fetch session on the partitions of this shard. The session may be on any shard. */
export class SessionWatches {
  /** See `FetchReader.replicaId`. */
  readonly replicaId: number;
  readonly onFired: (watchId: number) => void;
  /** For a follower: the monotonic time of the session's last fetch, as far as this shard knows. */
  lastFetchMs = Number.NEGATIVE_INFINITY;
  private readonly watches = new Map<number, FetchWatch>();
  private isClosed = false;

  constructor(replicaId: number, onFired: (watchId: number) => void) {
    this.replicaId = replicaId;
    this.onFired = onFired;
  }

  /** Undefined if the session's shard has died. */
  watch(id: number): FetchWatch | undefined {
    let watch = this.watches.get(id);
    if (watch !== undefined || this.isClosed) return watch;
    watch = new FetchWatch(this, id);
    this.watches.set(id, watch);
    return watch;
  }

  unwatch(id: number): void {
    this.watches.get(id)?.disarm();
    this.watches.delete(id);
  }

  close(): void {
    this.isClosed = true;
    for (const watch of this.watches.values()) watch.disarm();
    this.watches.clear();
  }
}
