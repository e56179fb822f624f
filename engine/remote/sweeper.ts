import type { Uuid } from '../base/brands.ts';
import type { Link } from '../threads/link.ts';
import type { Remover } from './remover.ts';
import { type TieredPartition, tieredKey } from './segment-metadata.ts';
import { fatesOf } from './shard-services.ts';
import { graceMs, type TierParts } from './tier-parts.ts';

/** Segments that were in the catalog when the metadata log of the controller was at `imageOffset`. */
interface CatalogSnapshot {
  readonly segmentIds: ReadonlySet<Uuid>;
  readonly imageOffset: number;
}

/**
 * Deletes the segments of topics that were deleted, or whose tiering was turned off. It works from the catalog, so it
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
   * To a broker with stale metadata, a new topic looks like a deleted one. So a segment is deleted only when the image
   * of this broker has reached the offset that the controller had after the segment was seen.
   */
  private snapshots = new Map<string, CatalogSnapshot>();
  /** The offset of the image in which the topics were last looked up. */
  private imageOffset = -1;

  constructor(parts: TierParts, remover: Remover) {
    this.parts = parts;
    this.remover = remover;
  }

  stoppedLeading(partition: TieredPartition): void {
    if (this.parts.metadata.isReady && this.parts.metadata.partition(partition) !== undefined) {
      this.lastLed.add(tieredKey(partition));
    }
  }

  /** The partitions that this node has to empty now. `others`: those in the catalog without a tiered replica here. */
  async find(
    link: Link,
    others: readonly TieredPartition[],
    ledMetadataPartitions: readonly number[],
  ): Promise<TieredPartition[]> {
    const { metadata, clock, topic } = this.parts;
    const { imageOffset, fates } = await link.call(fatesOf, others);
    const nowMs = clock.monotonicMs();
    const deleted = others.filter((_, at) => fates[at] === 'deleted').map(tieredKey);
    this.deletedSinceMs = new Map(deleted.map((key) => [key, this.deletedSinceMs.get(key) ?? nowMs]));
    for (const key of this.lastLed) if (!this.deletedSinceMs.has(key)) this.lastLed.delete(key);
    const own = others.filter((partition, at) => {
      const key = tieredKey(partition);
      if (fates[at] !== 'deleted') return fates[at] === 'disabled';
      const isOverdue = nowMs - this.deletedSinceMs.get(key)! >= graceMs(this.parts);
      return this.lastLed.has(key) || (isOverdue && ledMetadataPartitions.includes(metadata.homeOf(partition)));
    });
    const seen = own.map((partition) => {
      const key = tieredKey(partition);
      const segmentIds = new Set(metadata.partition(partition)?.segments.map(({ segmentId }) => segmentId));
      const earlier = this.snapshots.get(key);
      return { key, segmentIds, earlier: earlier && segmentIds.isSubsetOf(earlier.segmentIds) ? earlier : null };
    });
    const committed = seen.every(({ earlier }) => earlier !== null) ? -1 : await topic.committedImageOffset();
    this.snapshots = new Map(
      seen.map(({ key, segmentIds, earlier }) => [key, earlier ?? { segmentIds, imageOffset: committed }]),
    );
    this.imageOffset = imageOffset;
    return own.filter((partition) => this.confirmedSegmentsOf(partition) !== undefined);
  }

  /** Returns true if more segments can be deleted immediately. */
  empty(partition: TieredPartition): Promise<boolean> {
    const proven = this.confirmedSegmentsOf(partition);
    const segments = this.parts.metadata.partition(partition)?.segments ?? [];
    return this.remover.remove(
      partition,
      segments.filter(({ segmentId }) => proven?.has(segmentId)),
    );
  }

  private confirmedSegmentsOf(partition: TieredPartition): ReadonlySet<Uuid> | undefined {
    const sighting = this.snapshots.get(tieredKey(partition));
    return sighting !== undefined && this.imageOffset >= sighting.imageOffset ? sighting.segmentIds : undefined;
  }
}
