import { errorCode } from '#engine/protocol/errors.ts';
import type { Attempts } from '../attempts.ts';
import type { KnownCluster } from '../cluster.ts';
import { isRetriable } from '../with-retries.ts';
import type { SharedPartition } from './member.ts';

interface WorkerPartition extends SharedPartition {
  /** Null while it is looked up, and during the backoff after a failure. */
  leader: number | null;
  /** The retry state since the last success. */
  attempts: Attempts | null;
}

export interface PartitionListener {
  /** A leader was found. */
  changed(): void;
  failed(error: unknown): void;
  /** Called when a partition keeps failing, and not again until all partitions have recovered. */
  unavailable(error: unknown): void;
}

/** An election takes less time than this, and is not worth a warning. */
export const outageAfterMs = 3000;

/**
 * The partitions that a worker fetches from, and their leaders. A worker fetches all of the topic's partitions, not
 * only its assignment, so that it can take jobs queued behind a slow worker. Brokers allow this, because share groups
 * rely on record locks instead of assignments for exclusivity.
 */
export class WorkerPartitions {
  private readonly cluster: KnownCluster;
  private readonly topic: string;
  private readonly listener: PartitionListener;
  private partitions: WorkerPartition[] = [];
  private assigned: ReadonlySet<number> = new Set();
  private grouped: Map<number, WorkerPartition[]> | undefined;
  private isInOutage = false;
  private isClosed = false;

  constructor(cluster: KnownCluster, topic: string, listener: PartitionListener) {
    this.cluster = cluster;
    this.topic = topic;
    this.listener = listener;
  }

  get byLeader(): ReadonlyMap<number, readonly SharedPartition[]> {
    this.grouped ??= Map.groupBy(
      this.partitions.filter(({ leader }) => leader !== null),
      ({ leader }) => leader!,
    );
    return this.grouped;
  }

  /** The first assignment shows that the group has state for the topic. Later ones may indicate added partitions. */
  assign(assigned: readonly SharedPartition[]): void {
    this.assigned = new Set(assigned.map(({ partition }) => partition));
    const [first] = assigned;
    if (first === undefined) return;
    const { topic } = this;
    const { topicId } = first;
    if (this.partitions[0]?.topicId !== topicId) this.partitions = [];
    const highest = assigned.reduce((max, { partition }) => Math.max(max, partition), 0);
    const count = Math.max(highest + 1, this.cluster.lastKnown(topic)?.partitions.length ?? 0);
    for (let partition = this.partitions.length; partition < count; partition++) {
      const added = { topic, topicId, partition, leader: null, attempts: null };
      this.partitions.push(added);
      void this.findLeader(added);
    }
    this.grouped = undefined;
  }

  fetched(partitions: readonly SharedPartition[]): void {
    for (const each of partitions as readonly WorkerPartition[]) if (each.leader !== null) each.attempts = null;
    this.isInOutage &&= this.partitions.some(({ attempts }) => attempts !== null);
  }

  /** Looks the leader up again after a backoff. */
  refused(partition: SharedPartition, error: unknown): void {
    const own = partition as WorkerPartition;
    if (own.leader === null) return;
    own.leader = null;
    this.grouped = undefined;
    void this.recover(own, error);
  }

  close(): void {
    this.isClosed = true;
  }

  private async findLeader(partition: WorkerPartition): Promise<void> {
    try {
      partition.leader = await this.cluster.leaderOf(partition);
    } catch (error) {
      void this.recover(partition, error);
      return;
    }
    this.grouped = undefined;
    this.listener.changed();
  }

  private async recover(partition: WorkerPartition, error: unknown): Promise<void> {
    if (this.isClosed || this.partitions[partition.partition] !== partition) return;
    this.cluster.forgetTopic(this.topic);
    // The group may have no state yet for a partition that it has not assigned.
    if (!isRetriable(error, [errorCode.CORRUPT_MESSAGE]) && this.assigned.has(partition.partition)) {
      this.listener.failed(error);
      return;
    }
    partition.attempts ??= this.cluster.attempts(Number.POSITIVE_INFINITY);
    if (!this.isInOutage && partition.attempts.elapsedMs > outageAfterMs) {
      this.isInOutage = true;
      this.listener.unavailable(error);
    }
    try {
      await partition.attempts.another();
    } catch (closed) {
      this.listener.failed(closed);
      return;
    }
    if (!this.isClosed) await this.findLeader(partition);
  }
}
