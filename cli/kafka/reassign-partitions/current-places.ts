import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { type DescribedTopic, describeTopics } from '#client/describe-topics.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { findDirectories, replicasOf } from './directories.ts';
import { anyDirectory, type PartitionAssignment } from './plan.ts';

export type DescribedTopics = ReadonlyMap<string, DescribedTopic>;

/** Returns the existing topics by name. Throws KafkaError. */
export async function findTopics(client: Client, names: Iterable<string>): Promise<DescribedTopics> {
  const found = new Map<string, DescribedTopic>();
  for await (const topic of describeTopics(client, [...new Set(names)].sort())) found.set(topic.name, topic);
  return found;
}

/** Node ids; undefined for a partition that does not exist. */
export function replicasIn(
  topics: DescribedTopics,
  { topic, partition }: TopicPartition,
): readonly number[] | undefined {
  return topics.get(topic)?.partitions[partition]?.replicas;
}

/** Returns the partitions' current assignments, in input order. Throws KafkaError if one does not exist. */
export async function currentAssignments(
  client: Client,
  partitions: readonly TopicPartition[],
): Promise<PartitionAssignment[]> {
  const topics = await findTopics(
    client,
    partitions.map(({ topic }) => topic),
  );
  for (const { topic } of partitions) requireTopic(topics, topic);
  const placed = partitions.map(({ topic, partition }) => {
    const replicas = replicasIn(topics, { topic, partition });
    if (replicas !== undefined) return { topic, partition, replicas };
    const name = partitionName({ topic, partition });
    throw new KafkaError(errorCode.UNKNOWN_TOPIC_OR_PARTITION, name, `Unable to find partition: ${name}`);
  });
  return withDirectories(client, placed);
}

/** Throws KafkaError. */
export function requireTopic(topics: DescribedTopics, name: string): DescribedTopic {
  const topic = topics.get(name);
  if (topic !== undefined) return topic;
  throw new KafkaError(errorCode.UNKNOWN_TOPIC_OR_PARTITION, `topic ${name}`, `Topic ${name} not found.`);
}

/** Throws KafkaError. */
export async function withDirectories(
  client: Client,
  partitions: readonly Omit<PartitionAssignment, 'directories'>[],
): Promise<PartitionAssignment[]> {
  const found = (await findDirectories(client, replicasOf(partitions))).values();
  return partitions.map((placed) => {
    return { ...placed, directories: placed.replicas.map(() => found.next().value?.current ?? anyDirectory) };
  });
}
