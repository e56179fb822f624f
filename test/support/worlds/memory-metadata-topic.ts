/** `__remote_log_metadata` in memory, and links between a tier and its shards on one thread. */
import type { Clock } from '#engine/base/clock.ts';
import type { MetadataTopic, MetadataTopicRecord, MetadataTopicShape } from '#engine/remote/metadata-topic.ts';
import { Link } from '#engine/threads/link.ts';

const recordsPerRead = 500;

/** One object serves all nodes of a cluster. A read waits until there are records. */
export class MemoryMetadataTopic implements MetadataTopic {
  /** For each partition: its first offset, and the values from there on. */
  partitions: { startOffset: number; values: Uint8Array[] }[] = [];
  shape: MetadataTopicShape | undefined;
  private readonly imageOffset: () => number;
  private readonly readers: (() => void)[] = [];

  /** @param imageOffset returns the controller's latest metadata offset. */
  constructor(imageOffset: () => number) {
    this.imageOffset = imageOffset;
  }

  async partitionCount(): Promise<number> {
    return this.partitions.length;
  }

  async create(shape: MetadataTopicShape): Promise<void> {
    if (this.shape !== undefined) return;
    this.shape = shape;
    this.partitions = Array.from({ length: shape.partitionCount }, () => ({ startOffset: 0, values: [] }));
  }

  async offsets(partitions: readonly number[], at: 'earliest' | 'latest'): Promise<number[]> {
    return partitions.map((partition) => {
      const { startOffset, values } = this.partitions[partition];
      return at === 'earliest' ? startOffset : startOffset + values.length;
    });
  }

  async read(positions: readonly number[]): Promise<readonly MetadataTopicRecord[]> {
    for (;;) {
      const records = positions.flatMap((position, partition) => {
        const { startOffset, values } = this.partitions[partition];
        const from = position - startOffset;
        if (from < 0 || from > values.length) throw new Error(`offset ${position} is out of range`);
        return values
          .slice(from, from + recordsPerRead)
          .map((value, at) => ({ partition, offset: position + at, value }));
      });
      if (records.length > 0) return records;
      await new Promise<void>((resolve) => this.readers.push(resolve));
    }
  }

  async append(partition: number, values: readonly Uint8Array[]): Promise<number> {
    const own = this.partitions[partition];
    own.values.push(...values);
    for (const wake of this.readers.splice(0)) wake();
    return own.startOffset + own.values.length - 1;
  }

  async deleteBefore(partition: number, offset: number): Promise<void> {
    const own = this.partitions[partition];
    own.startOffset += own.values.splice(0, Math.max(0, offset - own.startOffset)).length;
  }

  async committedImageOffset(): Promise<number> {
    return this.imageOffset();
  }
}

/** The two ends of a link. Messages are copied, and arrive when the clock next moves. */
export function linkedPair(clock: Clock): { shardLink: Link; tierLink: Link } {
  const end = (other: () => Link): Link =>
    new Link({
      clock,
      send: (message) => {
        const copy = structuredClone(message);
        clock.schedule(0, () => other().receive(copy));
        return true;
      },
    });
  const shardLink: Link = end(() => tierLink);
  const tierLink: Link = end(() => shardLink);
  return { shardLink, tierLink };
}
