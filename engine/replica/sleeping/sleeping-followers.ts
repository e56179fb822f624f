import type { NodeId, PartitionRow } from '../../base/brands.ts';
import { sleepLimits } from '../../base/partition-limits.ts';
import { isDirectoryGone } from '../../metadata/columns/assigned-directory.ts';
import type { PartitionLeaderAndIsr } from '../../metadata/columns/partition-table.ts';
import { summaryFlag } from '../../metadata/columns/summary-table.ts';
import type { EmptyReplicaJoin, WakeListPartition } from '../../protocol/wake-list.ts';
import { mayLeadAsLastMember } from '../common/broker-restart.ts';
import { stalledAfterMs } from '../following/fetcher.ts';
import type { Partition, PartitionHost } from '../partition/partition.ts';
import type { ReplicaTable } from '../storage/replica-table.ts';
import { ClosedFollowers } from './closed-followers.ts';
import { OpenQueue } from './open-queue.ts';
import type { SleepOptions } from './sleep-options.ts';
import { WakeListener } from './wake-listener.ts';

/** Opens replicas, and starts fetching for them. */
export interface ReplicaWaker {
  wake(row: PartitionRow): void;
  /** Clients are using the replica. */
  wakeFirst(row: PartitionRow): void;
}

interface Leader {
  readonly listener: WakeListener;
  /** The broker's epoch when the listener started. */
  epoch: number;
}

/**
 * Decides which follower replicas of a shard are opened and fetch. A follower sleeps only while all of these hold:
 * - Its leader supports wake-ups, and this shard is listening to it.
 * - It is not on the leader's wake list.
 * - It is in the ISR and has caught up.
 *
 * Some replicas must fetch without being woken: those outside the ISR, and after a start all that have a log. They are
 * queued, so that only a limited number is opened at a time. Those with a summary first send that (`ClosedFollowers`).
 */
export class SleepingFollowers {
  readonly closed: ClosedFollowers;
  private readonly replicas: ReplicaTable;
  private readonly waker: ReplicaWaker;
  private readonly host: PartitionHost;
  private readonly options: SleepOptions;
  private readonly nodeId: NodeId;
  private readonly leaders = new Map<NodeId, Leader>();
  private readonly opening = new OpenQueue(sleepLimits.openedAtOnce);
  /** The started rows whose logs may still be opening, here or on the leader, with their start times. */
  private readonly awaitingLeader = new Map<PartitionRow, number>();
  /** Replicas without a log that ask to join the ISR. */
  private readonly joining = new OpenQueue(sleepLimits.joinsAtOnce);
  /** Puts an open replica to sleep if possible, which also frees its slot in the queue. */
  private readonly check: (partition: Partition) => void;
  /** How many replicas do not fetch, and cannot be woken because their leaders are unreachable. */
  stalledCount = 0;
  private nextStalledCountMs = 0;
  private isScheduled = false;
  private isTurnCheckPlanned = false;
  private isClosed = false;

  constructor(
    replicas: ReplicaTable,
    waker: ReplicaWaker,
    host: PartitionHost,
    options: SleepOptions,
    check: (partition: Partition) => void,
  ) {
    this.check = check;
    this.replicas = replicas;
    this.waker = waker;
    this.host = host;
    this.options = options;
    this.nodeId = host.replication.nodeId;
    this.closed = new ClosedFollowers({
      replicas,
      host,
      slices: () => options.slices(),
      listenerFor: (row) => this.listenerFor(row),
      open: (row) => this.openLater(row),
    });
  }

  /** Whether the leader wants the replica to fetch, or has no wake list. */
  isWoken(row: PartitionRow): boolean {
    const listener = this.listenerFor(row);
    return listener !== undefined && (listener.state === 'unserved' || this.isOnWakeList(listener, row));
  }

  openLater(row: PartitionRow): void {
    this.opening.add(row);
    this.schedule();
    this.planTurnCheck();
  }

  /**
   * Whether to open a replica now. If it must be opened later, it is queued. `isInitialCheck` means that this thread
   * has not yet compared the replica with the others.
   */
  mustOpen(row: PartitionRow, isInitialCheck: boolean): boolean {
    if (this.isWoken(row)) return true;
    const listener = this.listenerFor(row);
    // Maintenance may have opened and closed the log, which has then lost the summary that it was about to send.
    const isUnconfirmed = isInitialCheck || this.replicas.metadata.summaries.has(row, summaryFlag.unconfirmed);
    const isOut = listener !== undefined && !this.replicas.metadata.partitions.isInSync(row, this.nodeId);
    const needsLog = (isOut || isUnconfirmed) && !this.isEmptyReplica(row);
    if (isOut && !needsLog) this.joining.add(row);
    else this.joining.remove(row);
    if (this.joining.canBegin) this.schedule();
    return needsLog && this.tryToOpen(row);
  }

  /**
   * Whether an open follower stays asleep after a metadata change. It does whenever a closed one would stay closed;
   * otherwise losing a broker would wake every recently used replica.
   */
  staysAsleep(partition: Partition, { leader, isr }: PartitionLeaderAndIsr): boolean {
    if (!partition.sleepState.isAsleep || partition.role !== 'follower' || partition.isBecomingLeader) return false;
    const listener = isr.includes(this.nodeId) ? this.leaders.get(leader)?.listener : undefined;
    return listener?.state === 'listening' && !listener.isOnWakeList(partition.identity);
  }

  /** Called once the replica is open and has taken its role from the metadata. */
  opened(row: PartitionRow): void {
    this.joining.remove(row);
    this.closed.forget(row);
    this.replicas.metadata.summaries.unmark(row, summaryFlag.unconfirmed);
    this.listenerFor(row);
  }

  forget(row: PartitionRow): void {
    this.joining.remove(row);
    this.opening.remove(row);
    this.closed.forget(row);
  }

  /** Whether a follower that fetches may stop. */
  maySleep(partition: Partition): boolean {
    if (!partition.sleepState.isCaughtUpAsFollower) return false;
    const { row } = partition.identity;
    const { partitions } = this.replicas.metadata;
    // Nearly all awake followers are on the wake list, and checking that is cheaper than a consistent read of the row.
    const isWoken = this.leaders.get(partitions.leader(row))?.listener.isOnWakeList(partition.identity) === true;
    if (isWoken && !this.opening.isRunning(row)) return false;
    const term = partitions.leaderAndIsrOf(row);
    if (term.leaderEpoch !== partition.leaderEpoch || !term.isr.includes(this.nodeId)) return false;
    this.endTurn(row);
    const listener = this.leaders.get(term.leader)?.listener;
    return listener?.state === 'listening' && !listener.isOnWakeList(partition.identity);
  }

  isListeningTo(leader: NodeId): boolean {
    return this.leaders.get(leader)?.listener.state === 'listening';
  }

  /** The leaders that may wake a partition of this shard at any time. */
  wakingLeaders(): NodeId[] {
    return [...this.leaders.keys()].filter((leader) => this.isListeningTo(leader));
  }

  endTurn(row: PartitionRow): void {
    this.opening.end(row);
    if (this.opening.canBegin) this.schedule();
  }

  /** To be called about once a second. */
  tick(): void {
    for (const [id, leader] of this.leaders) {
      const epoch = this.options.brokerEpochOf(id);
      if (epoch === leader.epoch) continue;
      // The broker may have been replaced by another implementation.
      leader.epoch = epoch;
      if (epoch === -1) leader.listener.close();
      else {
        leader.listener.begin();
        this.options.slices().run(this.closed.leaderRestarted(id));
      }
    }
    this.checkStalled();
    this.checkResponses();
    this.checkTurns();
    this.opening.expire(this.nowMs - sleepLimits.turnMs);
    this.retryJoins(this.nowMs - this.options.settings().backoffMs);
  }

  close(): void {
    this.isClosed = true;
    for (const { listener } of this.leaders.values()) listener.close();
    this.leaders.clear();
  }

  private checkStalled(): void {
    const beforeMs = this.nowMs - stalledAfterMs;
    const failing = new Set<NodeId>();
    for (const [id, { listener }] of this.leaders) {
      if (listener.failingSinceMs <= beforeMs && this.host.replication.brokers.isAlive(id)) failing.add(id);
    }
    if (failing.size === 0) this.stalledCount = 0;
    else if (this.nowMs >= this.nextStalledCountMs) {
      this.nextStalledCountMs = this.nowMs + stalledAfterMs;
      this.options.slices().run(this.countStalled(failing));
    }
  }

  private *countStalled(leaders: ReadonlySet<NodeId>): Generator<void> {
    const { partitions } = this.replicas.metadata;
    let count = 0;
    for (let row = 0; row < partitions.rowCount && !this.isClosed; row++) {
      const isFollowed = this.isOwn(row) && leaders.has(partitions.leader(row));
      if (isFollowed && this.replicas.peek(row)?.sleepState.isAsleep !== false) count++;
      yield;
    }
    this.stalledCount = count;
  }

  private get mayOpen(): boolean {
    return this.opening.canBegin && this.awaitingLeader.size < sleepLimits.backgroundOpens;
  }

  /** False: the replica was queued instead. */
  private tryToOpen(row: PartitionRow): boolean {
    if (this.awaitingLeader.size >= sleepLimits.backgroundOpens) this.opening.add(row);
    else if (this.opening.tryBeginNow(row, this.nowMs)) {
      this.awaitingLeader.set(row, this.nowMs);
      return true;
    }
    this.planTurnCheck();
    return false;
  }

  /** The queue advances only as replicas catch up, so checking once a second would be too slow. */
  private planTurnCheck(): void {
    if (this.isTurnCheckPlanned || !this.opening.hasWaiting || this.isClosed) return;
    this.isTurnCheckPlanned = true;
    this.host.clock.schedule(sleepLimits.turnCheckMs, () => {
      this.isTurnCheckPlanned = false;
      if (this.isClosed) return;
      this.checkResponses();
      if (!this.opening.canBegin) this.checkTurns();
      this.schedule();
      this.planTurnCheck();
    });
  }

  private checkResponses(): void {
    const lateMs = this.nowMs - sleepLimits.firstResponseMs;
    for (const [row, beganMs] of this.awaitingLeader) {
      const partition = this.replicas.peek(row);
      const isDone = partition?.role === 'leader' ? partition.isOpen : partition?.sleepState.hasHeardFromLeader;
      if (isDone !== false || beganMs < lateMs) this.awaitingLeader.delete(row);
    }
  }

  private checkTurns(): void {
    for (const row of this.opening.runningRows()) {
      const partition = this.replicas.peek(row);
      if (partition !== undefined) this.check(partition);
    }
  }

  private get nowMs(): number {
    return this.host.clock.monotonicMs();
  }

  /** A replica assigned to a missing directory needs a log, so that a new directory is reported to the controller. */
  private isEmptyReplica(row: PartitionRow): boolean {
    const { partitions, runtime } = this.replicas.metadata;
    if (runtime.logDirectory(row) !== -1) return false;
    // A recovering leader would conclude that no record was ever flushed here. If it is opened, it asks, and learns better.
    const restart = this.host.uncleanRecovery?.restart;
    if (restart?.loss === 'flushed' && restart.needsQuorum(this.host.settingsOf(partitions.topicRow(row)))) {
      const term = partitions.leaderAndIsrOf(row);
      if (term.isRecovering || mayLeadAsLastMember(term)) return false;
    }
    const { ids } = this.replicas.choice;
    return ids.length === 0 || !isDirectoryGone(partitions, row, this.nodeId, ids);
  }

  private isOnWakeList(listener: WakeListener, row: PartitionRow): boolean {
    return listener.hasWakeUps && listener.isOnWakeList(this.nameOf(row));
  }

  private nameOf(row: PartitionRow): WakeListPartition {
    const { topics, partitions } = this.replicas.metadata;
    return { topicId: topics.idOf(partitions.topicRow(row)), partition: partitions.partition(row) };
  }

  /** Undefined: no other node leads the partition. */
  private listenerFor(row: PartitionRow): WakeListener | undefined {
    const leader = this.replicas.metadata.partitions.leader(row);
    if (leader < 0 || leader === this.nodeId || this.isClosed) return undefined;
    return this.leaders.get(leader)?.listener ?? this.listenTo(leader);
  }

  private listenTo(leader: NodeId): WakeListener {
    const { nodeId, options, host } = this;
    const listener: WakeListener = new WakeListener({
      nodeId,
      clock: host.clock,
      connection: options.connectionTo(leader),
      brokerEpoch: () => options.brokerEpochOf(nodeId),
      settings: options.settings,
      lagTimeMaxMs: () => host.replication.lagTimeMaxMs(),
      isAlive: () => host.replication.brokers.isAlive(leader),
      found: () => {
        if (listener.state === 'unserved') options.slices().run(this.wakeAllOf(leader));
        else this.retryJoins(this.nowMs);
      },
      wakeRequested: (name) => this.runIfLedBy(leader, this.rowOf(name), (row) => this.waker.wakeFirst(row)),
      refused: (name) =>
        this.runIfLedBy(leader, this.rowOf(name), (row) => {
          this.joining.remove(row);
          if (this.tryToOpen(row)) this.waker.wake(row);
        }),
    });
    this.leaders.set(leader, { listener, epoch: options.brokerEpochOf(leader) });
    listener.begin();
    return listener;
  }

  private rowOf({ topicId, partition }: WakeListPartition): PartitionRow {
    const { topics } = this.replicas.metadata;
    const topicRow = topics.findByIdUuid(topicId);
    return topicRow < 0 ? -1 : topics.partitionRow(topicRow, partition);
  }

  /** Ignores a wake-up that is ahead of the metadata on this broker. It is noticed when the metadata has caught up. */
  private runIfLedBy(leader: NodeId, row: PartitionRow, action: (row: PartitionRow) => void): void {
    const { partitions } = this.replicas.metadata;
    if (row >= 0 && partitions.isLive(row) && partitions.leader(row) === leader && this.isOwn(row)) action(row);
  }

  private isOwn(row: PartitionRow): boolean {
    const { partitions } = this.replicas.metadata;
    return partitions.isLive(row) && partitions.hasReplica(row, this.nodeId) && this.replicas.owns(row);
  }

  private *wakeAllOf(leader: NodeId): Generator<void> {
    const wake = (row: PartitionRow): void => this.waker.wake(row);
    for (let row = 0; row < this.replicas.metadata.partitions.rowCount && !this.isClosed; row++) {
      this.runIfLedBy(leader, row, wake);
      yield;
    }
  }

  private retryJoins(askedMs: number): void {
    for (const row of this.joining.expire(askedMs)) this.joining.add(row);
    this.closed.retry(askedMs);
    this.schedule();
  }

  /** Schedules the queued work with a short delay, because the current event may add more partitions. */
  private schedule(): void {
    if (this.isScheduled || !(this.mayOpen || this.mayJoin)) return;
    this.isScheduled = true;
    this.host.clock.schedule(sleepLimits.gatherMs, () => {
      this.options.slices().run(this.beginInSlices(), () => {
        this.isScheduled = false;
      });
    });
  }

  /** A fenced or stopping broker joins no ISR. At startup, joins wait until the existing logs have been located. */
  private get mayJoin(): boolean {
    // The controller would reject every request.
    if (this.replicas.directories.every(({ disk }) => disk.health?.isFull === true || disk.health?.isHung === true))
      return false;
    const isStarted = this.replicas.hasStarted(this.replicas.metadata.partitions.rowCount - 1);
    return isStarted && this.joining.canBegin && this.host.replication.brokers.activeEpoch(this.nodeId) !== undefined;
  }

  private *beginInSlices(): Generator<void> {
    while (!this.isClosed && (this.mayOpen || this.mayJoin)) {
      if (this.mayJoin) this.requestJoins(this.joining.begin(sleepLimits.joinsPerRequest, this.nowMs));
      yield;
      yield* this.open(sleepLimits.backgroundOpens - this.awaitingLeader.size);
    }
  }

  private *open(count: number): Generator<void> {
    for (const row of this.opening.begin(count, this.nowMs)) {
      this.awaitingLeader.set(row, this.nowMs);
      if (this.isOwn(row)) this.waker.wake(row);
      else this.opening.end(row);
      yield;
    }
  }

  private requestJoins(rows: readonly PartitionRow[]): void {
    const { partitions } = this.replicas.metadata;
    const joins = new Map<WakeListener, EmptyReplicaJoin[]>();
    for (const row of rows) {
      const listener = this.isOwn(row) && !partitions.isInSync(row, this.nodeId) ? this.listenerFor(row) : undefined;
      if (listener === undefined) this.joining.remove(row);
      else if (this.replicas.isLive(row) || !this.isEmptyReplica(row)) {
        // A request has opened it meanwhile.
        this.joining.remove(row);
        this.opening.add(row);
      } else if (listener.state === 'listening') {
        const some = joins.get(listener) ?? [];
        if (some.length === 0) joins.set(listener, some);
        const { topicId, partition } = this.nameOf(row);
        some.push({ topicId, partition, leaderEpoch: partitions.leaderEpoch(row) });
      }
    }
    for (const [listener, some] of joins) listener.join(some);
  }
}
