import type { MetadataImage } from '../../../engine/metadata/image/metadata-image.ts';
import { topicOf } from '../workload/records.ts';

/** Who leads a partition, from which epoch on. */
interface Leader {
  readonly leader: number;
  readonly leaderEpoch: number;
}

const nobody: Leader = { leader: -1, leaderEpoch: -1 };

/**
 * The leaders of a topic's partitions as the newest committed metadata has them. Brokers know of it later: one that
 * does not know yet that it is none any more responds from its memory what may be old, as Apache Kafka's do.
 */
export class LeaderMonitor {
  readonly #topic: string;
  readonly #newest: Leader[] = [];

  constructor(topic: string) {
    this.#topic = topic;
  }

  /** @param image of whoever leads the quorum, which may be behind what the leader before had committed. */
  look(image: MetadataImage): void {
    const topic = topicOf(image, this.#topic);
    const block = topic === undefined ? undefined : image.committed.partitions(topic);
    for (let index = 0; index < (block?.count ?? 0); index++) {
      const { leader, leaderEpoch } = block!.get(index)!;
      if (leaderEpoch > this.of(index).leaderEpoch) this.#newest[index] = { leader, leaderEpoch };
    }
  }

  /** Partitions of the topic; 0 while there is none. */
  get count(): number {
    return this.#newest.length;
  }

  of(partition: number): Leader {
    return this.#newest[partition] ?? nobody;
  }
}
