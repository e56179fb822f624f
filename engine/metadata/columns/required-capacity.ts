import { entryBytes } from '../../ring/shared-bytes.ts';
import type { PartitionShape, PartitionState } from '../image/partition-state.ts';
import type { TopicRowState } from './topic-writer.ts';

const bytesPerRun = 8;
const bytesPerNode = 4;
const bytesPerDirectory = 16;

/**
 * An upper bound on what an image adds to the shared columns. Row counts are exact, and byte counts assume that no list
 * is shared. It is computed first, because every shard must have the new segments before the image is written.
 */
export class RequiredCapacity {
  topics = 0;
  partitions = 0;
  /** The stored lengths of the entries in shared bytes. */
  readonly entries: number[] = [];
  private readonly counted = new Set<PartitionShape>();

  addTopic(topic: TopicRowState, partitions: readonly PartitionState[]): void {
    this.topics++;
    this.entries.push(entryBytes(topic.name.length));
    this.addConfig(topic.config);
    this.addPartitions(partitions.length, partitions);
  }

  /** For CreatePartitions. `total` is the topic's new partition count. */
  addPartitions(total: number, added: readonly PartitionState[]): void {
    this.partitions += added.length;
    this.entries.push(entryBytes(total * bytesPerRun));
    for (const state of added) this.addUpdate(state);
  }

  /** Partitions that share the object also share the lists in the columns. */
  addUpdate(state: PartitionShape): void {
    if (this.counted.has(state)) return;
    this.counted.add(state);
    this.addList(state.replicas.length * bytesPerNode);
    this.addList(state.isr.length * bytesPerNode);
    this.addList(state.elr.length * bytesPerNode);
    this.addList(state.lastKnownElr.length * bytesPerNode);
    this.addList(state.removingReplicas.length * bytesPerNode);
    this.addList(state.addingReplicas.length * bytesPerNode);
    this.addList(state.directories.length * bytesPerDirectory);
  }

  addConfig(config: Uint8Array): void {
    this.addList(config.length);
  }

  private addList(bytes: number): void {
    if (bytes > 0) this.entries.push(entryBytes(bytes));
  }
}
