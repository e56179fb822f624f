import type { Client } from '../../client/client.ts';
import { apiKey } from '../../engine/protocol/api-table.ts';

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
