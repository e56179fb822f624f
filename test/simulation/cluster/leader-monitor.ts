import type { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import { topicOf } from '../workload/records.ts';

/** A partition's leader, and the epoch in which it took over. */
interface Leader {
  readonly leader: number;
  readonly leaderEpoch: number;
}

const nobody: Leader = { leader: -1, leaderEpoch: -1 };

/**
 * Tracks a topic's partition leaders in the latest committed metadata. Brokers learn of changes later, so as in Apache
 * Kafka, a former leader may still respond with stale in-memory state.
 */
export class LeaderMonitor {
  readonly #topic: string;
  readonly #newest: Leader[] = [];

  constructor(topic: string) {
    this.#topic = topic;
  }

  /** @param image the quorum leader's image, which may lag behind what the previous leader committed. */
  look(image: MetadataImage): void {
    const topic = topicOf(image, this.#topic);
    const block = topic === undefined ? undefined : image.committed.partitions(topic);
    for (let index = 0; index < (block?.count ?? 0); index++) {
      const { leader, leaderEpoch } = block!.get(index)!;
      if (leaderEpoch > this.of(index).leaderEpoch) this.#newest[index] = { leader, leaderEpoch };
    }
  }

  /** The topic's partition count, or 0 until it exists. */
  get count(): number {
    return this.#newest.length;
  }

  of(partition: number): Leader {
    return this.#newest[partition] ?? nobody;
  }
}
