import type { TopicRow } from '../base/brands.ts';
import { limits } from '../base/limits.ts';
import type { ClusterView } from '../metadata/delta.ts';
import { CachedList } from '../protocol/cached-list.ts';
import type { BrokerServices } from './services.ts';
import { describePartitions, type PartitionDescription, type Reachability } from './topic-descriptions.ts';

interface CachedTopic {
  readonly generation: number;
  /** The sum of the partition rows' sequence numbers, which changes whenever one of the rows is written. */
  readonly sequenceSum: number;
  readonly partitions: CachedList<PartitionDescription>;
}

const caches = new WeakMap<BrokerServices, DescriptionCache>();

/** The partition lists of a shard's Metadata responses, which are reused until the topic or a broker changes. */
export class DescriptionCache {
  readonly #services: BrokerServices;
  readonly #cluster: ClusterView;
  readonly #byListener = new Map<string, Map<TopicRow, CachedTopic>>();
  #partitionCount = 0;

  private constructor(services: BrokerServices) {
    this.#services = services;
    this.#cluster = services.cluster();
  }

  /** The cache for the current state of the brokers. */
  static of(services: BrokerServices): DescriptionCache {
    let cache = caches.get(services);
    if (cache === undefined || cache.#cluster !== services.cluster()) {
      cache = new DescriptionCache(services);
      caches.set(services, cache);
    }
    return cache;
  }

  partitions(row: TopicRow, count: number, listener: string, reachability: Reachability): PartitionDescription[] {
    const services = this.#services;
    if (count < limits.cachedDescriptions.minPerTopic) return describePartitions(row, 0, count, reachability, services);
    const topics = this.#byListener.get(listener) ?? new Map<TopicRow, CachedTopic>();
    this.#byListener.set(listener, topics);
    // Both are read before the rows, so a concurrent write invalidates the new entry.
    const generation = services.topics.generationOf(row);
    const sequenceSum = this.#sequenceSum(row, count);
    const cached = topics.get(row);
    if (cached !== undefined) {
      const isUnchanged = cached.generation === generation && cached.sequenceSum === sequenceSum;
      if (isUnchanged && cached.partitions.length === count) return cached.partitions;
      topics.delete(row);
      this.#partitionCount -= cached.partitions.length;
    }
    const described = describePartitions(row, 0, count, reachability, services);
    const isFull = this.#partitionCount + count > limits.cachedDescriptions.max;
    // Error codes depend on the request's version.
    if (isFull || described.some(({ errorCode }) => errorCode !== 0)) return described;
    const partitions = new CachedList<PartitionDescription>();
    partitions.push(...described);
    topics.set(row, { generation, sequenceSum, partitions });
    this.#partitionCount += partitions.length;
    return partitions;
  }

  #sequenceSum(topicRow: TopicRow, count: number): number {
    const { topics, partitions } = this.#services;
    let sum = 0;
    for (let partition = 0; partition < count; partition++) {
      const row = topics.partitionRow(topicRow, partition);
      if (row >= 0) sum += partitions.sequenceOf(row);
    }
    return sum;
  }
}
