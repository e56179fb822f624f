import type { NodeId, Offset, PartitionRow, TopicId, TopicRow } from '../base/brands.ts';
import { forEachRow } from '../metadata/columns/partition-rows.ts';
import { topicNameHashOfString } from '../metadata/columns/placement.ts';
import { RequiredCapacity } from '../metadata/columns/required-capacity.ts';
import type { SharedMetadataWriter } from '../metadata/columns/shared-metadata.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import type { RemovedPartition } from '../metadata/delta.ts';
import type { MetadataImage } from '../metadata/image/metadata-image.ts';
import type { PartitionBlock } from '../metadata/image/partition-block.ts';
import { noLeader, type PartitionState } from '../metadata/image/partition-state.ts';
import { type ImageChanges, internalTopics, type TopicState } from '../metadata/image/states.ts';
import { encodeTopicConfig } from '../metadata/topic-config-bytes.ts';

/** One shard's changed partitions in a publishing step. */
export interface ShardRows {
  readonly lead: PartitionRow[];
  readonly altered: PartitionRow[];
  readonly follow: PartitionRow[];
  readonly remove: RemovedPartition[];
}

export interface WrittenRows {
  readonly shards: readonly ShardRows[];
  readonly topicConfigs: TopicRow[];
}

/** A snapshot can lack the last partitions of a topic. Their rows stay, because readers rely on counts that only grow. */
const absentPartition: PartitionState = {
  leader: noLeader,
  leaderEpoch: 0,
  partitionEpoch: 0,
  leaderRecoveryState: 0,
  replicas: [],
  isr: [],
  removingReplicas: [],
  addingReplicas: [],
  elr: [],
  lastKnownElr: [],
  directories: [],
};

/** One call of `write`. */
interface Step {
  readonly offset: Offset;
  readonly shards: readonly ShardRows[];
  /** See `RemovedPartition`. */
  readonly isSeen: boolean;
}

/**
 * Writes the committed image into the shared columns. Partition rows are written before the topic row that counts them.
 */
export class ColumnPublisher {
  readonly #image: MetadataImage;
  readonly #shared: SharedMetadataWriter;
  readonly #nodeId: NodeId;
  /** The shards that are published to. */
  readonly #shardCount: () => number;
  /** Rows of the topics that are in the columns. */
  readonly #rows = new Map<TopicId, TopicRow>();

  constructor(image: MetadataImage, shared: SharedMetadataWriter, nodeId: NodeId, shardCount: () => number) {
    this.#image = image;
    this.#shared = shared;
    this.#nodeId = nodeId;
    this.#shardCount = shardCount;
  }

  /** The row of a published topic, -1 for none. */
  rowOf(id: TopicId): TopicRow {
    return this.#rows.get(id) ?? -1;
  }

  /** The memory that `create` will need. */
  capacityForTopics(topics: readonly TopicState[]): RequiredCapacity {
    const needs = new RequiredCapacity();
    for (const topic of topics) this.#addTopic(needs, topic);
    return needs;
  }

  /** The memory that `write` will need. */
  capacityFor(changes: ImageChanges): RequiredCapacity {
    const needs = this.capacityForTopics([...changes.createdTopics.values()]);
    for (const [id, indexes] of changes.changedPartitions) {
      const topic = this.#image.committed.topics.get(id);
      const block = this.#image.committed.partitions(id);
      if (topic === undefined) continue;
      const row = this.rowOf(id);
      if (row === -1) {
        this.#addTopic(needs, topic);
        continue;
      }
      const known = this.#shared.topics.partitionCountOf(row);
      const added = block?.states(known) ?? [];
      if (added.length > 0) needs.addPartitions(known + added.length, added);
      if (block === undefined) continue;
      for (const index of indexes) {
        if (index < known) needs.addUpdate(index < block.count ? block.shape(index) : absentPartition);
      }
    }
    for (const { type, name } of changes.changedConfigs.values()) {
      if (type === configResourceType.topic) needs.addConfig(this.#configOf(name));
    }
    return needs;
  }

  /** Writes topics with their current state. Returns, by shard, the rows of partitions with a replica on this node. */
  create(topics: Iterable<TopicState>, shards: readonly ShardRows[] = this.#emptyRows()): readonly ShardRows[] {
    // A topic may have been deleted since. When its deletion is published, there is nothing left to remove.
    for (const topic of topics) if (this.#image.committed.topics.has(topic.id)) this.#create(topic, shards);
    return shards;
  }

  /** The rows of all partitions with a replica on this node, by shard. */
  allRows(): readonly ShardRows[] {
    const shards = this.#emptyRows();
    for (const [id, row] of this.#rows) {
      const topic = this.#image.committed.topics.get(id);
      const block = this.#image.committed.partitions(id);
      if (topic !== undefined && block !== undefined) this.#addToShardRows(topic, row, 0, block, shards);
    }
    return shards;
  }

  /**
   * Partitions are written with their current state, and not with the one that `changes` gave them. So while the changes
   * of a snapshot are unpublished (`hasSnapshot`), any replica that has left may have left with that snapshot.
   */
  write(changes: ImageChanges, hasSnapshot: boolean): WrittenRows {
    const shards = this.#emptyRows();
    const removal = { offset: changes.imageOffset, shards, isSeen: !changes.isFromSnapshot };
    const change = { ...removal, isSeen: !hasSnapshot };
    const topicConfigs: TopicRow[] = [];
    for (const { topic } of changes.removedTopics.values()) this.#remove(topic, removal);
    this.create(changes.createdTopics.values(), shards);
    for (const [id, indexes] of changes.changedPartitions) this.#change(id, indexes, change);
    for (const { type, name } of changes.changedConfigs.values()) {
      const topic = type === configResourceType.topic ? this.#image.committed.topicByName(name) : undefined;
      const row = topic === undefined ? -1 : this.rowOf(topic.id);
      if (row === -1) continue;
      this.#shared.setConfig(row, this.#configOf(name), changes.imageOffset);
      topicConfigs.push(row);
    }
    return { shards, topicConfigs };
  }

  #addTopic(needs: RequiredCapacity, topic: TopicState): void {
    needs.addTopic(this.#rowState(topic), this.#image.committed.partitions(topic.id)?.states() ?? []);
  }

  #rowState({ id, name }: TopicState): { id: TopicId; name: string; isInternal: boolean; config: Uint8Array } {
    return { id, name, isInternal: internalTopics.has(name), config: this.#configOf(name) };
  }

  #create(topic: TopicState, shards: readonly ShardRows[]): void {
    const block = this.#image.committed.partitions(topic.id);
    if (this.#rows.has(topic.id)) return;
    const row = this.#shared.createTopic(this.#rowState(topic), block?.states() ?? []);
    this.#rows.set(topic.id, row);
    if (block !== undefined) this.#addToShardRows(topic, row, 0, block, shards);
  }

  #remove(topic: TopicState, { offset, shards, isSeen }: Step): void {
    const row = this.rowOf(topic.id);
    if (row === -1) return;
    const { topics, partitions } = this.#shared;
    const count = topics.partitionCountOf(row);
    for (let i = 0; i < count; i++) {
      const partitionRow = topics.partitionRow(row, i);
      if (!partitions.hasReplica(partitionRow, this.#nodeId)) continue;
      const gone = { topic: topic.name, topicId: topic.id, partition: i, row: partitionRow, topicDeleted: true };
      shards[this.#shardOf(topic.name, i)].remove.push({ ...gone, isSeen });
    }
    this.#shared.removeTopic(row, offset);
    this.#rows.delete(topic.id);
  }

  #change(id: TopicId, indexes: ReadonlySet<number>, step: Step): void {
    const row = this.rowOf(id);
    const topic = this.#image.committed.topics.get(id);
    const block = this.#image.committed.partitions(id);
    if (row === -1 || topic === undefined || block === undefined) return;
    const known = this.#shared.topics.partitionCountOf(row);
    for (const index of indexes) {
      if (index < known) this.#update(topic, row, index, block.get(index) ?? absentPartition, step);
    }
    if (block.count <= known) return;
    this.#shared.addPartitions(row, block.states(known), step.offset);
    this.#addToShardRows(topic, row, known, block, step.shards);
  }

  #update(
    topic: TopicState,
    topicRow: TopicRow,
    index: number,
    state: PartitionState,
    { offset, shards, isSeen }: Step,
  ): void {
    const { partitions, topics } = this.#shared;
    const row = topics.partitionRow(topicRow, index);
    const led = partitions.leader(row) === this.#nodeId;
    const sameEpoch = partitions.leaderEpoch(row) === state.leaderEpoch;
    const hadReplica = partitions.hasReplica(row, this.#nodeId);
    this.#shared.updatePartition(row, state, offset);
    const shard = shards[this.#shared.placement.shardOf(topics.nameHashOf(topicRow), index)];
    const leads = state.leader === this.#nodeId;
    if (state.replicas.includes(this.#nodeId)) {
      if (!leads) shard.follow.push(row);
      else (led && sameEpoch ? shard.altered : shard.lead).push(row);
    } else if (hadReplica) {
      shard.remove.push({ topic: topic.name, topicId: topic.id, partition: index, row, topicDeleted: false, isSeen });
    }
  }

  /** Notes the rows of the topic's partitions from `first` on. */
  #addToShardRows(
    topic: TopicState,
    topicRow: TopicRow,
    first: number,
    block: PartitionBlock,
    shards: readonly ShardRows[],
  ): void {
    const { topics } = this.#shared;
    const hash = topicNameHashOfString(topic.name);
    const count = Math.min(topics.partitionCountOf(topicRow), block.count);
    forEachRow(topics.runsOf(topicRow), count, (index, row) => {
      if (index < first || !block.shape(index).replicas.includes(this.#nodeId)) return;
      const shard = shards[this.#shared.placement.shardOf(hash, index)];
      (block.leader(index) === this.#nodeId ? shard.lead : shard.follow).push(row);
    });
  }

  #configOf(topicName: string): Uint8Array {
    return encodeTopicConfig(this.#image.committed.configs(configResourceType.topic, topicName));
  }

  #shardOf(topicName: string, partition: number): number {
    return this.#shared.placement.shardOf(topicNameHashOfString(topicName), partition);
  }

  #emptyRows(): ShardRows[] {
    return Array.from({ length: this.#shardCount() }, () => ({ lead: [], altered: [], follow: [], remove: [] }));
  }
}
