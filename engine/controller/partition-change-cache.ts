import type { NodeId, TopicId } from '../base/brands.ts';
import { type PartitionState, sameList, sameShape } from '../metadata/image/partition-state.ts';
import type { BrokerOverrides, PartitionTarget } from './partition-change.ts';
import type { PartitionChange } from './records.ts';

interface Entry {
  readonly partition: PartitionState;
  readonly target: PartitionTarget;
  readonly exceptions: BrokerOverrides;
  readonly change: PartitionChange | null;
}

/**
 * The results of `changePartition` for one topic within one decision. They do not depend on a partition's index or
 * epochs, so the loss of a broker needs only a few different ones, however many partitions it changes.
 */
export class PartitionChangeCache {
  private topicId: TopicId | undefined;
  /** By the identity of the ISR, which partitions of the same shape share. */
  private readonly entries = new Map<readonly NodeId[], Entry>();

  /** Returns undefined on a cache miss. */
  find(
    topicId: TopicId,
    partition: PartitionState,
    target: PartitionTarget,
    exceptions: BrokerOverrides,
  ): PartitionChange | null | undefined {
    if (topicId !== this.topicId) {
      this.topicId = topicId;
      this.entries.clear();
    }
    const known = this.entries.get(partition.isr);
    const isSame =
      known?.partition.leader === partition.leader &&
      known.exceptions.leaving === exceptions.leaving &&
      known.exceptions.excluded === exceptions.excluded &&
      known.exceptions.returning === exceptions.returning &&
      sameShape(known.partition, partition) &&
      sameTarget(known.target, target);
    return isSame ? known.change : undefined;
  }

  add(entry: Entry): void {
    this.entries.set(entry.partition.isr, entry);
  }
}

function sameTarget(a: PartitionTarget, b: PartitionTarget): boolean {
  return (
    a.election === b.election &&
    a.isFromLeader === b.isFromLeader &&
    a.leaderRecoveryState === b.leaderRecoveryState &&
    a.uncleanBroker === b.uncleanBroker &&
    a.directory?.broker === b.directory?.broker &&
    a.directory?.id === b.directory?.id &&
    sameNodes(a.isr, b.isr) &&
    sameNodes(a.crashedIsr, b.crashedIsr) &&
    sameNodes(a.replicas, b.replicas) &&
    sameNodes(a.removingReplicas, b.removingReplicas) &&
    sameNodes(a.addingReplicas, b.addingReplicas)
  );
}

function sameNodes(a: readonly NodeId[] | undefined, b: readonly NodeId[] | undefined): boolean {
  return a === undefined || b === undefined ? a === b : sameList(a, b);
}
