import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { AdminClient } from './admin-client.ts';
import { topicOf } from './records.ts';

const timeoutMs = 2_000;
const preferred = 0;

/** Moves partitions to another leader or to other brokers, like an administrator balancing the cluster. */
export class PartitionMoves {
  readonly #cluster: Cluster;
  readonly #client: AdminClient;
  readonly #random: SeededRandom;

  constructor(cluster: Cluster, client: AdminClient, random: SeededRandom) {
    this.#cluster = cluster;
    this.#client = client;
    this.#random = random;
  }

  act(name: string, partitionIndex: number): void {
    if (this.#cluster.setup.handoffs?.isFaultless === true) return;
    const { leader, leadersImage: image } = this.#cluster;
    const topic = image === undefined ? undefined : topicOf(image, name);
    const state = topic === undefined ? undefined : image?.committed.partitions(topic)?.get(partitionIndex);
    if (leader === undefined || state === undefined) return;
    const replicas = this.#random.oneIn(4) ? this.#others(state.replicas) : this.#rotated(state.replicas);
    this.assign(leader.id, name, partitionIndex, replicas);
  }

  /** Asks the controller to reassign the partition, and then to elect its first replica. */
  assign(controller: number, name: string, partitionIndex: number, replicas: readonly number[]): void {
    const topics = [{ name, partitions: [{ partitionIndex, replicas }] }];
    this.#cluster.world.trace.note(`${name}-${partitionIndex} is to lie on ${replicas}`);
    this.#client.ask(controller, apiKey.AlterPartitionReassignments, 1, { timeoutMs, topics }, () => {
      const topicPartitions = [{ topic: name, partitions: [partitionIndex] }];
      const request = { electionType: preferred, topicPartitions, timeoutMs };
      this.#client.ask(controller, apiKey.ElectLeaders, 2, request, () => {});
    });
  }

  /** Rotates the replicas, so that a different one is the preferred leader. */
  #rotated(replicas: readonly number[]): number[] {
    const by = 1 + this.#random.below(Math.max(1, replicas.length - 1));
    return replicas.map((_, index) => replicas[(index + by) % replicas.length]!);
  }

  #others(replicas: readonly number[]): number[] {
    const ids = this.#cluster.brokers.map(({ id }) => id);
    const from = this.#random.below(ids.length);
    // The way back from four replicas only removes one, which may be among the few that have flushed.
    const isResized = this.#cluster.setup.isDurable === true && ids.length > 3 && this.#random.oneIn(2);
    if (isResized && replicas.length > 3) return replicas.toSpliced(from % replicas.length, 1);
    return Array.from({ length: isResized ? 4 : replicas.length }, (_, index) => ids[(from + index) % ids.length]!);
  }
}
