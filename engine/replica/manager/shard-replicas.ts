import type { DirectoryId, PartitionRow } from '../../base/brands.ts';
import { refusedProducerLimits } from '../../base/partition-limits.ts';
import { endDoubt, noFutureLog } from '../../metadata/columns/partition-runtime.ts';
import type { PartitionLeaderAndIsr } from '../../metadata/columns/partition-table.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import type { RemovedPartition } from '../../metadata/delta.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { Append } from '../appending/append.ts';
import type { LogDirectory } from '../common/log-directory.ts';
import { LogRetirement } from '../common/log-retirement.ts';
import { identityOf } from '../common/partition-identity.ts';
import { RowQueue } from '../common/row-queue.ts';
import { DamagedReplicas } from '../copying/damaged-replicas.ts';
import { trackNewCopy } from '../copying/old-copies.ts';
import { LogMoves } from '../moving/log-moves.ts';
import { Partition } from '../partition/partition.ts';
import { usedByReplicasMs } from '../partition/partition-usage.ts';
import type { PartitionSource } from '../reading/fetch-group.ts';
import type { UncleanRecovery } from '../recovery/unclean-recovery.ts';
import { SleepManager } from '../sleeping/sleep-manager.ts';
import type { ReplicaWaker } from '../sleeping/sleeping-followers.ts';
import { DamagedLogs } from '../storage/damaged-logs.ts';
import { LogCloser } from '../storage/log-closer.ts';
import { ReplicaStorage } from '../storage/replica-storage.ts';
import { ReplicaTable } from '../storage/replica-table.ts';
import { ReplicaHandoff } from './replica-handoff.ts';
import type { ShardReplicasOptions } from './shard-replicas-options.ts';

/**
 * The partitions of one shard (its part of Kafka's ReplicaManager). It opens, closes and removes replicas as elections
 * and reassignments require.
 */
export class ShardReplicas implements PartitionSource, ReplicaWaker {
  readonly table: ReplicaTable;
  readonly sleepManager: SleepManager | undefined;
  private readonly options: ShardReplicasOptions;
  /** The unrecovered replicas that their leaders have woken, by directory. */
  readonly recoverFirst: readonly RowQueue[];
  readonly moves: LogMoves;
  readonly handoff: ReplicaHandoff;
  private readonly storage: ReplicaStorage;
  private readonly closer: LogCloser;
  private readonly damaged: DamagedReplicas;
  /** Set by `start`, because other shards fail the requests that were lost with a predecessor only then. */
  private lostBatchesUntilMs = Number.POSITIVE_INFINITY;
  private isClosed = false;

  constructor(options: ShardReplicasOptions) {
    const { nodeId, metadata, directories, host, environment } = options;
    const table = new ReplicaTable(options);
    const retirement = new LogRetirement(host, environment.random);
    this.options = options;
    this.table = table;
    this.recoverFirst = directories.map(() => new RowQueue());
    this.moves = new LogMoves({
      host,
      environment,
      runtime: metadata.runtime,
      directories,
      names: table.names,
      retirement,
      isCurrent: (partition) => table.peek(partition.identity.row) === partition,
      isAssigned: (row, directory) => !host.moves.areDirectoriesAssigned() || table.choice.assigned(row) === directory,
    });
    const damaged = new DamagedLogs({ nodeId, metadata, host });
    const foundBytes = (partition: Partition) => damaged.foundBytes.get(partition);
    this.damaged = new DamagedReplicas({
      nodeId,
      metadata,
      host,
      directories,
      foundBytes,
      isCurrent: (partition) => !table.isClosing && table.peek(partition.identity.row) === partition,
    });
    const openFailed = (row: PartitionRow) => this.replicateAgainIfDamaged(row);
    this.storage = new ReplicaStorage(table, { ...options, moves: this.moves, retirement, damaged, openFailed });
    this.closer = new LogCloser(table, this.moves);
    this.sleepManager = options.sleep && new SleepManager(table, this, options, options.sleep);
    this.handoff = new ReplicaHandoff(table, options, this.sleepManager, (row) => this.update(row, true));
  }

  get directories(): readonly LogDirectory[] {
    return this.options.directories;
  }

  get uncleanRecovery(): UncleanRecovery | undefined {
    return this.options.host.uncleanRecovery;
  }

  get metadata(): SharedMetadata {
    return this.options.metadata;
  }

  /** The partition, if this shard leads it, or the error code of the response. */
  find(row: PartitionRow, topicGeneration: number, isForClient = true): Partition | number {
    const found = this.findReplica(row, topicGeneration, isForClient);
    if (!isForClient && typeof found !== 'number') found.sleepState.fetched(this.table.nowMs);
    if (typeof found === 'number' || found.role === 'leader' || found.isBecomingLeader) return found;
    return errorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /** The partition, if this shard has a replica of it, or the error code of the response. */
  findReplica(row: PartitionRow, topicGeneration: number, isForClient = true): Partition | number {
    const known = this.table.partitions.get(row);
    if (known !== undefined && known.identity.topicGeneration === topicGeneration && known.usage.isRequested) {
      if (isForClient) known.usage.lastUsedMs = this.table.nowMs;
      return known;
    }
    const { partitions } = this.options.metadata;
    const isCurrent = partitions.topicGeneration(row) === topicGeneration && partitions.isLive(row);
    if (isCurrent && !partitions.hasReplica(row, this.options.nodeId)) return errorCode.NOT_LEADER_OR_FOLLOWER;
    const found = this.open(row, topicGeneration);
    if (typeof found !== 'number') found.usage.lastUsedMs = isForClient ? this.table.nowMs : usedByReplicasMs;
    return found;
  }

  /** Like `find`, but for maintenance: it does not count as use, and works on any replica. */
  open(row: PartitionRow, topicGeneration: number): Partition | number {
    const known = this.table.partitions.get(row);
    if (known !== undefined && known.identity.topicGeneration === topicGeneration) return known;
    const { topics, partitions } = this.options.metadata;
    if (known !== undefined || partitions.topicGeneration(row) !== topicGeneration) {
      return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    const topicRow = partitions.topicRow(row);
    if (!partitions.isLive(row) || !topics.isLive(topicRow)) return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
    return this.table.owns(row) ? this.createPartition(row) : errorCode.NOT_LEADER_OR_FOLLOWER;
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

  /**
   * Runs in `Slices` once the node's logs are located. Opens the logs that must be reconciled with other replicas, and
   * those that were being moved. Logs that need recovery wait for `onLogRecovered`. `directoryIds` holds the known log
   * directory IDs.
   */
  *start(directoryIds: readonly (DirectoryId | undefined)[] = []): Generator<void> {
    if (this.table.startedRows > 0) return;
    this.table.choice.ids = directoryIds;
    this.lostBatchesUntilMs = this.options.host.sharedMs() + refusedProducerLimits.afterRestartMs;
    const { partitions } = this.options.metadata;
    // Rows may be added meanwhile.
    for (let row = 0; row < partitions.rowCount && !this.table.isClosing; row++) {
      this.table.startedRows = row + 1;
      if (partitions.isLive(row)) this.startOne(row);
      yield;
    }
    this.table.startedRows = Number.POSITIVE_INFINITY;
  }

  private startOne(row: PartitionRow): void {
    const { partitions, runtime } = this.options.metadata;
    // Most partitions of a large node take this path, because they have nothing to open.
    const hasNoLog = runtime.logDirectory(row) < 0 && runtime.futureDirectory(row) < 0;
    if (hasNoLog && partitions.replicaCount(row) === 1 && !this.table.partitions.has(row)) return;
    if (!this.table.owns(row)) return;
    // This thread may replace one that died with the row listed.
    if (!this.table.partitions.has(row)) runtime.listed.unlist(row);
    if (!hasNoLog && !partitions.hasReplica(row, this.options.nodeId)) {
      // The metadata image that removed the replica was sent to a thread that has died, and may have been a snapshot.
      this.remove({ ...identityOf(this.options.metadata, row), topicDeleted: false, isSeen: false });
      return;
    }
    const isMoving = runtime.futureDirectory(row) >= 0;
    if (!isMoving && this.table.needsRecovery(row)) this.table.unrecovered.add(row);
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
    const known = this.table.partitions.get(row);
    const partition = known ?? (this.isWanted(row, isInitialCheck) ? this.openForReplicas(row) : undefined);
    if (partition === undefined) return;
    // Read the fields together, because the row may already be changing for the next image.
    const term = this.options.metadata.partitions.leaderAndIsrOf(row);
    const staysAsleep = known !== undefined && !isInitialCheck && this.sleepManager?.followers.staysAsleep(known, term);
    if (staysAsleep === true) partition.follow(term.leaderEpoch);
    else this.applyRole(partition, term);
  }

  private isWanted(row: PartitionRow, isInitialCheck: boolean): boolean {
    return this.mayOpen(row) && (this.table.choice.isLost(row) || this.mustOpen(row, isInitialCheck));
  }

  private replicateAgainIfDamaged(row: PartitionRow): void {
    const partition = this.table.partitions.get(row);
    if (partition?.isDamaged !== true) return;
    void this.damaged.prepare(partition, (reservation) => {
      this.table.partitions.delete(row);
      this.options.followers?.remove(row);
      this.closer.close(partition, () => {});
      const emptied = this.createPartition(row, true);
      emptied.whenOpen(() => trackNewCopy(emptied, reservation));
      this.wake(row);
    });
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
    if (this.table.unrecovered.has(row)) this.recoverFirst[this.metadata.runtime.logDirectory(row)]?.add(row);
    else this.wake(row);
  }

  private mayOpen(row: PartitionRow): boolean {
    const { metadata, nodeId } = this.options;
    return (
      this.table.hasStarted(row) && !this.table.unrecovered.has(row) && metadata.partitions.hasReplica(row, nodeId)
    );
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
    const partition = this.table.partitions.get(row);
    // Maintenance closes the partitions that only it has opened. Their recovery continues whichever node leads.
    if (partition === undefined || !partition.usage.isRequested || !this.mayClose(partition)) {
      done();
      return;
    }
    this.table.partitions.delete(row);
    this.options.followers?.remove(row);
    partition.endAppends(code);
    this.closer.close(partition, done);
  }

  /** Drops an idle partition's object, and flushes and closes its log. Returns false if the partition is in use. */
  dropIdle(partition: Partition, done: () => void): boolean {
    const { row } = partition.identity;
    if (this.table.partitions.get(row) !== partition || !partition.isIdle || !this.mayClose(partition)) return false;
    this.table.partitions.delete(row);
    this.sleepManager?.closed(partition);
    // A fetch that still holds the object must not change the ISR through it.
    if (partition.hasOtherReplicas) partition.goOffline(errorCode.NOT_LEADER_OR_FOLLOWER);
    this.closer.close(partition, done);
    return true;
  }

  /** A log that has violated an invariant stays open and offline, or it would be reopened without a recovery. */
  private mayClose(partition: Partition): boolean {
    return !this.table.isClosing && !partition.published.isForgotten;
  }

  /**
   * The partition was deleted or reassigned away from this node: its directory is renamed, and deleted after
   * `file.delete.delay.ms`. If this node has not seen the removal, the directory becomes a stray log instead.
   */
  remove(removed: RemovedPartition): void {
    // The last checkpoint may have the log's offsets, which the next start would expect from a later topic of this name.
    if (this.isClosed) return;
    const { metadata, directories } = this.options;
    const partition = this.table.partitions.get(removed.row);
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
    this.table.partitions.delete(removed.row);
    this.options.followers?.remove(removed.row);
    this.sleepManager?.forget(removed.row);
    this.table.closedHere.delete(removed.row);
    this.table.unrecovered.delete(removed.row);
    partition?.forget(code);
    this.closer.forget(removed.row);
    this.storage.retire(removed, partition, directory, futureDirectory);
  }

  /**
   * Closes every log, writing snapshots and index tails and flushing files. Reports the directories in which a log
   * could not be closed or was never opened properly, since the next start must check them. Runs in `Slices`.
   */
  *close(done: (failedDirectories: ReadonlySet<number>) => void): Generator<void> {
    this.table.isClosing = true;
    this.sleepManager?.followers.close();
    yield* this.closer.closeAll((failed) => {
      this.isClosed = true;
      done(failed);
    });
  }

  private createPartition(row: PartitionRow, setAside = false): Partition {
    const { metadata, host } = this.options;
    const partition = new Partition(
      identityOf(metadata, row),
      host,
      metadata.runtime,
      this.sleepManager?.inheritedBy(row),
    );
    this.table.partitions.set(row, partition);
    // Retention or a request may open the log before recovery reaches it.
    if (this.table.unrecovered.delete(row)) partition.whenOpen(() => this.onLogRecovered(partition));
    this.sleepManager?.made(partition);
    const term = metadata.partitions.leaderAndIsrOf(row);
    if (term.leader === this.options.nodeId) partition.lead(term);
    else partition.follow(term.leaderEpoch);
    this.table.names.run(partition.name, (release) => this.storage.open(partition, setAside, release));
    return partition;
  }
}
