import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';

/** A partition's start and end offsets. This takes two requests, because brokers reject duplicate partitions. */
export async function offsetRangeOf(
  { admin }: Client,
  { topic, partition }: TopicPartition,
): Promise<[number, number]> {
  const [[first], [end]] = await Promise.all([
    admin.offsets([{ topic, partition, at: 'earliest' }]),
    admin.offsets([{ topic, partition, at: 'latest' }]),
  ]);
  return [first!.offset, end!.offset];
}
