import { assert } from '../../base/assert.ts';
import type { NodeId, PartitionRow } from '../../base/brands.ts';
import { sleepLimits } from '../../base/partition-limits.ts';
import type { WakeListCursor } from '../../protocol/wake-list.ts';
import type { ReplicaHost } from '../host.ts';
import type { Partition } from '../partition.ts';
import type { InheritedState } from '../partition-replication.ts';
import type { ShardReplicas, ShardReplicasOptions } from '../shard-replicas.ts';
import { BlankLeaders } from './blank-leaders.ts';
import { Calls } from './calls.ts';
import type { RestKeeper } from './rest.ts';
import type { SleepOptions } from './sleep-options.ts';
import { SleepingFollowers } from './sleeping-followers.ts';

/**
 * Lets the idle partitions of a shard sleep although they have other replicas (docs/decisions/0048); `Rest` has the
 * states. Sleeping never decides what is committed: like a newly elected leader, a reopened one knows nothing about its
 * followers until they fetch.
 */
export class Sleepers implements RestKeeper {
  readonly calls: Calls;
  readonly followers: SleepingFollowers;
  private readonly replicas: ShardReplicas;
  private readonly parts: ShardReplicasOptions;
  private readonly host: ReplicaHost;
  private readonly options: SleepOptions;
  private readonly blank: BlankLeaders;
  /** When each broker last polled the wake list. */
  private readonly heardMs = new Map<NodeId, number>();
  /**
   * An upper bound for the time of the last transaction marker in any closed partition, on the clock that all threads
   * share.
   */
  lastMarkerMs = 0;
  private isLooking = false;

  constructor(replicas: ShardReplicas, parts: ShardReplicasOptions, options: SleepOptions) {
    this.replicas = replicas;
    this.parts = parts;
    this.host = parts.host;
    this.options = options;
    this.calls = new Calls(parts.shard, 1 + parts.environment.random.below(0x7ffffffe));
    this.followers = new SleepingFollowers(replicas, parts.host, options);
    this.blank = new BlankLeaders(parts.metadata, parts.host);
  }

  /** What the next object of a partition must know from the time when it was closed. */
  inheritedBy(row: PartitionRow): InheritedState {
    return { leadership: this.blank.leadershipOf(row), markersKnownSinceMs: this.lastMarkerMs };
  }

  /** The partition has a new object, which has no role yet. */
  made(partition: Partition): void {
    partition.rest.begin(this);
  }

  /** The object of an idle partition is dropped. */
  closed({ rest, hasOtherReplicas }: Partition): void {
    assert(rest.isResting || !hasOtherReplicas, 'sleep: a replicated partition must be asleep when it is closed');
    this.lastMarkerMs = Math.max(this.lastMarkerMs, rest.neededMs);
  }

  imageChanged(row: PartitionRow): void {
    this.blank.look(row);
  }

  /** This node leads the partition. If it was awake as a follower, it stays awake and wakes the other replicas. */
  leads(partition: Partition, replicas: readonly NodeId[]): void {
    const { identity, rest } = partition;
    this.followers.opened(identity.row);
    if (rest.isResting || replicas.length === 1) this.calls.dismiss(identity.row);
    else this.calls.call(identity.row, identity, replicas);
  }

  /** The partition fetches, at least until it has heard from its present leader. */
  follows({ identity, rest }: Partition): void {
    rest.wakeAsFollower();
    this.calls.dismiss(identity.row);
    this.followers.opened(identity.row);
  }

  /** This node no longer has the partition. */
  forget(row: PartitionRow): void {
    this.calls.dismiss(row);
    this.blank.forget(row);
    this.followers.forget(row);
  }

  /** The ISR of a partition that is not open is being changed. */
  isJoining(row: PartitionRow): boolean {
    return this.blank.leadershipOf(row) !== null;
  }

  /** Another shard wakes followers and fetches for these partitions from now on. */
  released(rows: readonly PartitionRow[]): void {
    this.calls.release(new Set(rows));
    for (const row of rows) this.followers.forget(row);
  }

  roused(partition: Partition): void {
    const { identity, leadership } = partition;
    if (leadership === null || this.replicas.peek(identity.row) !== partition) return;
    leadership.endRest((id) => this.heardMs.get(id) ?? Number.NEGATIVE_INFINITY);
    this.calls.call(identity.row, identity, [leadership.nodeId, ...leadership.followers.keys()]);
  }

  isIsrPublished({ identity, leadership }: Partition): boolean {
    const published = this.parts.metadata.partitions.partitionEpoch(identity.row);
    return leadership === null || (!leadership.isChanging && leadership.partitionEpoch <= published);
  }

  idleMs(): number {
    return this.replicas.idleMs;
  }

  /** A follower waits for wake-ups: see `WakeList.wait`. */
  wait(follower: NodeId, cursor: WakeListCursor, moved: () => void): (() => void) | undefined {
    if (this.host.replication.brokers.isAlive(follower)) this.heardMs.set(follower, this.host.clock.monotonicMs());
    return this.calls.wait(follower, cursor, moved);
  }

  /** A follower without a log asks to join the ISR. False: it has to fetch, because there may be records. */
  join(row: PartitionRow, leaderEpoch: number, follower: NodeId, brokerEpoch: number): boolean {
    const { replicas } = this;
    if (!replicas.hasStarted(row)) return true;
    if (replicas.isLive(row) || replicas.metadata.runtime.logDirectory(row) !== -1) return false;
    this.blank.join(row, leaderEpoch, follower, brokerEpoch);
    return true;
  }

  /** To be called about once a second. */
  tick(): void {
    this.followers.tick();
    if (this.isLooking) return;
    this.isLooking = true;
    this.options.slices().run(this.lookAtAll(), () => {
      this.isLooking = false;
    });
  }

  private *lookAtAll(): Generator<void> {
    yield* this.blank.lookAtAll();
    for (const partition of this.replicas.live()) {
      const { hasOtherReplicas, isOnline, isOpen, isToLead } = partition;
      if (hasOtherReplicas && isOnline && isOpen && !isToLead) this.lookAt(partition);
      yield;
    }
  }

  private lookAt(partition: Partition): void {
    const { identity, rest } = partition;
    rest.look();
    if (!rest.isResting && this.mayRest(partition)) {
      rest.fallAsleep();
      this.parts.followers?.remove(identity.row);
    }
    if (partition.role !== 'leader') return;
    this.followers.endTurn(identity.row);
    if (rest.isResting) this.calls.dismiss(identity.row);
  }

  private mayRest(partition: Partition): boolean {
    if (partition.role === 'follower') return this.followers.maySleep(partition);
    const { rest } = partition;
    const isCrowded = this.replicas.liveCount > sleepLimits.crowdedReplicas;
    const restMs = isCrowded ? Math.min(this.idleMs(), sleepLimits.crowdedRestMs) : this.idleMs();
    return this.host.sharedMs() - rest.neededMs >= restMs && rest.isLevelAsLeader;
  }
}
