import type { DirectoryId, PartitionRow } from '../../base/brands.ts';
import { countdown } from '../../base/countdown.ts';
import { refusedProducerLimits } from '../../base/partition-limits.ts';
import { partitionDirectoryName } from '../../log/files/file-names.ts';
import { endDoubt, noFutureLog } from '../../metadata/columns/partition-runtime.ts';
import type { PartitionLeaderAndIsr } from '../../metadata/columns/partition-table.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { summaryFlag } from '../../metadata/columns/summary-table.ts';
import type { RemovedPartition } from '../../metadata/delta.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { Append } from '../appending/append.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { LogDirectory } from '../common/log-directory.ts';
import { LogRetirement } from '../common/log-retirement.ts';
import { NameLocks } from '../common/name-locks.ts';
import { identityOf } from '../common/partition-identity.ts';
import { RowQueue } from '../common/row-queue.ts';
import { DamagedReplicas } from '../copying/damaged-replicas.ts';
import { LogMoves } from '../moving/log-moves.ts';
import { Partition } from '../partition/partition.ts';
import { usedByReplicasMs } from '../partition/partition-usage.ts';
import type { PartitionSource } from '../reading/fetch-group.ts';
import { SleepManager } from '../sleeping/sleep-manager.ts';
import { flushAndClose } from '../storage/close-log.ts';
import { DamagedLogs } from '../storage/damaged-logs.ts';
import { DirectoryChoice } from '../storage/directory-choice.ts';
import { ReplicaStorage } from '../storage/replica-storage.ts';
import { ShardSummaries } from '../storage/shard-summaries.ts';
import { ReplicaHandoff } from './replica-handoff.ts';
import type { ShardReplicasOptions } from './shard-replicas-options.ts';

/**
 * The partitions of one shard (its part of Kafka's ReplicaManager). It opens, closes and removes replicas as elections
 * and reassignments require. A partition without traffic is only a row of the shared tables.
 */
export class ShardReplicas implements PartitionSource {
  /** The monotonic time used to detect idle partitions, updated about once a second. */
  nowMs = 0;
  /** A partition is idle after this time; set with `nowMs`. */
  idleMs = Number.POSITIVE_INFINITY;
  readonly sleepManager: SleepManager | undefined;
  private readonly options: ShardReplicasOptions;
  private readonly partitions = new Map<PartitionRow, Partition>();
  /** Partitions in unclean directories whose logs this process has closed itself: they open without recovery. */
  private readonly closedHere = new Set<PartitionRow>();
  /** Logs that a dead process left open. Their replicas are opened after recovery, or when a request names them. */
  private readonly unrecovered = new Set<PartitionRow>();
  /** The unrecovered replicas that their leaders have woken, by directory. */
  readonly recoverFirst: readonly RowQueue[];
  readonly names = new NameLocks();
  readonly summaries: ShardSummaries;
  readonly choice: DirectoryChoice;
  readonly moves: LogMoves;
  readonly handoff: ReplicaHandoff;
  private readonly storage: ReplicaStorage;
  private readonly damaged: DamagedReplicas;
  /** Dropped partitions whose logs are closing, and the callbacks to run once all have closed. */
  private readonly closing = new Set<Partition>();
  private closeWaiters: (() => void)[] = [];
  /** Directories in which a dropped partition's log could not be closed. */
  private readonly failedClosings = new Set<number>();
  private isClosing = false;
  /** The logs of rows below this one were found and checked. `start` will reach the others. */
  private startedRows = 0;
  /** Set by `start`, because other shards fail the requests that were lost with a predecessor only then. */
  private lostBatchesUntilMs = Number.POSITIVE_INFINITY;

  constructor(options: ShardReplicasOptions) {
    this.options = options;
    this.recoverFirst = options.directories.map(() => new RowQueue());
    const retirement = new LogRetirement(options.host, options.environment.random);
    const { nodeId, metadata, directories, host, environment } = options;
    this.choice = new DirectoryChoice({ nodeId, metadata, directories, isCordoned: (root) => host.isCordoned(root) });
    this.summaries = new ShardSummaries(metadata, directories, host.checksum);
    const { runtime } = metadata;
    const damaged = new DamagedLogs({ nodeId, metadata, host });
    const foundBytes = (partition: Partition) => damaged.foundBytes.get(partition);
    this.damaged = new DamagedReplicas({ nodeId, metadata, host, retirement, foundBytes });
    this.storage = new ReplicaStorage(this, options, {
      partitions: this.partitions,
      closedHere: this.closedHere,
      retirement,
      damaged,
      isClosing: () => this.isClosing,
      replicateAgainIfDamaged: (row) => this.replicateAgainIfDamaged(row),
    });
    this.moves = new LogMoves({
      host,
      environment,
      runtime,
      directories,
      names: this.names,
      retirement,
      isCurrent: (partition) => this.partitions.get(partition.identity.row) === partition,
      isAssigned: (row, directory) => !host.moves.areDirectoriesAssigned() || this.choice.assigned(row) === directory,
    });
    this.handoff = new ReplicaHandoff(this, options, { partitions: this.partitions, closedHere: this.closedHere });
    this.sleepManager = options.sleep && new SleepManager(this, options, options.sleep);
  }

  get directories(): readonly LogDirectory[] {
    return this.options.directories;
  }

  get uncleanRecovery(): ReplicaHost['uncleanRecovery'] {
    return this.options.host.uncleanRecovery;
  }

  get metadata(): SharedMetadata {
    return this.options.metadata;
  }

  /** The currently instantiated partitions. */
  live(): MapIterator<Partition> {
    return this.partitions.values();
  }

  get liveCount(): number {
    return this.partitions.size;
  }

  isLive(row: PartitionRow): boolean {
    return this.partitions.has(row);
  }

  peek(row: PartitionRow): Partition | undefined {
    return this.partitions.get(row);
  }

  /** Whether the row's log has been located, so that the partition may be opened without a request. */
  hasStarted(row: PartitionRow): boolean {
    return row < this.startedRows && !this.isClosing;
  }

  /** Whether the row is a replica of this shard, whose log has been located. */
  serves(row: PartitionRow): boolean {
    const { partitions } = this.options.metadata;
    const isReplica = partitions.isLive(row) && partitions.hasReplica(row, this.options.nodeId);
    return this.hasStarted(row) && isReplica && this.owns(row);
  }

  isBeingClosed(row: PartitionRow): boolean {
    const { topic, partition } = identityOf(this.options.metadata, row);
    return this.names.isLocked(partitionDirectoryName(topic, partition));
  }

  /** Whether the row's log has to be recovered before it serves. */
  needsRecovery(row: PartitionRow): boolean {
    // Maintenance may have been closing the log when `start` reached it. Only recovery's visit opens the replica then.
    if (this.unrecovered.has(row)) return true;
    if (this.options.metadata.summaries.has(row, summaryFlag.present)) return false;
    const directory = this.options.directories[this.options.metadata.runtime.logDirectory(row)];
    return directory !== undefined && !directory.isClean && !this.closedHere.has(row) && !this.partitions.has(row);
  }

  /** The partition, if this shard leads it, or the error code of the response. */
  find(row: PartitionRow, topicGeneration: number, isForClient = true): Partition | number {
    const found = this.findReplica(row, topicGeneration, isForClient);
    if (!isForClient && typeof found !== 'number') found.sleepState.fetched(this.nowMs);
    if (typeof found === 'number' || found.role === 'leader' || found.isBecomingLeader) return found;
    return errorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /** The partition, if this shard has a replica of it, or the error code of the response. */
  findReplica(row: PartitionRow, topicGeneration: number, isForClient = true): Partition | number {
    const known = this.partitions.get(row);
    if (known !== undefined && known.identity.topicGeneration === topicGeneration && known.usage.isRequested) {
      if (isForClient) known.usage.lastUsedMs = this.nowMs;
      return known;
    }
    const { partitions } = this.options.metadata;
    const isCurrent = partitions.topicGeneration(row) === topicGeneration && partitions.isLive(row);
    if (isCurrent && !partitions.hasReplica(row, this.options.nodeId)) return errorCode.NOT_LEADER_OR_FOLLOWER;
    const found = this.open(row, topicGeneration);
    if (typeof found !== 'number') found.usage.lastUsedMs = isForClient ? this.nowMs : usedByReplicasMs;
    return found;
  }

  /** Like `find`, but for maintenance: it does not count as use, and works on any replica. */
  open(row: PartitionRow, topicGeneration: number): Partition | number {
    const known = this.partitions.get(row);
    if (known !== undefined && known.identity.topicGeneration === topicGeneration) return known;
    const { topics, partitions } = this.options.metadata;
    if (known !== undefined || partitions.topicGeneration(row) !== topicGeneration) {
      return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    const topicRow = partitions.topicRow(row);
    if (!partitions.isLive(row) || !topics.isLive(topicRow)) return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
    return this.owns(row) ? this.createPartition(row) : errorCode.NOT_LEADER_OR_FOLLOWER;
  }

  append(row: PartitionRow, topicGeneration: number, append: Append): void {
    // A non-leader rejects the batch itself and remembers the producer, because it may become the leader a moment
    // later.
    const partition = this.findReplica(row, topicGeneration);
    const { restartedAtMs, host } = this.options;
    if (restartedAtMs !== undefined) append.mayFollowLostBatch = host.sharedMs() < this.lostBatchesUntilMs;
    if (typeof partition === 'number') append.fail(partition);
    else partition.append(append);
  }

  /** Whether the row belongs to this shard. */
  owns(row: PartitionRow): boolean {
    const { placement } = this.options.metadata;
    return placement.isServedBy(placement.slotOfRow(row), this.options.shard);
  }

  /**
   * Runs in `Slices` once the node's logs are located. Opens the logs that must be reconciled with other replicas, and
   * those that were being moved. Logs that need recovery wait for `onLogRecovered`. `directoryIds` holds the known log
   * directory IDs.
   */
  *start(directoryIds: readonly (DirectoryId | undefined)[] = []): Generator<void> {
    if (this.startedRows > 0) return;
    this.choice.ids = directoryIds;
    this.lostBatchesUntilMs = this.options.host.sharedMs() + refusedProducerLimits.afterRestartMs;
    const { partitions } = this.options.metadata;
    // Rows may be added meanwhile.
    for (let row = 0; row < partitions.rowCount && !this.isClosing; row++) {
      this.startedRows = row + 1;
      if (partitions.isLive(row)) this.startOne(row);
      yield;
    }
    this.startedRows = Number.POSITIVE_INFINITY;
  }

  private startOne(row: PartitionRow): void {
    const { partitions, runtime } = this.options.metadata;
    // Most partitions of a large node take this path, because they have nothing to open.
    const hasNoLog = runtime.logDirectory(row) < 0 && runtime.futureDirectory(row) < 0;
    if (hasNoLog && partitions.replicaCount(row) === 1 && !this.partitions.has(row)) return;
    if (!this.owns(row)) return;
    // This thread may replace one that died with the row listed.
    if (!this.partitions.has(row)) runtime.listed.unlist(row);
    if (!hasNoLog && !partitions.hasReplica(row, this.options.nodeId)) {
      // The metadata image that removed the replica was sent to a thread that has died.
      this.remove({ ...identityOf(this.options.metadata, row), topicDeleted: false });
      return;
    }
    const isMoving = runtime.futureDirectory(row) >= 0;
    if (!isMoving && this.needsRecovery(row)) this.unrecovered.add(row);
    this.update(row, true);
    if (isMoving) this.open(row, partitions.topicGeneration(row));
  }

  /** Wakes a replica after its log is recovered, unless it has no other replicas or may stay asleep. */
  private onLogRecovered({ identity: { row }, isOnline }: Partition): void {
    if (isOnline && this.mustOpen(row, true)) this.wake(row);
  }

  /**
   * Applies a change of leader or replicas from a published image. A partition that is not instantiated picks the
   * change up when it is. `isInitialCheck` means that the thread has just started.
   */
  update(row: PartitionRow, isInitialCheck = false): void {
    this.moves.imageChanged(row);
    this.sleepManager?.imageChanged(row);
    this.replicateAgainIfDamaged(row);
    const known = this.partitions.get(row);
    const partition = known ?? (this.isWanted(row, isInitialCheck) ? this.openForReplicas(row) : undefined);
    if (partition === undefined) return;
    // Read the fields together, because the row may already be changing for the next image.
    const term = this.options.metadata.partitions.leaderAndIsrOf(row);
    const staysAsleep = known !== undefined && !isInitialCheck && this.sleepManager?.followers.staysAsleep(known, term);
    if (staysAsleep === true) partition.follow(term.leaderEpoch);
    else this.applyRole(partition, term);
  }

  private isWanted(row: PartitionRow, isInitialCheck: boolean): boolean {
    return this.mayOpen(row) && (this.choice.isLost(row) || this.mustOpen(row, isInitialCheck));
  }

  private replicateAgainIfDamaged(row: PartitionRow): void {
    const partition = this.partitions.get(row);
    if (partition?.isDamaged !== true || this.isClosing || !this.damaged.mayReplicateAgain(row)) return;
    const { disk } = this.options.directories[partition.logDirectory];
    if (!this.damaged.hasSpace(partition, disk, () => this.replicateAgainIfDamaged(row))) return;
    this.partitions.delete(row);
    this.options.followers?.remove(row);
    this.closeLog(
      partition,
      () => {},
      (release) => this.damaged.markAsStray(partition, disk, release),
    );
    this.wake(row);
  }

  /**
   * Opens a replica, and starts fetching if it is a follower. An open replica becomes the leader only through `update`.
   */
  wake(row: PartitionRow): void {
    const partition = this.mayOpen(row) ? this.openForReplicas(row) : undefined;
    if (partition === undefined) return;
    const term = this.options.metadata.partitions.leaderAndIsrOf(row);
    if (term.leader !== this.options.nodeId) this.applyRole(partition, term);
  }

  /** Like `wake`, for a replica that clients are using. If its log needs recovery, it is recovered first. */
  wakeFirst(row: PartitionRow): void {
    if (this.unrecovered.has(row)) this.recoverFirst[this.metadata.runtime.logDirectory(row)]?.add(row);
    else this.wake(row);
  }

  private mayOpen(row: PartitionRow): boolean {
    const { metadata, nodeId } = this.options;
    return this.hasStarted(row) && !this.unrecovered.has(row) && metadata.partitions.hasReplica(row, nodeId);
  }

  private mustOpen(row: PartitionRow, isInitialCheck: boolean): boolean {
    const hasOthers = this.options.metadata.partitions.replicaCount(row) > 1;
    if (this.sleepManager?.staysClosed(row, isInitialCheck) === true) return false;
    return hasOthers && this.sleepManager?.followers.mustOpen(row, isInitialCheck) !== false;
  }

  private openForReplicas(row: PartitionRow): Partition | undefined {
    const found = this.findReplica(row, this.options.metadata.partitions.topicGeneration(row), false);
    return typeof found === 'number' ? undefined : found;
  }

  private applyRole(partition: Partition, term: PartitionLeaderAndIsr): void {
    const { nodeId, followers } = this.options;
    const { row } = partition.identity;
    if (term.leader === nodeId) {
      followers?.remove(row);
      partition.lead(term);
      this.sleepManager?.leads(partition, term.replicas);
    } else if (term.replicas.includes(nodeId)) {
      partition.follow(term.leaderEpoch);
      this.sleepManager?.follows(partition);
      followers?.follow(partition, term.leader, term.isr.includes(nodeId));
    } else this.drop(row, errorCode.NOT_LEADER_OR_FOLLOWER, () => {});
  }

  /** Drops the partition object: waiting requests fail with `code`, and the log is closed. */
  drop(row: PartitionRow, code: number, done: () => void): void {
    const partition = this.partitions.get(row);
    // Maintenance closes the partitions that only it has opened. Their recovery continues whichever node leads.
    if (partition === undefined || !partition.usage.isRequested || !this.mayClose(partition)) {
      done();
      return;
    }
    this.partitions.delete(row);
    this.options.followers?.remove(row);
    partition.endAppends(code);
    this.closeLog(partition, done);
  }

  /** Drops an idle partition's object, and flushes and closes its log. Returns false if the partition is in use. */
  dropIdle(partition: Partition, done: () => void): boolean {
    const { row } = partition.identity;
    if (this.partitions.get(row) !== partition || !partition.isIdle || !this.mayClose(partition)) return false;
    this.partitions.delete(row);
    this.sleepManager?.closed(partition);
    // A fetch that still holds the object must not change the ISR through it.
    if (partition.hasOtherReplicas) partition.goOffline(errorCode.NOT_LEADER_OR_FOLLOWER);
    this.closeLog(partition, done);
    return true;
  }

  /** A log that has violated an invariant stays open and offline, or it would be reopened without a recovery. */
  private mayClose(partition: Partition): boolean {
    return !this.isClosing && !partition.published.isForgotten;
  }

  private flushAndClose(partition: Partition, closed: (failed: boolean) => void): void {
    flushAndClose(partition, this.moves, (failed) =>
      failed ? closed(true) : this.summaries.store(partition, () => closed(false)),
    );
  }

  /** `afterwards` runs before the log can be opened again. */
  private closeLog(partition: Partition, done: () => void, afterwards = (release: () => void) => release()): void {
    partition.published.unlist();
    this.closing.add(partition);
    this.names.run(partition.name, (release) => {
      this.flushAndClose(partition, (failed) => {
        if (failed) this.failedClosings.add(partition.logDirectory);
        const { row } = partition.identity;
        const directory = this.options.directories[partition.logDirectory];
        const isOwn = !partition.published.isForgotten;
        if (!failed && isOwn && partition.hasLog && directory?.isClean === false) this.closedHere.add(row);
        afterwards(() => {
          release();
          this.closing.delete(partition);
          if (this.closing.size === 0) for (const waiting of this.closeWaiters.splice(0)) waiting();
          done();
        });
      });
    });
  }

  /**
   * The partition was deleted or reassigned away from this node: its directory is renamed, and deleted after
   * `file.delete.delay.ms`.
   */
  remove(removed: RemovedPartition): void {
    const { metadata, directories } = this.options;
    const partition = this.partitions.get(removed.row);
    const directory = directories[metadata.runtime.logDirectory(removed.row)];
    const futureDirectory = directories[metadata.runtime.futureDirectory(removed.row)];
    // The topic still exists, and a later reassignment may bring the partition back with a new log.
    if (!removed.topicDeleted) {
      metadata.summaries.clear(removed.row);
      metadata.runtime.setLogDirectory(removed.row, -1);
      // If a shard dies while it creates the new log, its successor must not expect the old records in it.
      metadata.runtime.setEnd(removed.row, 0, 0, 0);
      metadata.runtime.setStart(removed.row, 0, 0);
      metadata.runtime.setRecoveryPoint(removed.row, 0);
      metadata.runtime.setCleanedOffset(removed.row, 0);
      metadata.runtime.setFuture(removed.row, noFutureLog);
      metadata.runtime.setUnusable(removed.row, false);
      metadata.runtime.setEndDoubt(removed.row, endDoubt.none);
    }
    const code = removed.topicDeleted ? errorCode.UNKNOWN_TOPIC_OR_PARTITION : errorCode.NOT_LEADER_OR_FOLLOWER;
    this.partitions.delete(removed.row);
    this.options.followers?.remove(removed.row);
    this.sleepManager?.forget(removed.row);
    this.closedHere.delete(removed.row);
    this.unrecovered.delete(removed.row);
    partition?.forget(code);
    for (const { identity, published } of this.closing) if (identity.row === removed.row) published.forget();
    this.storage.retire(removed, partition, directory, futureDirectory);
  }

  /**
   * Closes every log, writing snapshots and index tails and flushing files. Reports the directories in which a log
   * could not be closed or was never opened properly, since the next start must check them. Runs in `Slices`.
   */
  *close(done: (failedDirectories: ReadonlySet<number>) => void): Generator<void> {
    this.isClosing = true;
    this.sleepManager?.followers.close();
    const open = [...this.partitions.values()];
    const failedDirectories = new Set<number>();
    const closed = countdown(open.length + 1, () =>
      this.summaries.close(() => done(new Set([...failedDirectories, ...this.failedClosings]))),
    );
    // When a node stops, its leaderships are moved away first. The logs of those partitions are already being closed,
    // and must be waited for, too.
    if (this.closing.size > 0) {
      closed.add();
      this.closeWaiters.push(closed);
    }
    for (const partition of open) {
      // It may have been removed meanwhile. One that has violated an invariant fails to close, and is recovered.
      if (partition.published.isForgotten && this.peek(partition.identity.row) !== partition) closed();
      else this.closeOpenPartition(partition, failedDirectories, closed);
      yield;
    }
    closed();
  }

  private closeOpenPartition(partition: Partition, failedDirectories: Set<number>, closed: () => void): void {
    partition.endAppends(errorCode.NOT_LEADER_OR_FOLLOWER);
    this.names.run(partition.name, (release) => {
      this.flushAndClose(partition, (failed) => {
        if (failed || !partition.hasLog) failedDirectories.add(partition.logDirectory);
        release();
        closed();
      });
    });
  }

  private createPartition(row: PartitionRow): Partition {
    const { metadata, host } = this.options;
    const partition = new Partition(
      identityOf(metadata, row),
      host,
      metadata.runtime,
      this.sleepManager?.inheritedBy(row),
    );
    this.partitions.set(row, partition);
    // Retention or a request may open the log before recovery reaches it.
    if (this.unrecovered.delete(row)) partition.whenOpen(() => this.onLogRecovered(partition));
    this.sleepManager?.made(partition);
    const term = metadata.partitions.leaderAndIsrOf(row);
    if (term.leader === this.options.nodeId) partition.lead(term);
    else partition.follow(term.leaderEpoch);
    this.names.run(partition.name, (release) => this.storage.open(partition, release));
    return partition;
  }
}
