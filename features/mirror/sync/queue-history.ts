/**
 * Remembers how far empty share groups have come at the source. A reading can fall short of that without a reset,
 * because jobs arrived between its requests or one of them failed. Its lower offset is copied, since it may be a reset.
 * A later reading that counts enough finished records restores the remembered offset.
 */
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { PartitionPosition } from '../admin/group-positions.ts';
import { type QueuePosition, queuePositions } from '../admin/queue-positions.ts';

interface Progress {
  /** The source's own start offset, which workers and resets change. */
  readonly startOffset: number;
  /** The highest position that was read with this start offset. */
  readonly offset: number;
}

interface GroupState {
  readonly isEmpty: boolean;
  /** The offset that the mirror has last written here, or -1. */
  readonly lastCopy: (partition: TopicPartition) => number;
}

export class QueueHistory {
  /** By group and partition. */
  private readonly seen = new Map<string, ReadonlyMap<string, Progress>>();

  /** Throws KafkaError or NoResponse. */
  async read(
    source: Client,
    group: string,
    reported: readonly PartitionPosition[],
    { isEmpty, lastCopy }: GroupState,
  ): Promise<QueuePosition[]> {
    // After a reset, the records that members finish would pass for the earlier ones.
    const before = isEmpty ? this.seen.get(group) : undefined;
    const remembered = (each: PartitionPosition): number => {
      const known = before?.get(partitionName(each));
      return known?.startOffset === each.offset ? known.offset : -1;
    };
    const earlierOffset = (each: PartitionPosition) => Math.max(remembered(each), lastCopy(each));
    const positions = await queuePositions(source, group, reported, { readsState: isEmpty, earlierOffset });
    const entries = reported.map((each, index) => {
      const offset = Math.max(remembered(each), positions[index].offset);
      return [partitionName(each), { startOffset: each.offset, offset }] as const;
    });
    this.seen.set(group, new Map(entries));
    return positions;
  }

  keepOnly(groups: ReadonlyMap<string, unknown>): void {
    for (const group of this.seen.keys()) if (!groups.has(group)) this.seen.delete(group);
  }
}
