import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { OffsetSpec } from '#client/list-offsets.ts';
import { apiKey } from '#engine/protocol/api-table.ts';

/** A partition's start and end offsets. */
export interface Range {
  readonly start: number;
  readonly end: number;
}

/** By `partitionName`. */
export type Ranges = ReadonlyMap<string, Range>;

/**
 * Looks up partition ranges. Deleted and leaderless partitions are skipped, because the client would keep retrying
 * them.
 */
export async function rangesOf(client: Client, places: readonly TopicPartition[]): Promise<Ranges> {
  // Brokers refuse a partition that a request names twice.
  const open = await withLeaders(client, [...new Map(places.map((each) => [partitionName(each), each])).values()]);
  const at = (place: OffsetSpec) => client.admin.tryOffsets(open.map((each) => ({ ...each, at: place })));
  const [starts, ends] = await Promise.all([at('earliest'), at('latest')]);
  const ranges = new Map<string, Range>();
  for (const [index, place] of open.entries()) {
    const [start, end] = [starts[index]!, ends[index]!];
    if ('offset' in start && 'offset' in end)
      ranges.set(partitionName(place), { start: start.offset, end: end.offset });
  }
  return ranges;
}

async function withLeaders(client: Client, places: readonly TopicPartition[]): Promise<readonly TopicPartition[]> {
  const names = new Set(places.map(({ topic }) => topic));
  if (names.size === 0) return [];
  const request = { topics: [...names].map((name) => ({ name })), allowAutoTopicCreation: false };
  const { topics } = await client.call(apiKey.Metadata, request);
  const led = new Set(
    topics.flatMap(({ name, partitions }) =>
      partitions
        .filter(({ leaderId }) => leaderId >= 0)
        .map(({ partitionIndex }) => partitionName({ topic: name ?? '', partition: partitionIndex })),
    ),
  );
  return places.filter((each) => led.has(partitionName(each)));
}
