import type { NodeId, PartitionRow } from '../../base/brands.ts';
import { sleepLimits } from '../../base/partition-limits.ts';
import type { WakeListCursor, WakeListEntry, WakeListPage, WakeListPartition } from '../../protocol/wake-list.ts';

interface Entry extends WakeListEntry {
  readonly row: PartitionRow;
  readonly replicas: readonly NodeId[];
}

interface Waiter {
  readonly follower: NodeId;
  readonly moved: () => void;
}

/**
 * The wake list: the partitions of a shard whose leader wants its followers to fetch, kept as a log of changes.
 * Invariants:
 * - Replaying the entries of a generation gives exactly the listed partitions, so a follower that has read to the end
 *   misses no wake-up, whenever it fell asleep.
 * - Entries are only appended within a generation. When the list is compacted, the generation changes and followers
 *   read it from the start.
 */
export class WakeList {
  private readonly shard: number;
  private readonly wanted = new Map<PartitionRow, Entry>();
  private entries: Entry[] = [];
  private generation: number;
  private readonly waiters = new Set<Waiter>();
  /** The replicas of the partitions that were removed since the last `reportRemovals`. */
  private readonly unaware = new Set<NodeId>();

  /** `firstGeneration` is positive, and differs from those of a thread that this one replaces. */
  constructor(shard: number, firstGeneration: number) {
    this.shard = shard;
    this.generation = firstGeneration;
  }

  /** Lists the partition for exactly these replicas. */
  add(row: PartitionRow, { topicId, partition }: WakeListPartition, replicas: readonly NodeId[]): void {
    const known = this.wanted.get(row)?.replicas;
    if (known?.length === replicas.length && known.every((id) => replicas.includes(id))) return;
    this.remove(row);
    const entry = { row, topicId, partition, replicas, isAwake: true };
    this.wanted.set(row, entry);
    this.entries.push(entry);
    this.notify(replicas);
  }

  /** Followers learn of the removal with their next request, or from `reportRemovals`. */
  remove(row: PartitionRow): void {
    const known = this.wanted.get(row);
    if (known === undefined) return;
    this.wanted.delete(row);
    this.entries.push({ ...known, isAwake: false });
    for (const id of known.replicas) this.unaware.add(id);
    if (this.entries.length > 2 * this.wanted.size + sleepLimits.outdatedWakeUps) this.beginGeneration();
  }

  /** Ends the long polls of the followers that have removals to read. These are not urgent, so many share a response. */
  reportRemovals(): void {
    if (this.unaware.size === 0) return;
    const followers = [...this.unaware];
    this.unaware.clear();
    this.notify(followers);
  }

  private notify(followers: readonly NodeId[]): void {
    for (const waiter of [...this.waiters]) {
      if (followers.includes(waiter.follower) && this.waiters.delete(waiter)) waiter.moved();
    }
  }

  /** Followers discard this shard's wake list and read it again. */
  private beginGeneration(): void {
    this.entries = [...this.wanted.values()];
    this.generation = (this.generation % 0x7fffffff) + 1;
  }

  /**
   * These partitions were handed off to another shard, so followers must discard this shard's wake list. Removing
   * single entries would not do, because it could cancel a wake-up from the new owner. All long polls end, because they
   * may not include the new owner.
   */
  release(rows: ReadonlySet<PartitionRow>): void {
    for (const row of rows) this.wanted.delete(row);
    if (this.entries.some(({ row }) => rows.has(row))) this.beginGeneration();
    for (const waiter of [...this.waiters]) if (this.waiters.delete(waiter)) waiter.moved();
  }

  /**
   * Calls `moved` once, possibly immediately, when the follower has entries to read. The returned function cancels the
   * wait.
   */
  wait(follower: NodeId, cursor: WakeListCursor, moved: () => void): (() => void) | undefined {
    if (cursor.generation !== this.generation || cursor.position !== this.entries.length) {
      moved();
      return undefined;
    }
    const waiter = { follower, moved };
    this.waiters.add(waiter);
    return () => this.waiters.delete(waiter);
  }

  isWaiting(follower: NodeId): boolean {
    return this.waiters.values().some((waiter) => waiter.follower === follower);
  }

  read(follower: NodeId, cursor: WakeListCursor): WakeListPage {
    const { shard, generation, entries } = this;
    const from = cursor.generation === generation ? Math.min(Math.max(cursor.position, 0), entries.length) : 0;
    const some = entries.slice(from, from + sleepLimits.wakeUpsPerPage);
    const changes = some
      .filter(({ replicas }) => replicas.includes(follower))
      .map(({ topicId, partition, isAwake }) => ({ topicId, partition, isAwake }));
    return { shard, generation, position: from + some.length, entries: changes };
  }
}
