import type { TopicId } from './brands.ts';

/** A map by topic id and partition. Unlike a map by `partitionKey`, it builds no string for a lookup. */
export class TopicPartitionMap<T> {
  private readonly topics = new Map<TopicId, Map<number, T>>();

  get isEmpty(): boolean {
    return this.topics.size === 0;
  }

  get(topicId: TopicId, partition: number): T | undefined {
    return this.topics.get(topicId)?.get(partition);
  }

  set(topicId: TopicId, partition: number, value: T): void {
    const partitions = this.topics.get(topicId);
    if (partitions === undefined) this.topics.set(topicId, new Map([[partition, value]]));
    else partitions.set(partition, value);
  }

  delete(topicId: TopicId, partition: number): void {
    const partitions = this.topics.get(topicId);
    if (partitions?.delete(partition) === true && partitions.size === 0) this.topics.delete(topicId);
  }

  /** Deletes the entries that have this value. */
  deleteValue(value: T): void {
    for (const [topicId, partitions] of this.topics) {
      for (const [partition, known] of partitions) if (known === value) this.delete(topicId, partition);
    }
  }

  *values(): Generator<T> {
    for (const partitions of this.topics.values()) yield* partitions.values();
  }

  clear(): void {
    this.topics.clear();
  }
}
