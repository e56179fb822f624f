import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { mayDescribeCluster } from '#client/permitted.ts';
import { readTierStatus } from '#client/tier-status.ts';
import { apiKey } from '#engine/protocol/api-table.ts';

export interface ReplicaSize {
  readonly topic: string;
  readonly partition: number;
  readonly broker: number;
  readonly bytes: number;
}

/** The disk space of replicas on all brokers, without brokers that do not respond. */
export async function replicaSizes(
  client: Client,
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[] | null = null,
): Promise<ReplicaSize[]> {
  const request = { topics: topics?.map(({ topic, partitions }) => ({ topic, partitions: [...partitions] })) ?? null };
  const responses = await Promise.allSettled(
    (await client.admin.nodes()).map(async (broker) => {
      const { results } = await client.call(apiKey.DescribeLogDirs, request, { node: broker });
      return results.flatMap((directory) =>
        directory.topics.flatMap(({ name: topic, partitions }) =>
          partitions.map(({ partitionIndex, partitionSize }) => {
            return { topic, partition: partitionIndex, broker, bytes: Number(partitionSize) };
          }),
        ),
      );
    }),
  );
  return responses.flatMap((response) => (response.status === 'fulfilled' ? response.value : []));
}

/** Adds up the sizes that have the same key. */
export function bytesBy<Key>(sizes: readonly ReplicaSize[], keyOf: (size: ReplicaSize) => Key): Map<Key, number> {
  const sums = new Map<Key, number>();
  for (const size of sizes) sums.set(keyOf(size), (sums.get(keyOf(size)) ?? 0) + size.bytes);
  return sums;
}

/**
 * The bytes of each topic in tiered storage. Null unless every broker reports its part: Apache Kafka does not, and it
 * needs Describe on the cluster.
 */
export async function tieredSizes(client: Client): Promise<Map<string, number> | null> {
  if (!(await mayDescribeCluster(client))) return null;
  try {
    const statuses = await Promise.all((await client.admin.nodes()).map((node) => readTierStatus(client, node)));
    const sizes = new Map<string, number>();
    for (const status of statuses) {
      if (!status?.isLoaded) return null;
      for (const { topic, sizeBytes } of status.topics) sizes.set(topic, (sizes.get(topic) ?? 0) + sizeBytes);
    }
    return sizes;
  } catch (error) {
    if (!isError(error)) throw error;
    return null;
  }
}
