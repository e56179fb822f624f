import { assert } from '../base/assert.ts';
import type { NodeId } from '../base/brands.ts';
import { type Disk, DiskError } from '../base/disk.ts';
import type { LogConfig } from '../base/log-config.ts';
import { LogError } from '../log/log-error.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import type { ValidationConfig } from '../log/validation/validation-types.ts';
import type { PartitionRuntime } from '../metadata/columns/partition-runtime.ts';
import { errorCode } from '../protocol/errors.ts';
import { leaderEpochError } from '../protocol/leader-epoch-error.ts';
import type { Append } from './append.ts';
import { AppendQueue, type AppendTarget } from './append-queue.ts';
import { askForIsr } from './ask-for-isr.ts';
import type { DelayState } from './delays/delay-state.ts';
import { PartitionDelays } from './delays/partition-delays.ts';
import { Gate } from './gate.ts';
import type { ReplicaHost, TopicSettings } from './host.ts';
import { type Assignment, Leadership } from './leadership.ts';
import type { MovingLog } from './moving-log.ts';
import type { PartitionIdentity } from './partition-identity.ts';
import { PublishedLog } from './published-log.ts';
import { ReadFailures } from './read-failures.ts';
import { Rest } from './sleep/rest.ts';
import { ReplicationThrottle } from './throttle.ts';
import { WaitingAppends } from './waiting-appends.ts';
import { type DeletionDone, WaitingDeletions } from './waiting-deletions.ts';
import { Watches } from './watches.ts';

/**
 * A partition with a replica on this shard. The object is made for the first request, or because the replica has to
 * fetch; then its log is opened. Everything happens on this thread, one event after the other. Requests wait while
 * the log is being opened, and while a new leader has not yet written what it copied as a follower.
 */
export class Partition implements AppendTarget {
  readonly identity: PartitionIdentity;
  readonly published: PublishedLog;
  /** Fetches that wait for records: those of consumers below the high watermark, those of followers for any. */
  readonly watches = new Watches();
  readonly followerWatches = new Watches();
  readonly rest: Rest = new Rest(this);
  role: 'leader' | 'follower' = 'follower';
  leaderEpoch = -1;
  ledSinceMs = 0;
  /** The state of the followers, if this node leads and there are any. */
  leadership: Leadership | null = null;
  /** As a follower: how many committed records are missing here, according to the leader's last answer. */
  leaderLag = 0;
  private assignment: Assignment | null = null;
  /** There is no other replica, whichever node leads. */
  private isAlone = false;
  /** The move of the log to another directory, if one is under way. */
  move: MovingLog | null = null;
  /** This node will lead as soon as everything that it copied is in its log. */
  private nextAssignment: Assignment | null = null;
  /** Null unless records may wait in this log. */
  delays: PartitionDelays | null = null;
  validation: ValidationConfig;
  private settings: TopicSettings;
  readonly host: ReplicaHost;
  private readonly runtime: PartitionRuntime;
  private readonly queue: AppendQueue;
  private openLog: PartitionLog | undefined;
  /** The disk that holds the log, once the log is open. */
  disk: Disk | undefined;
  private readonly gate = new Gate();
  /** 0, or why the partition takes no requests: its directory is offline, or the partition is gone. */
  private refusal = 0;
  private readonly unreplicated: WaitingAppends;
  readonly throttle: ReplicationThrottle;
  private readonly deletions: WaitingDeletions;
  /** Monotonic, to the second: when a request last named the partition. */
  lastUsedMs = Number.NEGATIVE_INFINITY;
  private readonly readFailures = new ReadFailures(this);
  /** Its files lack records: it is offline until it is refilled (damaged-logs.ts). */
  isDamaged = false;
  /** Upkeep keeps the partition open since then, for producers that may send unanswered batches again. */
  keptSinceMs = Number.NEGATIVE_INFINITY;

  constructor(identity: PartitionIdentity, host: ReplicaHost, runtime: PartitionRuntime) {
    this.identity = identity;
    this.published = new PublishedLog(identity.row, runtime);
    this.unreplicated = new WaitingAppends(host.clock);
    this.deletions = new WaitingDeletions(host.clock, () => this.lowWatermark);
    this.host = host;
    this.runtime = runtime;
    this.settings = host.settingsOf(identity.topicRow);
    this.throttle = new ReplicationThrottle(identity.partition, host.replication, () => this.settings);
    this.validation = { ...this.settings.validation, topicPartition: this.name };
    this.queue = new AppendQueue(this, host);
  }

  get name(): string {
    return `${this.identity.topic}-${this.identity.partition}`;
  }

  get isOpen(): boolean {
    return this.gate.isOpen;
  }

  get isOnline(): boolean {
    return this.openLog !== undefined && this.refusal === 0;
  }

  /** This node was just elected and may not know all that was committed before: consumers are not told the end. */
  get isEndUncertain(): boolean {
    return this.leadership !== null && this.log.highWatermark < this.leadership.epochStartOffset;
  }

  /** The restore that fills the log; empty if none is under way. */
  get restoreSource(): string {
    return this.settings.restoreSource ?? '';
  }

  /** This node will lead as soon as everything that it copied is in its log. */
  get isToLead(): boolean {
    return this.nextAssignment !== null;
  }

  /** Whether a request has named the partition. Before that it is open for upkeep only, whichever node leads. */
  get isNamed(): boolean {
    return this.lastUsedMs !== Number.NEGATIVE_INFINITY;
  }

  /** Nothing waits for it or is under way: its log could be closed and opened again unnoticed. */
  get isIdle(): boolean {
    if (!this.gate.isOpen || !this.watches.isEmpty || this.hasWaitingRequests) return false;
    if (this.move !== null || this.delays?.isIdle === false) return false;
    if (!this.queue.isIdle || (this.hasOtherReplicas && !this.rest.allowsClosing)) return false;
    return this.openLog === undefined || (this.openLog.isIdle && !this.openLog.hasOpenTransaction);
  }

  /** Requests wait for followers. */
  get hasWaitingRequests(): boolean {
    return !this.unreplicated.isEmpty || !this.deletions.isEmpty;
  }

  get hasRefusedProducers(): boolean {
    return this.queue.refusedProducers.hasAny;
  }

  get hasOtherReplicas(): boolean {
    return this.role === 'follower' || this.leadership !== null;
  }

  /** Records cannot be deleted from the start of a topic that is only compacted. */
  get mayDeleteRecords(): boolean {
    return this.settings.log.cleanupDelete || !this.settings.log.cleanupCompact;
  }

  /** Below it, no live replica has records, nor does a copy of the log that is being made in another directory. */
  private get lowWatermark(): number {
    const own = Math.min(this.log.logStartOffset, this.move?.logStartOffset ?? Number.POSITIVE_INFINITY);
    return this.leadership?.lowWatermark(own) ?? own;
  }

  /** DeleteRecords: `done` when all live replicas have deleted the records, and no crash can bring them back. */
  deleteRecordsBefore(offset: number, timeoutMs: number, done: DeletionDone): void {
    if (this.log.deleteRecordsBefore(offset)) this.published.start();
    this.rest.rouse();
    this.delays?.logChanged();
    this.host.writeCheckpoints('log-starts', () => {
      if (this.refused() !== 0) done(this.refusal, -1);
      else if (this.role !== 'leader') done(errorCode.NOT_LEADER_OR_FOLLOWER, -1);
      else this.deletions.add(offset, timeoutMs, done);
    });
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

  /** The log is open, or could not be opened: then every request gets the code `refusal`. */
  opened(log: PartitionLog | undefined, refusal: number, disk?: Disk): void {
    this.openLog = log;
    this.disk = disk;
    // The partition may have been removed while its log was being opened.
    if (this.refusal === 0) this.refusal = refusal;
    if (log !== undefined) {
      this.published.begin(log);
      this.configureLog(log);
      if (this.role === 'leader') this.beginTerm();
      else this.published.end();
      this.rest.look();
    }
    this.gate.open();
  }

  get logConfig(): LogConfig {
    return this.settings.log;
  }

  /** Requests wait, and nothing new changes the log, until `release`. */
  hold(): void {
    this.gate.hold();
  }

  /** Whether nothing that changes the log is under way. */
  get isStill(): boolean {
    return this.queue.isIdle && !this.gate.isCopying && this.log.isIdle;
  }

  release(): void {
    this.gate.release();
  }

  /** Replaces the log by a copy of it. Only while the partition is held. */
  switchTo(log: PartitionLog, disk: Disk): void {
    assert(this.gate.isHeld, 'partition: its log is in use');
    assert(log.logEndOffset === this.log.logEndOffset, 'partition: a log must be replaced by its whole copy');
    log.keepUpWith(this.log);
    this.openLog = log;
    this.disk = disk;
    this.published.begin(log);
    this.configureLog(log);
  }

  private configureLog(log: PartitionLog): void {
    if (log.setConfig(this.settings.log)) this.published.start();
    if (this.validation.delays !== undefined) this.expectDelays();
    this.delays?.logChanged();
  }

  /** Records may wait in this log. Without a `state` none has so far. */
  expectDelays(state?: DelayState): void {
    this.delays ??= new PartitionDelays(this, this.queue, this.host, state);
  }

  /** Whether a read of `log` failed only because the partition has another log by now. */
  hasLeft(log: PartitionLog, error: Error): boolean {
    const isClosed = error instanceof LogError && (error.reason === 'gone' || error.reason === 'closed');
    return isClosed && this.openLog !== log && this.isOnline;
  }

  /** Runs `action` when the partition is open, which may be at once. */
  whenOpen(action: () => void): void {
    this.gate.pass(action);
  }

  /**
   * The same, but first waits for copies and cuts that are under way, perhaps for an earlier leader. Nothing else
   * starts until then.
   */
  whenCopied(action: () => void): void {
    this.gate.closeForCopies();
    this.gate.pass(action);
  }

  append(append: Append): void {
    if (this.gate.isOpen || (this.role !== 'leader' && !this.isToLead)) this.queue.push(append);
    else this.gate.pass(() => this.queue.push(append));
  }

  appendError(append: Append): number {
    const refused = this.refused();
    if (refused !== 0) return refused;
    if (this.role !== 'leader') return errorCode.NOT_LEADER_OR_FOLLOWER;
    if (this.log.failure !== null) return errorCode.KAFKA_STORAGE_ERROR;
    if (this.restoreSource !== '' && append.origin !== 'replication') return errorCode.NOT_ENOUGH_REPLICAS;
    const { leadership } = this;
    if (leadership === null || append.acks !== -1) return 0;
    const isEnough = leadership.isr.length >= leadership.effectiveMinIsr(this.settings.minInsyncReplicas);
    return isEnough ? 0 : errorCode.NOT_ENOUGH_REPLICAS;
  }

  /**
   * 0, or why a reader that expects the epoch `currentLeaderEpoch` (-1: it expects none) gets nothing. Consumers may
   * read from a follower (KIP-392); others read from the leader.
   */
  readError(currentLeaderEpoch: number, onlyOfLeader = true): number {
    const refused = this.refused();
    if (refused !== 0) return refused;
    const wrongEpoch = leaderEpochError(currentLeaderEpoch, this.leaderEpoch);
    if (wrongEpoch !== 0) return wrongEpoch;
    return onlyOfLeader && this.role !== 'leader' ? errorCode.NOT_LEADER_OR_FOLLOWER : 0;
  }

  /** A follower fetches from `offset` on. Returns 0, or why it gets nothing. */
  followerFetched(id: NodeId, offset: number, logStartOffset: number, brokerEpoch: number): number {
    const { leadership, log } = this;
    const nowMs = this.host.clock.monotonicMs();
    if (leadership?.fetched(id, offset, logStartOffset, brokerEpoch, log.logEndOffset, nowMs) !== true) {
      return errorCode.NOT_LEADER_OR_FOLLOWER;
    }
    if (leadership.expansion(id, log.highWatermark) !== null) this.askForIsr();
    this.advanceHighWatermark();
    this.deletions.check();
    return 0;
  }

  /** Removes replicas from the ISR that have been behind for too long; to be called now and then. */
  shrinkIsr(): void {
    const { leadership } = this;
    if (leadership === null || !this.isOnline || this.role !== 'leader' || this.rest.isResting) return;
    if (leadership.shrinking(this.log.logEndOffset, this.host.clock.monotonicMs()) !== null) this.askForIsr();
  }

  private askForIsr(): void {
    askForIsr(this, this.host, () => this.advanceHighWatermark());
  }

  /** 0, or the code that every request gets. Any thread may have taken the directory offline. */
  private refused(): number {
    if (this.refusal === 0 && this.disk?.isOnline() === false) this.goOffline(errorCode.KAFKA_STORAGE_ERROR);
    return this.refusal;
  }

  /** Checks whether the directory went offline, so that waiting requests are answered at once. */
  checkDirectory(): void {
    this.refused();
  }

  countAppended(bytes: number, records: number): void {
    const { topicRow, topicGeneration } = this.identity;
    this.host.countAppended(topicRow, topicGeneration, bytes, records);
  }

  /** A follower has staged a batch of its leader's. */
  countCopied(bytes: number): void {
    this.host.replication.countCopied(bytes);
  }

  written(appends: readonly Append[], code: number): void {
    if (code !== 0) {
      for (const append of appends) append.fail(code);
      this.goOffline(errorCode.KAFKA_STORAGE_ERROR);
      return;
    }
    if (this.role !== 'leader') {
      // This node stopped leading meanwhile: the new leader decides whether they stay. Without other replicas they do.
      for (const append of appends) append.fail(errorCode.NOT_LEADER_OR_FOLLOWER);
      if (this.isAlone) this.advanceHighWatermark();
      else this.published.end();
      return;
    }
    if (this.leadership === null) {
      this.advanceHighWatermark();
      for (const append of appends) append.succeed();
      return;
    }
    for (const append of appends) {
      if (append.acks !== -1) append.succeed();
      // No follower is served any more.
      else if (this.refusal !== 0) append.fail(this.refusal);
      else this.unreplicated.add(append);
    }
    this.advanceHighWatermark();
    this.followerWatches.tell();
  }

  /** A read failed for a reason that is not the reader's fault. Returns the error code for it. */
  readFailed(error: Error): number {
    return this.published.isForgotten ? this.refusal : this.readFailures.codeOf(error);
  }

  /** The topic's configuration changed. */
  reconfigure(): void {
    this.settings = this.host.settingsOf(this.identity.topicRow);
    this.validation = { ...this.settings.validation, topicPartition: this.name };
    if (this.openLog !== undefined) this.configureLog(this.openLog);
    if (this.isOnline && this.role === 'leader' && this.gate.isOpen) this.advanceHighWatermark();
  }

  /** The image says that this node leads, or still leads. */
  lead(assignment: Assignment): void {
    if (assignment.leaderEpoch < this.leaderEpoch) return;
    if (this.gate.isCopying) {
      this.nextAssignment = assignment;
      this.gate.closeForCopies();
      return;
    }
    const isNew = this.role !== 'leader' || assignment.leaderEpoch > this.leaderEpoch;
    const hasFollowed = this.role === 'follower' && this.leaderEpoch >= 0;
    if (hasFollowed) this.ledSinceMs = this.host.sharedMs();
    this.role = 'leader';
    this.leaderEpoch = assignment.leaderEpoch;
    this.assignment = assignment;
    this.isAlone = assignment.replicas.length === 1;
    const { nodeId, brokers, lagTimeMaxMs } = this.host.replication;
    this.leadership = this.isAlone ? null : (this.leadership ?? new Leadership(nodeId, brokers, lagTimeMaxMs));
    if (this.openLog === undefined) return;
    this.beginTerm();
    if (isNew) this.wakeWatches();
  }

  private beginTerm(): void {
    const { log, assignment } = this;
    assert(assignment !== null, 'partition: a leader has an assignment');
    log.assignEpoch(this.leaderEpoch);
    this.leadership?.assign(assignment, log.nextOffset, this.host.clock.monotonicMs());
    this.advanceHighWatermark();
  }

  /** Another node leads: waiting requests are told so, and staged batches go to disk, to be kept or cut off later. */
  follow(leaderEpoch: number): void {
    if (leaderEpoch < this.leaderEpoch) return;
    const isNew = this.role !== 'follower' || leaderEpoch > this.leaderEpoch;
    this.nextAssignment = null;
    this.leaderLag = 0;
    this.role = 'follower';
    this.leaderEpoch = leaderEpoch;
    this.assignment = null;
    this.leadership = null;
    if (!isNew) return;
    this.queue.submit();
    this.unreplicated.failAll(errorCode.NOT_LEADER_OR_FOLLOWER);
    this.deletions.failAll(errorCode.NOT_LEADER_OR_FOLLOWER);
    this.wakeWatches();
  }

  /** A follower writes or truncates: until `copyEnded` nothing else changes the log. */
  copyBegan(): void {
    assert(this.role === 'follower', 'partition: only a follower copies');
    this.gate.copyBegan();
  }

  copyEnded(): void {
    this.gate.copyEnded();
    if (this.gate.isCopying) return;
    const next = this.nextAssignment;
    this.nextAssignment = null;
    if (next !== null) this.lead(next);
    this.gate.open();
  }

  copyFailed(error: Error): void {
    this.host.logger.error({ err: error, partition: this.name }, 'a log could not be cut');
    this.goOffline(errorCode.KAFKA_STORAGE_ERROR);
    if (error instanceof DiskError && this.disk?.isOnline() === true) this.reportLost();
  }

  /** The log is of no use although its directory works: the controller is told, so that another replica leads. */
  reportLost(): void {
    if (this.published.lost()) this.host.logLost(this.identity.row);
  }

  /** From now on every request is answered with `code`. */
  goOffline(code: number): void {
    if (this.refusal !== 0) return;
    this.refusal = code;
    this.leaderLag = 0;
    this.unreplicated.failAll(code);
    this.deletions.failAll(code);
    this.wakeWatches();
  }

  /** The row must not be written any more: it belongs to another shard, or to the next topic that gets it. */
  forget(code: number): void {
    this.published.isForgotten = true;
    this.goOffline(code);
  }

  /** Records that every replica in sync has are committed; without other replicas, all written records are. */
  private advanceHighWatermark(): void {
    const { log, leadership } = this;
    const before = log.highWatermark;
    const { minInsyncReplicas } = this.settings;
    let code = 0;
    if (leadership === null) log.setHighWatermark(log.logEndOffset);
    else {
      const nowMs = this.host.clock.monotonicMs();
      log.setHighWatermark(leadership.highWatermark(log.logEndOffset, before, minInsyncReplicas, nowMs));
      const isEnough = leadership.maximalIsr.length >= leadership.effectiveMinIsr(minInsyncReplicas);
      if (!isEnough) code = errorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
      if (this.rest.isResting) this.rest.look();
    }
    this.published.end();
    this.delays?.logChanged();
    if (!this.unreplicated.isEmpty) this.unreplicated.reached(log.highWatermark, code);
    if (log.highWatermark > before) this.watches.tell();
  }

  /** Ends appends: no new ones are taken, and staged batches are on their way to disk when this returns. */
  endAppends(code: number): void {
    this.queue.submit();
    this.goOffline(code);
  }

  private wakeWatches(): void {
    this.watches.tell();
    this.followerWatches.tell();
  }
}
