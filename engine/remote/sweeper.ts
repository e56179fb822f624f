import type { Link } from './link.ts';
import type { Remover } from './remover.ts';
import { partitionKey, type TieredPartition } from './segment-metadata.ts';
import { fatesOf } from './shard-services.ts';
import { graceMs, type TierParts } from './tier-parts.ts';

/**
 * Deletes the segments of topics that were deleted, or whose tiering was turned off. It works from the catalogue, so it
 * does not matter which brokers were running at that time. The partition's last leader does it; for a deleted topic the
 * leader of its partition of `__remote_log_metadata` steps in after a while.
 */
export class Sweeper {
  private readonly parts: TierParts;
  private readonly remover: Remover;
  /** Partitions that this node led when their replicas left. */
  private readonly lastLed = new Set<string>();
  private deletedSinceMs = new Map<string, number>();
  /**
   * A broker whose metadata is behind does not know a new topic either. So a partition counts as gone only in an image
   * that is as new as the controller's was after the partition's segments were seen. These are the offsets of those.
   */
  private provenAt = new Map<string, number>();

  constructor(parts: TierParts, remover: Remover) {
    this.parts = parts;
    this.remover = remover;
  }

  stoppedLeading(partition: TieredPartition): void {
    if (this.parts.metadata.isReady && this.parts.metadata.partition(partition) !== undefined) {
      this.lastLed.add(partitionKey(partition));
    }
  }

  /** The partitions that this node has to empty now. `others`: those in the catalogue without a tiered replica here. */
  async find(
    link: Link,
    others: readonly TieredPartition[],
    ledMetadataPartitions: readonly number[],
  ): Promise<TieredPartition[]> {
    const { metadata, clock, topic } = this.parts;
    const { imageOffset, fates } = await link.call(fatesOf, others);
    const nowMs = clock.monotonicMs();
    const deleted = others.filter((_, at) => fates[at] === 'deleted').map(partitionKey);
    this.deletedSinceMs = new Map(deleted.map((key) => [key, this.deletedSinceMs.get(key) ?? nowMs]));
    for (const key of this.lastLed) if (!this.deletedSinceMs.has(key)) this.lastLed.delete(key);
    const own = others.filter((partition, at) => {
      const key = partitionKey(partition);
      if (fates[at] !== 'deleted') return fates[at] === 'disabled';
      const isOverdue = nowMs - this.deletedSinceMs.get(key)! >= graceMs(this.parts);
      return this.lastLed.has(key) || (isOverdue && ledMetadataPartitions.includes(metadata.homeOf(partition)));
    });
    const earlier = this.provenAt;
    const keys = own.map(partitionKey);
    const committed = keys.every((key) => earlier.has(key)) ? -1 : await topic.committedImageOffset();
    this.provenAt = new Map(keys.map((key) => [key, earlier.get(key) ?? committed]));
    return own.filter((_, at) => imageOffset >= this.provenAt.get(keys[at])!);
  }

  /** True if there is more to do at once. */
  empty(partition: TieredPartition): Promise<boolean> {
    return this.remover.remove(partition, [...(this.parts.metadata.partition(partition)?.segments ?? [])]);
  }
}
