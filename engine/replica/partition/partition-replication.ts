import { assert } from '../../base/assert.ts';
import type { NodeId } from '../../base/brands.ts';
import { flushesEveryAppend, type LogConfig } from '../../base/log-config.ts';
import type { ConfiguredMinIsr } from '../../base/min-isr.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { Append } from '../appending/append.ts';
import { AwaitedFlushes } from '../common/awaited-flushes.ts';
import { submitAlterPartition } from '../leading/alter-partition.ts';
import type { FollowerReport } from '../leading/follower-state.ts';
import { type Assignment, Leadership } from '../leading/leadership.ts';
import type { LeadingReplica } from '../leading/purge-holds.ts';
import { PurgeHolds } from '../leading/purge-holds.ts';
import { WaitingAppends } from '../leading/waiting-appends.ts';
import { type DeletionDone, WaitingDeletions } from '../leading/waiting-deletions.ts';
import type { FetchWaiters } from './fetch-waiters.ts';
import type { MovingLog } from './moving-log.ts';
import type { LogChange, PublishedLog } from './published-log.ts';
import type { SleepState } from './sleep-state.ts';

export type ReplicaRole = 'leader' | 'follower';

/** Consumers that have missed this many high watermarks of a follower are gone, or have enough to read. */
const maxUnreadCommits = 16;
/** The controller rejects the confirmation of a removal for as long as a member of the ISR is not eligible. */
const removalBackoffMs = 500;

/** What replication needs from its partition. */
interface ReplicatedPartition extends LeadingReplica {
  readonly minInsyncReplicas: ConfiguredMinIsr;
  readonly logConfig: LogConfig;
  readonly move: MovingLog | null;
  readonly waiters: FetchWaiters;
  readonly followerWaiters: FetchWaiters;
  readonly published: Pick<PublishedLog, 'unlist'>;
  readonly sleepState: Pick<SleepState, 'isAsleep' | 'caughtUpIn' | 'wake'>;
  logChanged(reason: LogChange): void;
  goOffline(code: number): void;
}

/** What a new `Partition` takes over from an earlier object for the same replica, on this shard or another. */
export interface InheritedState {
  readonly leadership: Leadership | null;
  readonly markersKnownSinceMs: number;
}

/**
 * The role of one replica, its high watermark, and the requests that wait for followers.
 *
 * A replica begins as a follower without an epoch, and then is leader or follower as the metadata says. Invariants:
 * - The leader epoch never decreases.
 * - Once it has an epoch, it has a `leadership` only as the leader of a partition with other replicas.
 * - An append with acks=all succeeds only when the high watermark has passed it.
 * - The high watermark of a durable partition passes only what a quorum has flushed, which need not include this replica.
 * - With `flush.messages=1`, neither an acknowledgement nor a leader's high watermark passes its own flush.
 */
export class PartitionReplication {
  /** As a leader: a waiting follower serves consumers, and must learn of the next high watermark at once. */
  isCommitAwaited = false;
  /** As a leader: a waiting consumer can be sent to a follower in its rack once that has reported its position. */
  isRedirectPending = false;
  private readonly partition: ReplicatedPartition;
  private readonly unreplicated: WaitingAppends;
  /** Appends that wait only for this replica's flush. Created for the first one. */
  private unflushed: WaitingAppends | undefined;
  /** Appends that wait only until the in-sync replicas have written them. Created for the first one. */
  private unwritten: WaitingAppends | undefined;
  private readonly waitingDeletions: WaitingDeletions;
  private currentRole: ReplicaRole = 'follower';
  private epoch = -1;
  private assignment: Assignment | null = null;
  private followers: Leadership | null;
  /** The partition had no other replica when this node last led it. */
  private isSoleReplica = false;
  private markersKnownMs: number;
  private lagCount = 0;
  private readonly awaitedFlushes = new AwaitedFlushes();
  private isRemovalBackingOff = false;
  private holds: PurgeHolds | undefined;
  /** As a follower: how often the high watermark has advanced since a consumer last fetched. */
  private unreadCommitCount = maxUnreadCommits;

  constructor(partition: ReplicatedPartition, inherited?: InheritedState) {
    this.partition = partition;
    this.unreplicated = new WaitingAppends(partition.host.clock);
    this.waitingDeletions = new WaitingDeletions(partition.host.clock, () => this.lowWatermark);
    this.followers = inherited?.leadership ?? null;
    this.markersKnownMs = inherited?.markersKnownSinceMs ?? 0;
  }

  get role(): ReplicaRole {
    return this.currentRole;
  }

  get leaderEpoch(): number {
    return this.epoch;
  }

  /** The state of the followers, if this node leads and there are any. */
  get leadership(): Leadership | null {
    return this.followers;
  }

  /** Null unless this node leads. */
  get currentAssignment(): Assignment | null {
    return this.assignment;
  }

  /** See `AppendTarget.markersKnownSinceMs`. */
  get markersKnownSinceMs(): number {
    return this.markersKnownMs;
  }

  /** Replayed markers have no arrival time, so a transaction that was verified before now may have ended since. */
  forgetMarkerTimes(): void {
    this.markersKnownMs = this.partition.host.sharedMs();
  }

  /** As a follower: how many committed records are missing here, according to the leader's last response. */
  get lag(): number {
    return this.lagCount;
  }

  /** As a follower: whether consumers read this replica (KIP-392), and keep up with it. */
  get hasConsumers(): boolean {
    return this.unreadCommitCount < maxUnreadCommits;
  }

  /** Created for the first hold. */
  get purgeHolds(): PurgeHolds {
    this.holds ??= new PurgeHolds(this.partition);
    return this.holds;
  }

  /** See `PurgeHolds.retainedOffset`. */
  get retainedOffset(): number {
    return this.holds?.retainedOffset ?? Number.POSITIVE_INFINITY;
  }

  consumerFetched(): void {
    this.unreadCommitCount = 0;
  }

  get hasWaitingRequests(): boolean {
    const hasOthers = this.unflushed?.isEmpty === false || this.unwritten?.isEmpty === false;
    return !this.unreplicated.isEmpty || hasOthers || !this.waitingDeletions.isEmpty;
  }

  /** Returns whether the role or the epoch is new. `beginLeaderEpoch` follows as soon as the log is open. */
  becomeLeader(assignment: Assignment): boolean {
    assert(assignment.leaderEpoch >= this.epoch, 'partition: the leader epoch must not decrease');
    const { host, published } = this.partition;
    published.unlist();
    const isNew = this.currentRole !== 'leader' || assignment.leaderEpoch > this.epoch;
    const hasFollowed = this.currentRole === 'follower' && this.epoch >= 0;
    if (hasFollowed) this.forgetMarkerTimes();
    this.currentRole = 'leader';
    this.epoch = assignment.leaderEpoch;
    this.assignment = assignment;
    this.isSoleReplica = assignment.replicas.length === 1;
    const { nodeId, brokers, lagTimeMaxMs } = host.replication;
    this.followers = this.isSoleReplica ? null : (this.followers ?? new Leadership(nodeId, brokers, lagTimeMaxMs));
    return isNew;
  }

  beginLeaderEpoch(): void {
    const { log, host, identity } = this.partition;
    assert(this.assignment !== null, 'partition: a leader has an assignment');
    log.epochs.assign(this.epoch);
    const nowMs = host.clock.monotonicMs();
    this.followers?.assign(this.assignment, log.nextOffset, nowMs);
    if (this.followers?.resume(host.replication.expansions.of(identity.row), nowMs)) this.submitAlterPartition();
    this.advanceHighWatermark();
    this.awaitFlush();
  }

  /** Returns whether the role or the epoch is new. */
  becomeFollower(leaderEpoch: number): boolean {
    assert(leaderEpoch >= this.epoch, 'partition: the leader epoch must not decrease');
    this.partition.published.unlist();
    const isNew = this.currentRole !== 'follower' || leaderEpoch > this.epoch;
    this.lagCount = 0;
    this.currentRole = 'follower';
    this.epoch = leaderEpoch;
    this.assignment = null;
    this.followers = null;
    return isNew;
  }

  /** This replica stops serving in its role: the requests that wait for followers fail with `code`. */
  failWaiting(code: number): void {
    this.lagCount = 0;
    this.unreplicated.failAll(code);
    this.unflushed?.failAll(code);
    this.unwritten?.failAll(code);
    this.waitingDeletions.failAll(code);
  }

  /** As a follower: a fetch response of the leader in `leaderEpoch` had this high watermark and log start offset. */
  leaderResponded(leaderEpoch: number, highWatermark: number, logStartOffset: number): void {
    const { partition } = this;
    const { log } = partition;
    const before = log.highWatermark;
    log.setHighWatermark(Math.min(highWatermark, log.logEndOffset));
    this.lagCount = Math.max(0, highWatermark - log.logEndOffset);
    partition.sleepState.caughtUpIn(highWatermark === log.logEndOffset ? leaderEpoch : -1);
    const start = Math.min(logStartOffset, log.highWatermark);
    if (start > log.logStartOffset && log.retention.deleteRecordsBefore(start)) partition.logChanged('start');
    partition.logChanged('appended');
    if (log.highWatermark === before) return;
    if (this.unreadCommitCount < maxUnreadCommits) this.unreadCommitCount += 1;
    partition.waiters.notify();
  }

  /** A follower has fetched. It is paused if its disk is full. Returns 0, or the error code to respond with. */
  followerFetched(id: NodeId, report: FollowerReport, nowMs: number, isPaused = false): number {
    const { followers } = this;
    const { log } = this.partition;
    if (followers?.fetched(id, report, log.logEndOffset, nowMs) !== true) return errorCode.NOT_LEADER_OR_FOLLOWER;
    // A follower with a full disk reaches the high watermark when records are deleted up to there. In the ISR it would
    // stop all commits, so it joins only if there are none without it.
    const mayJoin = !isPaused || followers.isr.length < followers.effectiveMinIsr(this.partition.minInsyncReplicas);
    if (mayJoin && followers.expansion(id, log) !== null) this.submitAlterPartition();
    // Sleeping followers report no flushes, so the reassignment would never end.
    if (followers.awaitsTargetFor(id, log)) this.partition.sleepState.wake();
    if (isPaused) followers.paused(id);
    this.advanceHighWatermark(null);
    this.waitingDeletions.check();
    if (this.isRedirectPending) {
      this.isRedirectPending = false;
      this.partition.waiters.fireWatches();
    }
    return 0;
  }

  /** Whether further fetches of a caught-up follower can change nothing, so that they need not visit the partition. */
  isSettledFor(id: NodeId): boolean {
    const { log } = this.partition;
    return (
      log.highWatermark === log.logEndOffset && this.waitingDeletions.isEmpty && this.followers?.mayBeInIsr(id) === true
    );
  }

  /** Removes replicas from the ISR that have lagged for too long. To be called periodically. */
  shrinkIsr(): void {
    const { followers, partition } = this;
    if (followers === null || !partition.isOnline || this.currentRole !== 'leader' || partition.sleepState.isAsleep)
      return;
    partition.followerWaiters.watches.each((watch) => watch.creditFollower());
    const nowMs = partition.host.clock.monotonicMs();
    if (followers.shrinking(partition.log, partition.minInsyncReplicas, nowMs) !== null) this.submitAlterPartition();
  }

  /** Calls `done` when no live replica has records below `offset`. */
  awaitDeletion(offset: number, timeoutMs: number, done: DeletionDone): void {
    if (this.currentRole !== 'leader') done(errorCode.NOT_LEADER_OR_FOLLOWER, -1);
    else this.waitingDeletions.add(offset, timeoutMs, done);
    this.partition.followerWaiters.fireWatches();
  }

  /** The batches are in the log. `offlineCode` is 0 unless the partition has gone offline meanwhile. */
  written(appends: readonly Append[], offlineCode: number): void {
    if (this.currentRole !== 'leader') {
      // Leadership was lost meanwhile, so the new leader decides whether the batches survive. A sole replica keeps
      // them.
      for (const append of appends) append.fail(errorCode.NOT_LEADER_OR_FOLLOWER);
      if (this.isSoleReplica) this.advanceHighWatermark();
      else this.partition.logChanged('end');
      return;
    }
    const { followers, partition } = this;
    if (followers === null) this.advanceHighWatermark('appended');
    const { log } = partition;
    for (const append of appends) {
      const needsReplicas = followers !== null && append.acks === -1;
      const needsFlush =
        append.acks !== 0 && ((append.acks === -1 && append.awaitsFlush) || flushesEveryAppend(partition.logConfig));
      if (!needsReplicas && (!needsFlush || append.endOffset <= log.committableOffset)) append.succeed();
      // An offline partition serves no followers, so the batch would never be committed.
      else if (offlineCode !== 0) append.fail(offlineCode);
      else if (needsReplicas && needsFlush) this.unreplicated.add(append);
      else if (needsReplicas) {
        this.unwritten ??= new WaitingAppends(partition.host.clock);
        this.unwritten.add(append);
      } else {
        // As in Apache Kafka, the timeout of a request covers only replication.
        append.timeoutMs = Number.POSITIVE_INFINITY;
        this.unflushed ??= new WaitingAppends(partition.host.clock);
        this.unflushed.add(append);
      }
    }
    if (followers !== null) {
      this.advanceHighWatermark('appended');
      partition.followerWaiters.notify();
    }
    this.awaitFlush();
  }

  /** Counts this replica's own flush when it has ended. Followers replicate the records meanwhile. */
  awaitFlush(): void {
    const { partition } = this;
    const { log } = partition;
    if (log.committableOffset >= log.logEndOffset || !this.awaitedFlushes.tryAdd()) return;
    log.whenCommittable((error) => {
      const wasAtLimit = this.awaitedFlushes.remove();
      if (error !== null) partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
      else if (this.currentRole === 'leader' && partition.isOnline) this.advanceHighWatermark('appended');
      if (wasAtLimit && partition.isOnline) this.awaitFlush();
    });
  }

  /**
   * Commits the records that all in-sync replicas have written and enough of them have flushed. `change` is null if the log
   * has not changed.
   */
  advanceHighWatermark(change: LogChange | null = 'end'): void {
    const { followers, partition } = this;
    const { log } = partition;
    const before = log.highWatermark;
    let code = 0;
    if (followers === null) log.setHighWatermark(log.committableOffset);
    else {
      const { minInsyncReplicas } = partition;
      // The time matters only for a follower that is about to join the ISR.
      const nowMs = followers.isFullyReplicated ? 0 : partition.host.clock.monotonicMs();
      const committed = followers.commit(log, minInsyncReplicas, nowMs);
      log.setHighWatermark(
        flushesEveryAppend(partition.logConfig) ? Math.min(committed, log.committableOffset) : committed,
      );
      if (followers.quorumSets.length > 1) this.confirmRemoval(followers);
      const isEnough = followers.maximalIsr.length >= followers.effectiveMinIsr(minInsyncReplicas);
      if (!isEnough) code = errorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
    }
    const hasAdvanced = log.highWatermark > before;
    if (hasAdvanced || change !== null) partition.logChanged(change ?? 'appended');
    // Fetch sessions on other shards must be told before the producer is.
    if (hasAdvanced) partition.waiters.fireWatches();
    if (!this.unreplicated.isEmpty) this.unreplicated.reached(log.highWatermark, code);
    this.unflushed?.reached(log.committableOffset, 0);
    this.unwritten?.reached(followers?.writtenOffset(log.logEndOffset) ?? log.logEndOffset, code);
    if (!hasAdvanced) return;
    partition.waiters.notify();
    if (!this.isCommitAwaited) return;
    this.isCommitAwaited = false;
    partition.followerWaiters.fireWatches();
  }

  /** A sleeping leader does not know what its followers have flushed. */
  private confirmRemoval(followers: Leadership): void {
    const { log, host, sleepState } = this.partition;
    const removal = this.isRemovalBackingOff ? 'early' : followers.confirmRemoval(log);
    if (removal === 'early') sleepState.wake();
    if (removal !== 'proposed') return;
    this.isRemovalBackingOff = true;
    host.clock.schedule(removalBackoffMs, () => {
      this.isRemovalBackingOff = false;
      if (this.followers !== null && this.partition.isOnline) this.confirmRemoval(this.followers);
    });
    this.submitAlterPartition();
  }

  /** The lowest log start offset of the live replicas and of any future log. */
  private get lowWatermark(): number {
    const { log, move } = this.partition;
    const own = Math.min(log.logStartOffset, move?.logStartOffset ?? Number.POSITIVE_INFINITY);
    return this.followers?.lowWatermark(own) ?? own;
  }

  private submitAlterPartition(): void {
    submitAlterPartition(this.partition, this.partition.host, () => this.isrChangeEnded());
  }

  /** The controller has accepted or rejected a change of the ISR. */
  isrChangeEnded(): void {
    this.advanceHighWatermark();
    // A follower that is now outside the ISR asks to join with its next fetch.
    this.partition.followerWaiters.fireWatches();
  }
}
