import { isError, type Outcome } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { FoundOffset } from '#client/list-offsets.ts';
import type { MirrorDefinition } from '#engine/base/mirror.ts';

/** For each partition, the first offset of the source that the mirror must have. */
export async function wantedStarts(
  source: Client,
  { startTimeMs = null }: MirrorDefinition,
  partitions: readonly TopicPartition[],
  isCompacted: (topic: string) => boolean,
): Promise<Outcome<FoundOffset>[]> {
  const ends =
    startTimeMs === null ? [] : await source.admin.tryOffsets(partitions.map((each) => ({ ...each, at: 'latest' })));
  const starts = await source.admin.tryOffsets(
    partitions.map((each) => ({
      ...each,
      at: startTimeMs === null || isCompacted(each.topic) ? 'earliest' : { timestampMs: startTimeMs },
    })),
  );
  // If all of a partition's records predate the start time, none are needed.
  return starts.map((start, index) => (isError(start) || start.offset >= 0 ? start : (ends[index] ?? start)));
}
