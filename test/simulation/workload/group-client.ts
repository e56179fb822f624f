import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ProcessLife } from '../world/process-life.ts';
import { keyTypes, ProcessConnections, responseMs } from './process-connections.ts';
import { dataTopic } from './records.ts';

export interface ClientResponse<Response> {
  /** Null if there was no response, so the outcome is unknown. */
  readonly response: Response | null;
  /**
   * Whether the broker was the group's coordinator for the whole request. As in Apache Kafka, a coordinator that has
   * not learned of its replacement may respond with stale state.
   */
  readonly isFresh: boolean;
}

export const offsetFetchVersion = 9;

export function offsetFetchOf(groupId: string, partitionIndexes: readonly number[]): object {
  const topics = [{ name: dataTopic, partitionIndexes }];
  return { groups: [{ groupId, memberId: null, memberEpoch: -1, topics }], requireStable: true };
}

/**
 * A process's client for its group coordinator. It has its own connections, because a waiting request blocks the ones
 * behind it.
 */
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

  /** Sends a request to the last known coordinator. Never resolves if the process dies. */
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

  /** Fetches stable committed offsets for partitions of the data topic. */
  fetchOffsets(partitionIndexes: readonly number[]): Promise<ClientResponse<OffsetFetchResponse>> {
    const message = offsetFetchOf(this.#groupId, partitionIndexes);
    return this.ask<OffsetFetchResponse>(apiKey.OffsetFetch, offsetFetchVersion, message);
  }

  /** Passes the fetched offsets to the checkers. @returns the error code, or null for no response. */
  async readOffsets(partitionIndexes: readonly number[]): Promise<number | null> {
    const groupId = this.#groupId;
    const { checkers, scheduler } = this.#cluster.world;
    const sentMs = scheduler.nowMs;
    const { response, isFresh } = await this.fetchOffsets(partitionIndexes);
    const group = response?.groups[0];
    if (group === undefined || group.errorCode !== 0) return group?.errorCode ?? null;
    // Retry if the coordinator was stale, as if it had returned NOT_COORDINATOR.
    if (!isFresh) return null;
    const partitions = group.topics[0]?.partitions ?? [];
    const offsets = new Map(partitions.map((each) => [each.partitionIndex, Number(each.committedOffset)]));
    checkers.tell((checker) => checker.offsetsRead?.({ groupId, offsets, sentMs }, scheduler.nowMs));
    return 0;
  }
}
