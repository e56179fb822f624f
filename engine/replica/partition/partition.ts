import { assert } from '../../base/assert.ts';
import type { NodeId } from '../../base/brands.ts';
import type { Disk } from '../../base/disk.ts';
import type { LogConfig } from '../../base/log-config.ts';
import type { ConfiguredMinIsr } from '../../base/min-isr.ts';
import { LogError } from '../../log/common/log-error.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { ValidationConfig } from '../../log/validation/validation-types.ts';
import type { PartitionRuntime } from '../../metadata/columns/partition-runtime.ts';
import { errorCode } from '../../protocol/errors.ts';
import { leaderEpochError } from '../../protocol/leader-epoch-error.ts';
import type { ProduceDetail } from '../../protocol/produce-entry.ts';
import { admissionDetail, admissionError } from '../appending/admission.ts';
import type { Append } from '../appending/append.ts';
import { AppendQueue } from '../appending/append-queue.ts';
import type { AppendTarget } from '../appending/append-target.ts';
import type { BrokerRestart } from '../common/broker-restart.ts';
import type { ReplicaHost, TopicMirror } from '../common/host.ts';
import type { PartitionIdentity } from '../common/partition-identity.ts';
import type { ReplicaTier } from '../common/replica-tier.ts';
import type { PeerLogs } from '../comparing/peer-logs.ts';
import type { DelayState } from '../delays/delay-state.ts';
import { PartitionDelays } from '../delays/partition-delays.ts';
import type { Assignment, Leadership } from '../leading/leadership.ts';
import { ReplicationThrottle } from '../leading/throttle.ts';
import { FetchWaiters } from './fetch-waiters.ts';
import { Gate } from './gate.ts';
import type { MovingLog } from './moving-log.ts';
import { type InheritedState, PartitionReplication, type ReplicaRole } from './partition-replication.ts';
import type { PartitionSettings } from './partition-settings.ts';
import { partitionSettings } from './partition-settings.ts';
import { PartitionUsage } from './partition-usage.ts';
import type { LogChange } from './published-log.ts';
import { PublishedLog } from './published-log.ts';
import { ReadFailures } from './read-failures.ts';
import { SleepState } from './sleep-state.ts';

/** Decides when a replica that may lack committed records leads and serves. */
export interface PartitionRecovery {
  readonly peers: PeerLogs;
  readonly restart: BrokerRestart;
  /** Returns whether the elected replica, whose log is open, must not lead yet. It is then a follower. */
  defers(partition: Partition, assignment: Assignment): boolean;
  /** Whether the replica was elected, and is still comparing its log with the others. */
  isComparing(partition: Partition): boolean;
  /** Whether a follower is about to lead, or may be a restored copy with records that the partition has replaced. */
  isUnconfirmed(partition: Partition): boolean;
  /** Whether the replica may have lost records that it had reported as flushed. */
  hasLostFlushedRecords(partition: Partition): boolean;
  /** The replica has joined the ISR of `leader`, or leads. */
  caughtUp(partition: Partition, leader?: NodeId): void;
}

/** The services of a thread that act on whole partitions. */
export interface PartitionHost extends ReplicaHost {
  /** Absent unless tiered storage is on. */
  readonly tier?: ReplicaTier | undefined;
  /** Absent if the shard cannot reach other brokers. */
  readonly uncleanRecovery?: PartitionRecovery | undefined;
  /** The partition has `flush.ms` or delayed records, which need a check at every tick. */
  needsTicks?(partition: Partition): void;
}

/**
 * A partition with a replica on this shard. The object is created for the first request, or because the replica has to
 * fetch, and then its log is opened. It is opening, then online, and finally offline; it never comes back from offline,
 * but is replaced by a new object.
 *
 * Requests wait while the log is being opened or held, and while a new leader has not yet written what it replicated as
 * a follower. Every change to the log is announced with `logChanged`.
 */
export class Partition implements AppendTarget {
  readonly identity: PartitionIdentity;
  readonly host: PartitionHost;
  readonly replication: PartitionReplication;
  /** Consumers wait for records below the high watermark. Followers, and this replica's own fetcher, wait for any. */
  readonly waiters = new FetchWaiters();
  readonly followerWaiters = new FetchWaiters();
  readonly sleepState: SleepState = new SleepState(this);
  readonly usage = new PartitionUsage();
  readonly throttle: ReplicationThrottle;
  /** Replaced by `reconfigure`. */
  settings: PartitionSettings;
  private readonly publisher: PublishedLog;
  private readonly runtime: PartitionRuntime;
  private readonly queue: AppendQueue;
  private readonly gate = new Gate();
  readonly readFailures = new ReadFailures(this);
  private openLog: PartitionLog | undefined;
  private logDisk: Disk | undefined;
  private futureLog: MovingLog | null = null;
  private delayedRecords: PartitionDelays | null = null;
  private nextAssignment: Assignment | null = null;
  /** The error for all requests once the directory is offline or the partition is removed; otherwise 0. */
  private errorCode = 0;
  private hasLostRecords = false;

  constructor(identity: PartitionIdentity, host: PartitionHost, runtime: PartitionRuntime, inherited?: InheritedState) {
    this.identity = identity;
    this.publisher = new PublishedLog(identity.row, runtime);
    this.host = host;
    this.runtime = runtime;
    this.replication = new PartitionReplication(this, inherited);
    this.settings = partitionSettings(host.settingsOf(identity.topicRow), this.name);
    this.throttle = new ReplicationThrottle(identity.partition, host.replication, this.settings);
    this.queue = new AppendQueue(this, host);
  }

  /** The offsets themselves are published only by `logChanged`. */
  get published(): Omit<PublishedLog, 'begin' | 'changed'> {
    return this.publisher;
  }

  get role(): ReplicaRole {
    return this.replication.role;
  }

  get leaderEpoch(): number {
    return this.replication.leaderEpoch;
  }

  get leadership(): Leadership | null {
    return this.replication.leadership;
  }

  get markersKnownSinceMs(): number {
    return this.replication.markersKnownSinceMs;
  }

  get validation(): ValidationConfig {
    return this.settings.validation;
  }

  get minInsyncReplicas(): ConfiguredMinIsr {
    return this.settings.minInsyncReplicas;
  }

  /** The disk that holds the log, once the log is open. */
  get disk(): Disk | undefined {
    return this.logDisk;
  }

  /** The log directory move in progress, if any. */
  get move(): MovingLog | null {
    return this.futureLog;
  }

  /** Null unless this log may have delayed records. */
  get delays(): PartitionDelays | null {
    return this.delayedRecords;
  }

  /** Its files have lost records, so it is offline until it is replicated again (damaged-replicas.ts). */
  get isDamaged(): boolean {
    return this.hasLostRecords;
  }

  get name(): string {
    return `${this.identity.topic}-${this.identity.partition}`;
  }

  get isOpen(): boolean {
    return this.gate.isOpen;
  }

  get isOnline(): boolean {
    return this.openLog !== undefined && this.errorCode === 0;
  }

  get mirror(): TopicMirror | undefined {
    return this.settings.mirror;
  }

  get isReadOnly(): boolean {
    return this.settings.isReadOnly;
  }

  /** This node will lead as soon as everything that it replicated is in its log. */
  get isBecomingLeader(): boolean {
    return this.nextAssignment !== null;
  }

  /** Nothing is waiting or in flight, so its log could be closed and reopened unnoticed. */
  get isIdle(): boolean {
    if (!this.gate.isOpen || !this.waiters.isEmpty || this.replication.hasWaitingRequests) return false;
    if (this.move !== null || this.delays?.isIdle === false || this.openLog?.lifecycle.isUnderRepair) return false;
    if (this.host.uncleanRecovery?.isComparing(this) === true || this.usage.isBusy) return false;
    if (!this.queue.isIdle || (this.hasOtherReplicas && !this.sleepState.allowsClosing)) return false;
    return this.openLog === undefined || (this.openLog.lifecycle.isIdle && !this.openLog.producers.hasOpenTransaction);
  }

  get hasRejectedProducers(): boolean {
    return this.queue.hasRejectedProducers;
  }

  get hasOtherReplicas(): boolean {
    return this.role === 'follower' || this.leadership !== null;
  }

  /** Index of the log directory, -1 without one. */
  get logDirectory(): number {
    return this.runtime.logDirectory(this.identity.row);
  }

  get hasLog(): boolean {
    return this.openLog !== undefined;
  }

  get log(): PartitionLog {
    assert(this.openLog !== undefined, 'partition: the log is not open');
    return this.openLog;
  }

  /** Called when the log is open, or could not be opened; in that case every request gets the error code. */
  opened(log: PartitionLog | undefined, errorCode: number, disk?: Disk): void {
    this.openLog = log;
    this.logDisk = disk;
    // The partition may have been removed while its log was being opened.
    if (this.errorCode === 0) this.errorCode = errorCode;
    if (log !== undefined) {
      const change = this.useLog(log);
      const assignment = this.replication.currentAssignment;
      if (assignment !== null && !this.mustCompare(assignment)) this.replication.beginLeaderEpoch();
      else this.logChanged('end');
      // This comes last, because a leader must know its followers before it wakes.
      this.logChanged(change);
      this.sleepState.check();
    }
    this.gate.open();
  }

  get logConfig(): LogConfig {
    return this.settings.log;
  }

  get hasTimedWork(): boolean {
    return this.delayedRecords !== null || this.settings.log.flushMs < Number.MAX_SAFE_INTEGER;
  }

  /** Requests wait, and nothing new changes the log, until `release`. Returns false if it is held already. */
  hold(): boolean {
    this.publisher.unlist();
    return this.gate.hold();
  }

  /** Whether nothing that changes the log is in flight. */
  get isQuiescent(): boolean {
    return this.queue.isIdle && !this.gate.isReplicating && this.log.lifecycle.isIdle;
  }

  release(): void {
    this.gate.release();
  }

  /** Replaces the log with its future log. Allowed only while the partition is held. */
  switchTo(log: PartitionLog, disk: Disk): void {
    assert(this.gate.isHeld, 'partition: its log is in use');
    assert(log.logEndOffset === this.log.logEndOffset, 'partition: only a complete future log may replace a log');
    log.lifecycle.inheritStateFrom(this.log.lifecycle);
    this.openLog = log;
    this.logDisk = disk;
    this.logChanged(this.useLog(log));
  }

  private useLog(log: PartitionLog): LogChange {
    this.publisher.begin(log);
    const invariantViolated = (): void => this.resignInconsistent();
    log.observe({ beforeStartChange: () => this.publisher.unlist(), invariantViolated });
    return this.configureLog(log);
  }

  private configureLog(log: PartitionLog): LogChange {
    const hasStartMoved = log.setConfig(this.settings.log);
    if (this.validation.delays !== undefined) this.expectDelays();
    else if (this.hasTimedWork) this.host.needsTicks?.(this);
    return hasStartMoved ? 'start' : 'config';
  }

  /** Announces a change of the log to the other threads, fetch sessions, delayed records and sleeping followers. */
  logChanged(reason: LogChange): void {
    this.publisher.changed(reason);
    if (reason === 'start' || reason === 'truncated' || reason === 'config') this.fireWatches();
    if (reason === 'truncated') {
      this.futureLog?.onTruncated();
      this.delayedRecords?.logTruncated();
    } else this.delayedRecords?.logChanged();
    if (this.leadership !== null && this.sleepState.isAsleep) this.sleepState.check();
  }

  /** This log may have delayed records. Without a `state`, it has had none so far. */
  expectDelays(state?: DelayState): void {
    this.delayedRecords ??= new PartitionDelays(this, this.queue, this.host, state);
    this.host.needsTicks?.(this);
  }

  /** Whether a read of `log` failed only because the partition has since switched to another log. */
  hasLeft(log: PartitionLog, error: Error): boolean {
    const isClosed = error instanceof LogError && (error.reason === 'gone' || error.reason === 'closed');
    return isClosed && this.openLog !== log && this.isOnline;
  }

  /** Runs `action` when the partition is open, which may be at once. */
  whenOpen(action: () => void): void {
    this.gate.pass(action);
  }

  /**
   * Like `whenOpen`, but first waits for in-flight replication and truncation, possibly for an earlier leader. Nothing
   * else starts until then.
   */
  whenReplicationIdle(action: () => void): void {
    this.gate.closeForReplication();
    this.gate.pass(action);
  }

  append(append: Append): void {
    if (this.gate.isOpen || (this.role !== 'leader' && !this.isBecomingLeader)) this.queue.push(append);
    else this.gate.pass(() => this.queue.push(append));
  }

  appendError(append: Append): number {
    return this.offlineError() || admissionError(this, append);
  }

  appendErrorDetail(code: number): ProduceDetail | undefined {
    return admissionDetail(this, code);
  }

  /**
   * Leader epoch fencing: returns 0, or the error code for a reader that expects `currentLeaderEpoch` (-1 for any
   * epoch). Consumers may read from a follower (KIP-392); others read from the leader.
   */
  readError(currentLeaderEpoch: number, onlyOfLeader = true): number {
    const refused = this.offlineError();
    if (refused !== 0) return refused;
    const wrongEpoch = leaderEpochError(currentLeaderEpoch, this.leaderEpoch);
    if (wrongEpoch !== 0) return wrongEpoch;
    return onlyOfLeader && this.role !== 'leader' ? errorCode.NOT_LEADER_OR_FOLLOWER : 0;
  }

  /** 0, or the code that every request gets. Any thread may have taken the directory offline, and waiting requests then fail. */
  offlineError(): number {
    if (this.errorCode === 0 && this.disk?.isOnline() === false) this.goOffline(errorCode.KAFKA_STORAGE_ERROR);
    return this.errorCode;
  }

  countAppended(bytes: number, records: number): void {
    const { topicRow, topicGeneration } = this.identity;
    this.host.countAppended(topicRow, topicGeneration, bytes, records);
  }

  written(appends: readonly Append[], code: number): void {
    if (code !== 0) {
      for (const append of appends) append.fail(code);
      this.goOffline(errorCode.KAFKA_STORAGE_ERROR);
      return;
    }
    this.replication.written(appends, this.errorCode);
  }

  /** A read failed for a reason that is not the reader's fault. Returns the error code for it. */
  readFailed(error: Error, offset = -1): number {
    return this.published.isForgotten ? this.errorCode : this.readFailures.codeOf(error, offset);
  }

  /** The topic's configuration changed. */
  reconfigure(): void {
    this.settings = partitionSettings(this.host.settingsOf(this.identity.topicRow), this.name);
    this.throttle.configure(this.settings);
    if (this.openLog !== undefined) this.logChanged(this.configureLog(this.openLog));
    if (!this.isOnline) return;
    if (this.role === 'leader' && this.gate.isOpen) this.replication.advanceHighWatermark();
    this.replication.awaitFlush();
  }

  /** Becomes or remains the leader. */
  lead(assignment: Assignment): void {
    if (assignment.leaderEpoch < this.leaderEpoch || (this.hasLog && this.mustCompare(assignment))) return;
    if (this.gate.isReplicating) {
      this.nextAssignment = assignment;
      this.gate.closeForReplication();
      return;
    }
    const isNew = this.replication.becomeLeader(assignment);
    if (this.openLog === undefined) return;
    this.replication.beginLeaderEpoch();
    if (isNew) this.wakeWaiters();
    else this.fireWatches();
  }

  private mustCompare(assignment: Assignment): boolean {
    return this.host.uncleanRecovery?.defers(this, assignment) === true;
  }

  /** Becomes a follower. Waiting requests fail, and staged batches are written, to be kept or truncated later. */
  follow(leaderEpoch: number): void {
    if (leaderEpoch < this.leaderEpoch) return;
    this.nextAssignment = null;
    if (!this.replication.becomeFollower(leaderEpoch)) return;
    this.queue.submit();
    this.replication.failWaiting(errorCode.NOT_LEADER_OR_FOLLOWER);
    this.wakeWaiters();
  }

  /** Called when a follower starts a write or truncation. Nothing else changes the log until `replicationEnded`. */
  replicationBegan(): void {
    assert(this.role === 'follower', 'partition: only a follower replicates');
    this.gate.replicationBegan();
  }

  replicationEnded(): void {
    this.gate.replicationEnded();
    if (this.gate.isReplicating) return;
    const next = this.nextAssignment;
    this.nextAssignment = null;
    if (next !== null) this.lead(next);
    this.gate.open();
  }

  markDamaged(): void {
    this.hasLostRecords = true;
  }

  /** Sets the log directory move in progress; null when it ends. */
  setMove(move: MovingLog | null): void {
    this.futureLog = move;
  }

  /** The log is unusable although its directory works. The controller is notified, so that it elects another leader. */
  reportLost(): void {
    if (this.published.lost()) this.host.logLost(this.identity.row);
  }

  /**
   * The log violates an invariant. Its row keeps the last consistent offsets, or a checkpoint would store the wrong ones.
   * Another replica is elected, and the files stay as they are for the next start.
   */
  private resignInconsistent(): void {
    this.reportLost();
    this.forget(errorCode.KAFKA_STORAGE_ERROR);
  }

  /** From now on every request fails with `code`. */
  goOffline(code: number): void {
    if (this.errorCode !== 0) return;
    this.publisher.unlist();
    this.errorCode = code;
    this.replication.failWaiting(code);
    this.wakeWaiters();
  }

  /** The row must not be written any more: it belongs to another shard, or to the next topic that gets it. */
  forget(code: number): void {
    this.publisher.forget();
    this.goOffline(code);
  }

  /** Stops accepting appends. Staged batches have been submitted to disk when this returns. */
  endAppends(code: number): void {
    this.queue.submit();
    this.goOffline(code);
  }

  private fireWatches(): void {
    this.waiters.fireWatches();
    this.followerWaiters.notify();
  }

  private wakeWaiters(): void {
    this.waiters.notify();
    this.followerWaiters.notify();
  }
}
