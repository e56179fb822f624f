import type { NodeId, PartitionRow } from '../../base/brands.ts';
import type { Partition } from '../partition/partition.ts';

/** Replicates partitions that other nodes lead. */
export interface Followers {
  /** `leader` is -1 if there is none. Called again whenever the leader, its epoch or the ISR changes. */
  follow(partition: Partition, leader: NodeId, isInIsr: boolean): void;
  remove(row: PartitionRow): void;
  /** Whether the replica keeps committed records that its leader lacks. */
  refusesTruncation?(row: PartitionRow): boolean;
}
