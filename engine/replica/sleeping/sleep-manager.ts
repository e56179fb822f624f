import { assert } from '../../base/assert.ts';
import type { NodeId, PartitionRow } from '../../base/brands.ts';
import { sleepLimits } from '../../base/partition-limits.ts';
import { summaryFlag } from '../../metadata/columns/summary-table.ts';
import type { WakeListCursor } from '../../protocol/wake-list.ts';
import { confirmEnd } from '../copying/confirm-end.ts';
import type { Followers } from '../following/followers.ts';
import type { Partition, PartitionHost } from '../partition/partition.ts';
import type { InheritedState } from '../partition/partition-replication.ts';
import type { RepeatedFetches } from '../partition/read-failures.ts';
import type { SleepingPartition, SleepStateHost } from '../partition/sleep-state.ts';
import type { ReplicaTable, ReplicaTableOptions } from '../storage/replica-table.ts';
import { ClosedLeaders } from './closed-leaders.ts';
import { ClosedReplicaJoins } from './closed-replica-joins.ts';
import type { SleepOptions } from './sleep-options.ts';
import type { ReplicaWaker } from './sleeping-followers.ts';
import { SleepingFollowers } from './sleeping-followers.ts';
import { WakeList } from './wake-list.ts';

interface ShardParts extends ReplicaTableOptions {
  readonly restartedAtMs?: number | undefined;
  readonly followers?: Followers;
}

/** How many closed partitions remember their last fetches. Each takes under a kilobyte. */
const maxRememberedFetches = 1024;

/**
 * Lets the idle partitions of a shard sleep although they have other replicas (docs/decisions/0048); `SleepState` has the
 * states. Sleeping never decides what is committed: like a newly elected leader, a reopened one knows nothing about its
 * followers until they fetch.
 */
export class SleepManager implements SleepStateHost {
  readonly wakeList: WakeList;
  readonly followers: SleepingFollowers;
  readonly leaders: ClosedLeaders;
  private readonly replicas: ReplicaTable;
  private readonly parts: ShardParts;
  private readonly host: PartitionHost;
  private readonly options: SleepOptions;
  private readonly joins: ClosedReplicaJoins;
  /** When each broker last polled the wake list. */
  private readonly heardMs = new Map<NodeId, number>();
  /**
   * The last fetches of the partitions that were closed last. A reader that rejects a corrupt batch may wait so long
   * that the partition is closed between its attempts, and the leader would then never notice the repetition.
   */
  private readonly fetchesOfClosed = new Map<PartitionRow, RepeatedFetches>();
  /**
   * An upper bound for the time of the last transaction marker in any closed partition, on the clock that all threads
   * share. A shard that died may have written one at any time before its restart.
   */
  lastMarkerMs: number;
  private isChecking = false;
  private checkedMs = Number.NEGATIVE_INFINITY;

  constructor(replicas: ReplicaTable, waker: ReplicaWaker, parts: ShardParts, options: SleepOptions) {
    this.replicas = replicas;
    this.parts = parts;
    this.host = parts.host;
    this.options = options;
    this.lastMarkerMs = parts.restartedAtMs ?? 0;
    this.wakeList = new WakeList(parts.shard, 1 + parts.environment.random.below(0x7ffffffe));
    this.followers = new SleepingFollowers(replicas, waker, parts.host, options, (partition) => this.check(partition));
    this.joins = new ClosedReplicaJoins(parts.metadata, parts.host, (row) => replicas.peek(row));
    this.leaders = new ClosedLeaders(replicas, parts.host, this.joins, (row) => this.followers.openLater(row));
  }

  /** Whether the summary of a closed replica takes the place of its log. See `SleepingFollowers.mustOpen`. */
  staysClosed(row: PartitionRow, isInitialCheck: boolean): boolean {
    if (this.replicas.summaries.usable(row) === null || this.followers.isWoken(row)) return false;
    if (isInitialCheck) this.parts.metadata.summaries.mark(row, summaryFlag.unconfirmed);
    this.leaders.update(row);
    this.followers.closed.update(row);
    return true;
  }

  /** The state that a reopened partition inherits. */
  inheritedBy(row: PartitionRow): InheritedState {
    return { leadership: this.joins.leadershipOf(row), markersKnownSinceMs: this.lastMarkerMs };
  }

  /** Called when a Partition is created, before it has a role. */
  made(partition: Partition): void {
    const { sleepState, readFailures, identity } = partition;
    sleepState.begin(this);
    this.leaders.forget(identity.row);
    readFailures.repeated = this.fetchesOfClosed.get(identity.row);
    this.fetchesOfClosed.delete(identity.row);
  }

  /** Called when an idle Partition is dropped. */
  closed({ sleepState, hasOtherReplicas, readFailures, identity }: Partition): void {
    assert(sleepState.isAsleep || !hasOtherReplicas, 'sleep: a replicated partition must be asleep when it is closed');
    this.lastMarkerMs = Math.max(this.lastMarkerMs, sleepState.neededMs);
    const { fetchesOfClosed: remembered } = this;
    if (readFailures.repeated !== undefined) remembered.set(identity.row, readFailures.repeated);
    if (remembered.size > maxRememberedFetches) remembered.delete(remembered.keys().next().value!);
  }

  imageChanged(row: PartitionRow): void {
    this.joins.imageChanged(row);
    // Only an open leader confirms that a reassignment may remove replicas.
    const { partitions } = this.parts.metadata;
    const isClosedLeader = partitions.leader(row) === this.host.replication.nodeId && !this.replicas.isLive(row);
    if (!isClosedLeader || partitions.removingReplicas(row).length === 0) return;
    if (partitions.addingReplicas(row).every((id) => partitions.isInSync(row, id))) this.followers.openLater(row);
  }

  /** This node leads the partition. If it was awake as a follower, it stays awake and wakes the other replicas. */
  leads(partition: Partition, replicas: readonly NodeId[]): void {
    const { identity, sleepState } = partition;
    this.followers.opened(identity.row);
    if (sleepState.isAsleep || replicas.length === 1) this.wakeList.remove(identity.row);
    else this.wakeList.add(identity.row, identity, replicas);
  }

  /** Called when this node becomes a follower. It fetches at least until the current leader has responded. */
  follows({ identity, sleepState }: Partition): void {
    sleepState.wakeAsFollower();
    this.wakeList.remove(identity.row);
    this.followers.opened(identity.row);
  }

  /** This node no longer has the partition. */
  forget(row: PartitionRow): void {
    this.wakeList.remove(row);
    this.joins.forget(row);
    this.leaders.forget(row);
    this.fetchesOfClosed.delete(row);
    this.followers.forget(row);
  }

  /** The ISR of a partition that is not open is being changed. */
  isJoining(row: PartitionRow): boolean {
    return this.joins.leadershipOf(row) !== null;
  }

  /** Another shard wakes followers and fetches for these partitions from now on. */
  released(rows: readonly PartitionRow[]): void {
    this.wakeList.release(new Set(rows));
    for (const row of rows) {
      this.followers.forget(row);
      this.leaders.forget(row);
    }
  }

  onWoken(partition: SleepingPartition): void {
    const { identity, leadership } = partition;
    if (leadership === null || this.replicas.peek(identity.row) !== partition) return;
    // A long poll began up to ten seconds ago, which must not shorten the follower's time to catch up.
    const nowMs = this.host.clock.monotonicMs();
    leadership.endSleep((id) =>
      this.wakeList.isWaiting(id) ? nowMs : (this.heardMs.get(id) ?? Number.NEGATIVE_INFINITY),
    );
    this.wakeList.add(identity.row, identity, [leadership.nodeId, ...leadership.followers.map(({ id }) => id)]);
  }

  isIsrPublished({ identity, leadership }: SleepingPartition): boolean {
    const published = this.parts.metadata.partitions.partitionEpoch(identity.row);
    return leadership === null || (!leadership.isChanging && leadership.partitionEpoch <= published);
  }

  idleMs(): number {
    return this.replicas.idleMs;
  }

  /** A follower waits for wake-ups: see `WakeList.wait`. */
  wait(follower: NodeId, cursor: WakeListCursor, moved: () => void): (() => void) | undefined {
    if (this.host.replication.brokers.isAlive(follower)) this.heardMs.set(follower, this.host.clock.monotonicMs());
    return this.wakeList.wait(follower, cursor, moved);
  }

  /** A follower without a log asks to join the ISR. False: it has to fetch, because there may be records. */
  join(row: PartitionRow, leaderEpoch: number, follower: NodeId, brokerEpoch: number): boolean {
    const { replicas } = this;
    if (!replicas.hasStarted(row)) return true;
    if (replicas.isLive(row) || replicas.metadata.runtime.logDirectory(row) !== -1) return false;
    this.joins.join(row, leaderEpoch, follower, brokerEpoch);
    return true;
  }

  /** To be called about once a second. */
  tick(): void {
    this.followers.tick();
    this.leaders.tick();
    this.wakeList.reportRemovals();
    if (this.isChecking) return;
    this.isChecking = true;
    this.options.slices().run(this.checkAll(), () => {
      this.isChecking = false;
    });
  }

  private *checkAll(): Generator<void> {
    yield* this.joins.checkAll();
    const { nowMs } = this.replicas;
    if (nowMs - this.checkedMs < this.idleMs() / sleepLimits.checksPerIdleTime) return;
    this.checkedMs = nowMs;
    for (const partition of this.replicas.live()) {
      this.check(partition);
      yield;
    }
  }

  private check(partition: Partition): void {
    const { identity, sleepState, hasOtherReplicas, isOnline, isOpen, isBecomingLeader } = partition;
    if (!hasOtherReplicas && isOpen) this.followers.endTurn(identity.row);
    if (!hasOtherReplicas || !isOnline || !isOpen || isBecomingLeader) return;
    sleepState.check();
    if (!sleepState.isAsleep && this.maySleep(partition)) {
      sleepState.fallAsleep();
      if (partition.role === 'follower') confirmEnd(partition);
      this.parts.followers?.remove(identity.row);
    }
    if (partition.role !== 'leader') return;
    this.followers.endTurn(identity.row);
    if (sleepState.isAsleep) this.wakeList.remove(identity.row);
  }

  private maySleep(partition: Partition): boolean {
    if (partition.role === 'follower') return this.followers.maySleep(partition);
    const { sleepState } = partition;
    return this.host.sharedMs() - sleepState.neededMs >= this.idleMs() && sleepState.areFollowersCaughtUp;
  }
}
