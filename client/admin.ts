import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { DescribedGroup } from '#engine/protocol/generated/describe-groups-response.js';
import type { ListedGroup } from '#engine/protocol/generated/list-groups-response.js';
import { allOrError, type Outcome } from './call-leaders.ts';
import type { Client } from './client.ts';
import type { KnownCluster, KnownTopic, TopicPartition } from './cluster.ts';
import { type DeletedRecords, deleteRecords, type PartitionOffset } from './delete-records.ts';
import { type DescribedProducers, describeProducers, describeProducersOn } from './describe-producers.ts';
import { KafkaError, throwIfError } from './errors.ts';
import { type FoundOffset, type IsolationLevel, listOffsets, type OffsetRequest } from './list-offsets.ts';
import { type Listing, listingOf } from './listing.ts';

export interface NewTopic {
  readonly name: string;
  /** Omitted fields use the broker defaults. */
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly configs?: Readonly<Record<string, string>>;
}

const requestWaitMs = 30_000;

/** Admin operations that need several requests or much boilerplate. Use `Client.call` for everything else. */
export class Admin {
  private readonly client: Client;
  private readonly cluster: KnownCluster;

  constructor(client: Client, cluster: KnownCluster) {
    this.client = client;
    this.cluster = cluster;
  }

  /** Throws KafkaError. */
  async createTopic({ name, partitions = -1, replicationFactor = -1, configs = {} }: NewTopic): Promise<void> {
    const settings = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
    const topics = [{ name, numPartitions: partitions, replicationFactor, configs: settings }];
    const request = { topics, timeoutMs: requestWaitMs };
    const response = await this.client.call(apiKey.CreateTopics, request, { controller: true });
    for (const each of response.topics) throwIfError(each.errorCode, `topic ${name}`, each.errorMessage);
  }

  /** As `createTopic`, but with fewer replicas if the cluster has too few brokers, including those that are down. */
  async createTopicToFit(topic: NewTopic & { readonly replicationFactor: number }): Promise<void> {
    try {
      await this.createTopic(topic);
    } catch (error) {
      const isTooMany = error instanceof KafkaError && error.code === errorCode.INVALID_REPLICATION_FACTOR;
      if (!isTooMany || topic.replicationFactor <= 1) throw error;
      await this.createTopicToFit({ ...topic, replicationFactor: topic.replicationFactor - 1 });
    }
  }

  /** Throws KafkaError. */
  async deleteTopic(name: string): Promise<void> {
    const request = { topics: [{ name }], timeoutMs: requestWaitMs };
    const { responses } = await this.client.call(apiKey.DeleteTopics, request, { controller: true });
    for (const each of responses) throwIfError(each.errorCode, `topic ${name}`, each.errorMessage);
    this.cluster.onTopicDeleted(name);
  }

  /** The IDs of the live brokers, or of the controllers if the client bootstraps from controllers. */
  async nodes(): Promise<number[]> {
    return [...(await this.cluster.readNodes())];
  }

  /** All topics with their partitions, including internal topics, sorted by name. */
  async listTopics(): Promise<Listing<KnownTopic>> {
    return listingOf(this.client, 'Topic', await this.allTopics());
  }

  async listGroups(): Promise<Listing<ListedGroup>> {
    return listingOf(this.client, 'Group', await this.groups());
  }

  /** The topic names from `listTopics`, without checking for hidden topics. */
  async topics(): Promise<string[]> {
    const { topics } = await this.cluster.readMetadata(null);
    return topics.flatMap(({ name }) => name ?? []).sort();
  }

  /** Like `listTopics`, without checking for hidden topics. */
  async allTopics(): Promise<KnownTopic[]> {
    const names = await this.topics();
    return names.flatMap((name) => this.cluster.lastKnown(name) ?? []);
  }

  /** Fetches fresh metadata for a topic. Throws KafkaError. */
  async topic(name: string): Promise<KnownTopic> {
    this.cluster.forgetTopic(name);
    return this.cluster.topic(name);
  }

  /** Like `topic`, but returns null if the topic does not exist. */
  async findTopic(name: string): Promise<KnownTopic | null> {
    try {
      return await this.topic(name);
    } catch (error) {
      if (error instanceof KafkaError && error.code === errorCode.UNKNOWN_TOPIC_OR_PARTITION) return null;
      throw error;
    }
  }

  /** Looks up offsets, and returns them in request order. Throws KafkaError. */
  offsets(requests: readonly OffsetRequest[], isolation: IsolationLevel = 'read_uncommitted'): Promise<FoundOffset[]> {
    return allOrError(listOffsets(this.cluster, requests, isolation, true));
  }

  /** Like `offsets`, but returns per-partition errors instead of throwing. */
  tryOffsets(
    requests: readonly OffsetRequest[],
    isolation: IsolationLevel = 'read_uncommitted',
  ): Promise<Outcome<FoundOffset>[]> {
    return listOffsets(this.cluster, requests, isolation, false);
  }

  /** Deletes records before the offsets that are given. Throws KafkaError. */
  deleteRecords(before: readonly PartitionOffset[]): Promise<DeletedRecords[]> {
    return allOrError(deleteRecords(this.cluster, before, true));
  }

  /** Like `deleteRecords`, but returns per-partition errors instead of throwing. */
  tryDeleteRecords(before: readonly PartitionOffset[]): Promise<Outcome<DeletedRecords>[]> {
    return deleteRecords(this.cluster, before, false);
  }

  /** Describes the active producers on the partition leaders, or on the replicas of `node`. Throws KafkaError. */
  producers(partitions: readonly TopicPartition[], node?: number): Promise<DescribedProducers[]> {
    if (node !== undefined) return describeProducersOn(this.client, node, partitions);
    return allOrError(describeProducers(this.cluster, partitions));
  }

  /** Like `listGroups`, without checking for hidden groups. Waits for coordinators that are loading. */
  async groups(): Promise<ListedGroup[]> {
    const nodes = await this.cluster.readNodes();
    const groupsOf = async (node: number): Promise<readonly ListedGroup[]> => {
      for (const attempts = this.cluster.attempts(); ; ) {
        const { errorCode: code, groups } = await this.client.call(apiKey.ListGroups, {}, { node });
        if (code === errorCode.COORDINATOR_LOAD_IN_PROGRESS && (await attempts.another())) continue;
        throwIfError(code, 'ListGroups');
        return groups;
      }
    };
    return (await Promise.all(nodes.map(groupsOf))).flat();
  }

  /** Throws KafkaError. */
  async group(group: string): Promise<DescribedGroup> {
    const response = await this.client.call(apiKey.DescribeGroups, { groups: [group] }, { coordinatorOf: { group } });
    const [found] = response.groups;
    if (found === undefined) throw new KafkaError(errorCode.GROUP_ID_NOT_FOUND, `group ${group}`);
    throwIfError(found.errorCode, `group ${group}`, found.errorMessage);
    return found;
  }
}
