import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { topicOf } from './records.ts';

/** The leaders of the data topic, as a client knows them. */
export class PartitionLeaders {
  readonly #cluster: Cluster;
  readonly #random: SeededRandom;
  readonly #known = new Map<number, number>();

  constructor(cluster: Cluster, random: SeededRandom) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** Asks some node for metadata, as clients do. The node may be out of date. */
  of(partition: number): number {
    const known = this.#known.get(partition);
    if (known !== undefined) return known;
    const { brokers } = this.#cluster;
    const image = brokers[this.#random.below(brokers.length)]!.quorum?.image;
    const topic = image === undefined ? undefined : topicOf(image);
    const state = topic === undefined ? undefined : image?.committed.partitions(topic)?.get(partition);
    if (state === undefined || state.leader < 0) return brokers[this.#random.below(brokers.length)]!.id;
    this.#known.set(partition, state.leader);
    return state.leader;
  }

  /**
   * Returns the node's leader epoch in the latest metadata, or -1 if it is not the leader. A stale leader may lack
   * later records.
   */
  termOf(partition: number, nodeId: number): number {
    const { leader, leaderEpoch } = this.#cluster.world.leaders.of(partition);
    return leader === nodeId ? leaderEpoch : -1;
  }

  forget(partition: number): void {
    this.#known.delete(partition);
  }
}
