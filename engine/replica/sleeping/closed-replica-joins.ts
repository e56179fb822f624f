import type { NodeId, PartitionRow } from '../../base/brands.ts';
import { sleepLimits } from '../../base/partition-limits.ts';
import type { AssignedReplicas } from '../../base/reassignment.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { mayLeadAsLastMember } from '../common/broker-restart.ts';
import { type IsrPartition, submitAlterPartition } from '../leading/alter-partition.ts';
import { meetsEveryMajority, quorumSetsOf } from '../leading/flush-quorum.ts';
import { Leadership } from '../leading/leadership.ts';
import type { Partition, PartitionHost } from '../partition/partition.ts';

const noLog = { logStartOffset: 0, logEndOffset: 0 };

/** Stands in for a partition that is not open while its ISR changes. */
class JoiningPartition implements IsrPartition {
  readonly identity: IsrPartition['identity'];
  readonly name: string;
  readonly isOnline = true;
  /** The partition epoch in which the change was proposed. */
  readonly partitionEpoch: number;
  /** Null once the change is forgotten. */
  leadership: Leadership | null;

  constructor({ topics, partitions }: SharedMetadata, row: PartitionRow, leadership: Leadership) {
    const topicRow = partitions.topicRow(row);
    this.identity = { topicId: topics.idOf(topicRow), partition: partitions.partition(row), row };
    this.name = `${topics.nameOf(topicRow)}-${this.identity.partition}`;
    this.partitionEpoch = leadership.partitionEpoch;
    this.leadership = leadership;
  }
}

/**
 * Adds followers to the ISR without opening the partition, if they have the same summary as the leader, or neither has a
 * log. Each partition has one such change in flight at most. If the partition is opened meanwhile, it inherits the
 * `Leadership`, so that its high watermark waits for a follower that may already be in the ISR.
 */
export class ClosedReplicaJoins {
  private readonly metadata: SharedMetadata;
  private readonly host: PartitionHost;
  private readonly peek: (row: PartitionRow) => Partition | undefined;
  private readonly joining = new Map<PartitionRow, JoiningPartition>();
  /** The followers that have asked to join a leader that may lack records. */
  private readonly knownEmpty = new Map<PartitionRow, readonly NodeId[]>();

  constructor(metadata: SharedMetadata, host: PartitionHost, peek: (row: PartitionRow) => Partition | undefined) {
    this.metadata = metadata;
    this.host = host;
    this.peek = peek;
  }

  leadershipOf(row: PartitionRow): Leadership | null {
    return this.joining.get(row)?.leadership ?? null;
  }

  /** The partition has no object here, and both logs have these offsets. If the change fails, the follower asks again. */
  join(row: PartitionRow, leaderEpoch: number, follower: NodeId, brokerEpoch: number, offsets = noLog): void {
    const { logStartOffset, logEndOffset } = offsets;
    const { partitions } = this.metadata;
    const { nodeId, brokers, lagTimeMaxMs, expansions } = this.host.replication;
    const term = partitions.leaderAndIsrOf(row);
    this.check(row);
    if (term.leader !== nodeId || term.leaderEpoch !== leaderEpoch || this.joining.has(row)) return;
    const mayLackRecords =
      term.isRecovering || (offsets === noLog && mayLeadAsLastMember(term) && this.mayHaveLostLog(row));
    if (mayLackRecords && !this.areAllEmpty(row, term, follower)) return;
    // The number is limited, because other ISR changes queue behind these at the controller.
    if (this.joining.size >= sleepLimits.joinsAtOnce) return;
    const leadership = new Leadership(nodeId, brokers, lagTimeMaxMs);
    const nowMs = this.host.clock.monotonicMs();
    leadership.assign(term, logEndOffset, nowMs);
    // A closed log is flushed.
    const report = { endOffset: logEndOffset, flushedOffset: logEndOffset, logStartOffset, brokerEpoch };
    const own = { logEndOffset, committableOffset: logEndOffset, highWatermark: logEndOffset };
    if (!leadership.fetched(follower, report, logEndOffset, nowMs)) return;
    if (!leadership.resume(expansions.of(row), nowMs) && leadership.expansion(follower, own) === null) return;
    const joining = new JoiningPartition(this.metadata, row, leadership);
    this.joining.set(row, joining);
    submitAlterPartition(joining, this.host, () => {
      // No image follows a rejection, so the idle follower of a partition that was opened meanwhile would never ask again.
      const opened = this.peek(row);
      if (opened?.isOnline === true && opened.leadership === leadership) opened.replication.isrChangeEnded();
    });
  }

  /**
   * A change of the ISR ends the recovery of an uncleanly elected leader, which must first copy the records that any
   * replica has. Such a replica does not ask to join but fetches, which opens the partition.
   */
  private areAllEmpty(row: PartitionRow, assigned: AssignedReplicas, follower: NodeId): boolean {
    const { nodeId, brokers } = this.host.replication;
    const known = this.knownEmpty.get(row) ?? [nodeId];
    const empty = known.includes(follower) ? known : [...known, follower];
    this.knownEmpty.set(row, empty);
    const restart = this.host.uncleanRecovery?.restart;
    const hasQuorum = restart?.loss !== 'flushed' && meetsEveryMajority(quorumSetsOf(assigned), empty);
    const awaitsAbsent =
      restart?.awaitsAbsentBrokers === true || (!hasQuorum && restart?.needsQuorum(this.settingsOf(row)) === true);
    return assigned.replicas.every((id) => empty.includes(id) || !(awaitsAbsent || brokers.isAlive(id)));
  }

  private mayHaveLostLog(row: PartitionRow): boolean {
    return this.host.uncleanRecovery?.restart.mayHaveLostLog(this.settingsOf(row)) === true;
  }

  private settingsOf(row: PartitionRow) {
    return this.host.settingsOf(this.metadata.partitions.topicRow(row));
  }

  /** The partition's leader or ISR has changed. */
  imageChanged(row: PartitionRow): void {
    this.knownEmpty.delete(row);
    this.check(row);
  }

  /** Forgets a change once the metadata image shows its outcome, or the controller has rejected it. */
  private check(row: PartitionRow): void {
    const known = this.joining.get(row);
    if (known === undefined) return;
    const { leadership, partitionEpoch } = known;
    const isRefused = leadership?.isChanging === false && leadership.partitionEpoch === partitionEpoch;
    if (isRefused || this.metadata.partitions.partitionEpoch(row) > partitionEpoch) this.forget(row);
  }

  forget(row: PartitionRow): void {
    this.knownEmpty.delete(row);
    const known = this.joining.get(row);
    if (known === undefined) return;
    known.leadership = null;
    this.joining.delete(row);
  }

  /** Runs in `Slices`. */
  *checkAll(): Generator<void> {
    for (const row of this.joining.keys()) {
      this.check(row);
      yield;
    }
  }
}
