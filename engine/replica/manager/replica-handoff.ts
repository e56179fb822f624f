import { assert } from '../../base/assert.ts';
import type { PartitionRow } from '../../base/brands.ts';
import { countdown } from '../../base/countdown.ts';
import { handoffLimits } from '../../base/shard-limits.ts';
import type { LogData } from '../../log/lifecycle/log-transfer.ts';
import { resumeLog } from '../../log/open-log.ts';
import { errorCode } from '../../protocol/errors.ts';
import { identityOf } from '../common/partition-identity.ts';
import { Leadership, type LeadershipData } from '../leading/leadership.ts';
import { Partition } from '../partition/partition.ts';
import type { SleepManager } from '../sleeping/sleep-manager.ts';
import { logFailed } from '../storage/close-log.ts';
import type { ReplicaTable } from '../storage/replica-table.ts';
import type { ShardReplicasOptions } from './shard-replicas-options.ts';

/**
 * - busy: a short operation is in flight.
 * - replicating: requests are waiting for followers.
 * - pinned: the replica has state that cannot leave its shard.
 */
export type Readiness = 'ready' | 'busy' | 'replicating' | 'pinned';

/** An open replica, serialized for transfer between shards. */
interface OpenReplica {
  readonly row: PartitionRow;
  readonly log: LogData;
  readonly leadership: LeadershipData | null;
  readonly markersKnownSinceMs: number;
  readonly isAsleep: boolean;
  readonly neededMs: number;
}

/** What one shard passes to another, as plain data. */
export interface ReleasedReplicas {
  readonly rows: readonly PartitionRow[];
  readonly open: readonly OpenReplica[];
  /** See `SleepManager.lastMarkerMs`. */
  readonly lastMarkerMs: number;
}

/**
 * Releases replicas to another shard, and adopts those of others. The metadata does not change meanwhile, so a replica
 * has the same role and epoch on both sides.
 */
export class ReplicaHandoff {
  private readonly replicas: ReplicaTable;
  private readonly options: ShardReplicasOptions;
  private readonly sleepManager: SleepManager | undefined;
  private readonly adopted: (row: PartitionRow) => void;

  constructor(
    replicas: ReplicaTable,
    options: ShardReplicasOptions,
    sleepManager: SleepManager | undefined,
    adopted: (row: PartitionRow) => void,
  ) {
    this.replicas = replicas;
    this.options = options;
    this.sleepManager = sleepManager;
    this.adopted = adopted;
  }

  readinessOf(row: PartitionRow): Readiness {
    const { replicas } = this;
    const { topics, partitions, runtime } = replicas.metadata;
    // Coordinators keep their state with the logs of internal topics.
    if (topics.isInternal(partitions.topicRow(row)) || !replicas.hasStarted(row)) return 'pinned';
    if (replicas.needsRecovery(row) || runtime.futureDirectory(row) >= 0 || runtime.isUnusable(row)) return 'pinned';
    if (this.sleepManager?.isJoining(row) === true) return 'busy';
    const partition = replicas.peek(row);
    if (partition === undefined) return 'ready';
    if (!partition.isOpen) return 'busy';
    if (this.isPinned(partition)) return 'pinned';
    if (partition.replication.hasWaitingRequests) return 'replicating';
    const isInTerm = !partition.isBecomingLeader && partition.leaderEpoch === partitions.leaderEpoch(row);
    const isIdle = partition.isQuiescent && partition.log.lifecycle.isExportable;
    return partition.usage.isRequested && isInTerm && isIdle && partition.leadership?.isChanging !== true
      ? 'ready'
      : 'busy';
  }

  /** Every row must be ready. `done` is called when this thread no longer uses their files. */
  release(rows: readonly PartitionRow[], done: (released: ReleasedReplicas) => void): void {
    const { sleepManager } = this;
    const open: OpenReplica[] = [];
    const closed = countdown(1, () => done({ rows, open, lastMarkerMs: sleepManager?.lastMarkerMs ?? 0 }));
    sleepManager?.released(rows);
    for (const row of rows) {
      assert(this.readinessOf(row) === 'ready', 'handoff: a replica is released before it is ready');
      this.replicas.closedHere.delete(row);
      const partition = this.replicas.peek(row);
      if (partition === undefined) continue;
      closed.add();
      open.push(this.releaseOpen(partition, closed));
    }
    closed();
  }

  /** This shard owns the rows now. */
  adopt({ rows, open, lastMarkerMs }: ReleasedReplicas): void {
    const { sleepManager } = this;
    const { metadata, directories } = this.replicas;
    if (sleepManager !== undefined) sleepManager.lastMarkerMs = Math.max(sleepManager.lastMarkerMs, lastMarkerMs);
    for (const replica of open) this.adoptOpen(replica);
    for (const row of rows) {
      // A replica that needs recovery is not released.
      if (directories[metadata.runtime.logDirectory(row)]?.isClean === false) this.replicas.closedHere.add(row);
      this.adopted(row);
    }
  }

  private isPinned(partition: Partition): boolean {
    if (
      !partition.isOnline ||
      partition.log.lifecycle.isUnderRepair ||
      partition.move !== null ||
      partition.delays !== null
    )
      return true;
    const { log, identity } = partition;
    if (log.failure !== null || log.cleaner.isRunning) return true;
    if (this.options.host.uncleanRecovery?.isComparing(partition) === true) return true;
    if (log.producers.size > handoffLimits.producers || partition.hasRejectedProducers) return true;
    return this.options.followers?.refusesTruncation?.(identity.row) === true;
  }

  /** Times of different threads can be compared on the shared clock only. */
  private get sharedMinusOwnMs(): number {
    const { host } = this.options;
    return host.sharedMs() - host.clock.monotonicMs();
  }

  private releaseOpen(partition: Partition, closed: () => void): OpenReplica {
    const { identity, leadership, markersKnownSinceMs, sleepState, published, disk } = partition;
    const { row } = identity;
    this.replicas.partitions.delete(row);
    this.options.followers?.remove(row);
    published.recoveryPoint();
    const log = partition.log.lifecycle.export((error) => {
      if (error !== null) logFailed(partition, disk, error, 'a log could not be closed');
      closed();
    });
    // Fetches that wait here go to the new owner when they get this code.
    partition.forget(errorCode.NOT_LEADER_OR_FOLLOWER);
    this.options.host.tier?.forget(partition);
    const { isAsleep, neededMs } = sleepState;
    return {
      row,
      log,
      leadership: leadership?.export(this.sharedMinusOwnMs) ?? null,
      markersKnownSinceMs,
      isAsleep,
      neededMs,
    };
  }

  private adoptOpen({ row, log, leadership, markersKnownSinceMs, isAsleep, neededMs }: OpenReplica): void {
    const { replicas } = this;
    const { metadata, host, environment, nodeId, directories } = this.options;
    assert(!replicas.isLive(row), 'handoff: a replica is open on two shards');
    const identity = identityOf(metadata, row);
    const { brokers, lagTimeMaxMs } = host.replication;
    const inherited = { leadership: leadership && new Leadership(nodeId, brokers, lagTimeMaxMs), markersKnownSinceMs };
    if (leadership !== null) inherited.leadership!.import(leadership, -this.sharedMinusOwnMs);
    const partition = new Partition(identity, host, metadata.runtime, inherited);
    this.replicas.partitions.set(row, partition);
    this.sleepManager?.made(partition);
    const term = metadata.partitions.leaderAndIsrOf(row);
    if (term.leader === nodeId) partition.lead(term);
    else partition.follow(term.leaderEpoch);
    partition.usage.lastUsedMs = replicas.nowMs;
    partition.sleepState.wasNeededAt(neededMs);
    const { disk } = directories[partition.logDirectory]!;
    partition.opened(resumeLog({ ...identity, disk, environment, config: partition.logConfig }, log), 0, disk);
    if (!isAsleep) partition.sleepState.wake();
  }
}
