import { isError, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { readEpochEnds } from '../admin/epoch-ends.ts';
import type { PartitionPosition } from '../admin/group-positions.ts';

/**
 * The source's offsets that may follow other records than their group has consumed: those beyond the end of the leader
 * epoch that was committed with them. A consumer of the source would go back to that end (KIP-320).
 */
export async function rewrittenOffsets(
  source: Client,
  positions: Iterable<PartitionPosition>,
): Promise<Set<PartitionPosition>> {
  const rewritten = new Set<PartitionPosition>();
  for (const [epoch, ofEpoch] of Map.groupBy(positions, ({ leaderEpoch = -1 }) => leaderEpoch)) {
    if (epoch < 0) continue;
    const names = new Set(ofEpoch.map(partitionName));
    const topics = [...new Set(ofEpoch.map(({ topic }) => topic))];
    const ends = await readEpochEnds(source, topics, (each) => (names.has(partitionName(each)) ? epoch : undefined));
    for (const position of ofEpoch) {
      const end = ends.get(partitionName(position));
      if (end === undefined || isError(end) || end < position.offset) rewritten.add(position);
    }
  }
  return rewritten;
}
