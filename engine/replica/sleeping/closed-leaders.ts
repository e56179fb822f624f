import type { LeaderEpoch, NodeId, Offset, PartitionRow } from '../../base/brands.ts';
import { summaryLimits } from '../../base/partition-limits.ts';
import { endDoubt } from '../../metadata/columns/partition-runtime.ts';
import { summaryFlag } from '../../metadata/columns/summary-table.ts';
import { hasAllOf, type LogVerdict, logVerdict, type SummaryEnds } from '../../protocol/log-summary.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { Partition } from '../partition/partition.ts';
import type { ReplicaTable } from '../storage/replica-table.ts';
import { summaryOf } from '../storage/shard-summaries.ts';
import type { ClosedReplicaJoins } from './closed-replica-joins.ts';

const { same, differs, later } = logVerdict;

/** A follower's summary, and the epochs in which it was sent. */
export interface FollowerSummary extends SummaryEnds {
  readonly follower: NodeId;
  readonly brokerEpoch: number;
  readonly leaderEpoch: number;
}

/**
 * Compares the summaries of followers with the logs that this shard leads, and opens none for that. An equal summary
 * counts as a fetch from the end of the log.
 *
 * After a kill, a replica must compare itself with all others before it leads (docs/internals/recovery.md). A closed
 * leader does so by waiting for their summaries, and confirms no follower meanwhile. If they do not come, it is opened.
 */
export class ClosedLeaders {
  private readonly replicas: ReplicaTable;
  private readonly host: ReplicaHost;
  private readonly joins: ClosedReplicaJoins;
  private readonly open: (row: PartitionRow) => void;
  /** The closed leaders that are in doubt, each with the replicas that are known to have the same log. */
  private readonly doubted = new Map<PartitionRow, readonly NodeId[]>();
  private progressMs = 0;

  constructor(replicas: ReplicaTable, host: ReplicaHost, joins: ClosedReplicaJoins, open: (row: PartitionRow) => void) {
    this.replicas = replicas;
    this.host = host;
    this.joins = joins;
    this.open = open;
  }

  /** The replica has a usable summary, and has just been found or its metadata has changed. */
  update(row: PartitionRow): void {
    const { partitions, runtime } = this.replicas.metadata;
    const { nodeId } = this.host.replication;
    this.forget(row);
    if (runtime.endDoubt(row) !== endDoubt.none && partitions.leader(row) === nodeId) this.note(row, [nodeId]);
  }

  forget(row: PartitionRow): void {
    this.doubted.delete(row);
  }

  tick(): void {
    if (this.host.clock.monotonicMs() - this.progressMs < summaryLimits.peersMs) return;
    for (const row of this.doubted.keys()) this.open(row);
    this.doubted.clear();
  }

  compare(row: PartitionRow, theirs: FollowerSummary): LogVerdict {
    const { replicas } = this;
    const { nodeId, brokers } = this.host.replication;
    const { follower, brokerEpoch, leaderEpoch } = theirs;
    if (!replicas.serves(row) || brokers.activeEpoch(follower) !== brokerEpoch) return later;
    const term = replicas.metadata.partitions.leaderAndIsrOf(row);
    if (term.leader !== nodeId || term.leaderEpoch !== leaderEpoch || !term.replicas.includes(follower)) return later;
    // An uncleanly elected leader must first copy the best log, and one with records of a later epoch must have it raised.
    if (term.isRecovering || theirs.lastEpoch > leaderEpoch) return differs;
    const partition = replicas.peek(row);
    if (partition !== undefined) return this.compareOpen(partition, theirs);
    const own = replicas.summaries.usable(row);
    if (own === null) return replicas.isBeingClosed(row) ? later : differs;
    if (!hasAllOf(theirs, own)) return differs;
    // A join may complete a reassignment, and only an open leader learns whether the remaining replicas have flushed.
    if (!term.isr.includes(follower) && replicas.metadata.partitions.removingReplicas(row).length > 0) return differs;
    if (!this.endsDoubt(row, term.replicas, follower)) return later;
    if (!term.isr.includes(follower)) this.joins.join(row, leaderEpoch, follower, brokerEpoch, own);
    return same;
  }

  /** The latest offset of a closed log, as its leader would give it to a consumer. Null if only the open log can tell. */
  latestOf(row: PartitionRow): { readonly offset: Offset; readonly leaderEpoch: LeaderEpoch } | null {
    const { replicas, host } = this;
    const { partitions, runtime, summaries } = replicas.metadata;
    const summary = replicas.serves(row) && !replicas.isLive(row) ? replicas.summaries.usable(row) : null;
    if (summary === null || summaries.has(row, summaryFlag.unchecked) || runtime.endDoubt(row) !== endDoubt.none)
      return null;
    const { leader, leaderEpoch, isRecovering } = partitions.leaderAndIsrOf(row);
    if (leader !== host.replication.nodeId || isRecovering || summary.lastEpoch > leaderEpoch) return null;
    const { mirror, restoreSource = '' } = host.settingsOf(partitions.topicRow(row));
    return mirror === undefined && restoreSource === '' ? { offset: summary.logEndOffset, leaderEpoch } : null;
  }

  private compareOpen(partition: Partition, theirs: FollowerSummary): LogVerdict {
    const { follower, brokerEpoch, leaderEpoch, logStartOffset, logEndOffset } = theirs;
    if (!partition.isOpen || partition.leaderEpoch < leaderEpoch) return later;
    const own = partition.readError(leaderEpoch) === 0 ? summaryOf(partition) : null;
    if (own === null || !hasAllOf(theirs, own)) return differs;
    const nowMs = this.host.clock.monotonicMs();
    const report = { endOffset: logEndOffset, flushedOffset: logEndOffset, logStartOffset, brokerEpoch };
    return partition.replication.followerFetched(follower, report, nowMs) === 0 ? same : later;
  }

  /** Notes that the follower has the same log. Returns whether this leader is known to lack nothing. */
  private endsDoubt(row: PartitionRow, all: readonly NodeId[], follower: NodeId): boolean {
    const { runtime } = this.replicas.metadata;
    if (runtime.endDoubt(row) === endDoubt.none) return true;
    const known = this.doubted.get(row) ?? [this.host.replication.nodeId];
    if (!known.includes(follower)) this.note(row, [...known, follower]);
    if (!all.every((id) => id === follower || known.includes(id))) return false;
    this.doubted.delete(row);
    runtime.setEndDoubt(row, endDoubt.none);
    return true;
  }

  private note(row: PartitionRow, equal: readonly NodeId[]): void {
    this.doubted.set(row, equal);
    this.progressMs = this.host.clock.monotonicMs();
  }
}
