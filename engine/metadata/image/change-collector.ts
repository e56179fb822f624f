import type { TopicId } from '../../base/brands.ts';
import type { PartitionBlock } from './partition-block.ts';
import type { PartitionChanges } from './partition-store.ts';
import type { ImageChanges, RemovedTopic, ResourceConfigs, TopicState } from './states.ts';

/** Collects the changes to the committed image between calls of `take`. */
export class ChangeCollector implements PartitionChanges {
  #created = new Map<TopicId, TopicState>();
  #removed = new Map<TopicId, RemovedTopic>();
  #removedBlocks = new Map<TopicId, PartitionBlock | undefined>();
  #partitions = new Map<TopicId, Set<number>>();
  #configs = new Map<string, { readonly type: number; readonly name: string }>();
  #uncleanElections = 0;
  #brokers = false;
  #controllers = false;
  #features = false;
  #retained = new Set<string>();
  /** The topics that were removed since the last `take`, including those that were also created since then. */
  removedTopicIds: TopicId[] = [];

  topicChanged(id: TopicId, before: TopicState | undefined, after: TopicState | undefined): void {
    if (after !== undefined) {
      this.#created.set(id, after);
      return;
    }
    if (before === undefined) return;
    this.removedTopicIds.push(id);
    this.#partitions.delete(id);
    if (!this.#created.delete(id)) this.#removed.set(id, { topic: before, partitions: this.#removedBlocks.get(id) });
  }

  partitionChanged(topicId: TopicId, index: number): void {
    // All partitions of a new topic are new.
    if (this.#created.has(topicId)) return;
    const changed = this.#partitions.get(topicId);
    if (changed === undefined) this.#partitions.set(topicId, new Set([index]));
    else changed.add(index);
  }

  uncleanlyElected(): void {
    this.#uncleanElections += 1;
  }

  partitionsRemoved(topicId: TopicId, block: PartitionBlock | undefined): void {
    this.#removedBlocks.set(topicId, block);
  }

  configChanged(key: string, { type, name }: ResourceConfigs): void {
    this.#configs.set(key, { type, name });
  }

  brokersChanged(): void {
    this.#brokers = true;
  }

  controllersChanged(): void {
    this.#controllers = true;
  }

  featuresChanged(): void {
    this.#features = true;
  }

  retainedChanged(key: string): void {
    this.#retained.add(key);
  }

  take(imageOffset: number, imageEpoch: number): ImageChanges {
    const changes: ImageChanges = {
      imageOffset,
      imageEpoch,
      isFromSnapshot: false,
      createdTopics: this.#created,
      removedTopics: this.#removed,
      changedPartitions: this.#partitions,
      uncleanElections: this.#uncleanElections,
      changedConfigs: this.#configs,
      brokersChanged: this.#brokers,
      controllersChanged: this.#controllers,
      featuresChanged: this.#features,
      changedRetained: this.#retained,
    };
    this.#created = new Map();
    this.#removed = new Map();
    this.removedTopicIds = [];
    this.#removedBlocks = new Map();
    this.#uncleanElections = 0;
    this.#partitions = new Map();
    this.#configs = new Map();
    this.#retained = new Set();
    this.#brokers = this.#controllers = this.#features = false;
    return changes;
  }
}
