import { apiKey } from '../../../engine/protocol/generated/api-rows.js';
import type { OffsetFetchResponse } from '../../../engine/protocol/generated/offset-fetch-response.js';
import { partitionOfGroup } from '../../../engine/protocol/group-partition.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ProcessLife } from '../world/process-life.ts';
import { keyTypes, ProcessConnections, responseMs } from './process-connections.ts';
import { dataTopic } from './records.ts';

export interface ClientResponse<Response> {
  /** Null: no response, so the outcome is unknown. */
  readonly response: Response | null;
  /**
   * The coordinator that responded had the group from before the request until now. One that does not know yet that it
   * is deposed responds from its memory what may be old, as Apache Kafka's coordinators do.
   */
  readonly isFresh: boolean;
}

export const offsetFetchVersion = 9;

export function offsetFetchOf(groupId: string, partitionIndexes: readonly number[]): object {
  const topics = [{ name: dataTopic, partitionIndexes }];
  return { groups: [{ groupId, memberId: null, memberEpoch: -1, topics }], requireStable: true };
}

/** One process's way to its group's coordinator, by connections of its own: who waits for others holds up what comes behind. */
export class GroupClient {
  coordinator = -1;
  readonly #cluster: Cluster;
  readonly #groupId: string;
  readonly #connections: ProcessConnections;

  constructor(cluster: Cluster, life: ProcessLife, random: SeededRandom, groupId: string, clientId: string) {
    this.#cluster = cluster;
    this.#groupId = groupId;
    this.#connections = new ProcessConnections(cluster, life, random, clientId);
  }

  sleep(delayMs: number): Promise<void> {
    return this.#connections.sleep(delayMs);
  }

  async find(): Promise<void> {
    this.coordinator = await this.#connections.findCoordinator(keyTypes.group, this.#groupId);
  }

  /** Asks the coordinator that it knows. A process that is gone never hears of it. */
  async ask<Response>(
    key: number,
    version: number,
    message: object,
    timeoutMs = responseMs,
  ): Promise<ClientResponse<Response>> {
    const { coordinators } = this.#cluster.world;
    const partition = coordinators.count === 0 ? 0 : partitionOfGroup(this.#groupId, coordinators.count);
    const { leader, leaderEpoch } = coordinators.of(partition);
    const known = this.#cluster.node(this.coordinator).data?.coordinatorEpochOf(partition);
    const response = await this.#connections.send<Response>(this.coordinator, key, version, message, timeoutMs);
    const isSame = coordinators.of(partition).leaderEpoch === leaderEpoch;
    return { response, isFresh: isSame && leader === this.coordinator && known === leaderEpoch };
  }

  /** The committed offsets of partitions of the data topic, when no open transaction can change them. */
  fetchOffsets(partitionIndexes: readonly number[]): Promise<ClientResponse<OffsetFetchResponse>> {
    const message = offsetFetchOf(this.#groupId, partitionIndexes);
    return this.ask<OffsetFetchResponse>(apiKey.OffsetFetch, offsetFetchVersion, message);
  }

  /** @returns the error code of the response, null for none. What was read is looked at by the checkers. */
  async readOffsets(partitionIndexes: readonly number[]): Promise<number | null> {
    const groupId = this.#groupId;
    const { checkers, scheduler } = this.#cluster.world;
    const sentMs = scheduler.nowMs;
    const { response, isFresh } = await this.fetchOffsets(partitionIndexes);
    const group = response?.groups[0];
    if (group === undefined || group.errorCode !== 0) return group?.errorCode ?? null;
    // From a coordinator that was none any more: asked again, as if it had said so.
    if (!isFresh) return null;
    const partitions = group.topics[0]?.partitions ?? [];
    const offsets = new Map(partitions.map((each) => [each.partitionIndex, Number(each.committedOffset)]));
    checkers.tell((checker) => checker.offsetsRead?.({ groupId, offsets, sentMs }, scheduler.nowMs));
    return 0;
  }
}
