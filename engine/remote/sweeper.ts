import type { Uuid } from '../base/brands.ts';
import type { Link } from '../threads/link.ts';
import type { Remover } from './remover.ts';
import { segmentState, type TieredPartition, tieredKey } from './segment-metadata.ts';
import { fatesOf } from './shard-services.ts';
import { graceMs, nameOf, type TierParts } from './tier-parts.ts';

/** Segments that were in the catalog when the metadata log of the controller was at `imageOffset`. */
interface CatalogSnapshot {
  readonly segmentIds: ReadonlySet<Uuid>;
  readonly imageOffset: number;
}

/**
 * Deletes the segments of topics that were deleted, or whose tiering was turned off. The partition's last leader does
 * it. For a deleted topic, the leader of its partition of `__remote_log_metadata` steps in after a while, and later any
 * other broker that has seen the deletion.
 *
 * Restored controllers may lack a topic, or its tiering, although nobody has deleted anything. Of such a partition, only
 * the segments whose deletion has begun are deleted, and the others are reported.
 */
export class Sweeper {
  private readonly parts: TierParts;
  private readonly remover: Remover;
  /** Partitions that this node led when their replicas left. */
  private readonly lastLed = new Set<string>();
  private goneSinceMs = new Map<string, number>();
  private unconfirmed = new Set<string>();
  private reported = new Set<string>();
  /**
   * To a broker with stale metadata, tiering that was enabled again looks disabled. So a segment is deleted only when the image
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
    const gone = others.filter((_, at) => fates[at] === 'deleted' || fates[at] === 'unconfirmed').map(tieredKey);
    this.goneSinceMs = new Map(gone.map((key) => [key, this.goneSinceMs.get(key) ?? nowMs]));
    this.unconfirmed = new Set(others.filter((_, at) => fates[at] === 'unconfirmed').map(tieredKey));
    for (const key of this.lastLed) if (!this.goneSinceMs.has(key)) this.lastLed.delete(key);
    const gracesOf = (key: string): number => (nowMs - this.goneSinceMs.get(key)!) / graceMs(this.parts);
    const isHome = (partition: TieredPartition) => ledMetadataPartitions.includes(metadata.homeOf(partition));
    const own = others.filter((partition, at) => {
      const key = tieredKey(partition);
      if (!this.goneSinceMs.has(key)) return fates[at] === 'disabled';
      if (fates[at] === 'unconfirmed') return isHome(partition) && gracesOf(key) >= 1;
      return this.lastLed.has(key) || gracesOf(key) >= (isHome(partition) ? 1 : 2);
    });
    // By then, any broker that has seen the deletion has begun it.
    this.report(own.filter((each) => this.unconfirmed.has(tieredKey(each)) && gracesOf(tieredKey(each)) >= 3));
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
    const isConfirmed = !this.unconfirmed.has(tieredKey(partition));
    const deletable = segments.filter(
      ({ segmentId, state }) => proven?.has(segmentId) && (isConfirmed || state === segmentState.deleteStarted),
    );
    return this.remover.remove(partition, deletable);
  }

  private report(unconfirmed: readonly TieredPartition[]): void {
    const { health, metadata } = this.parts;
    const earlier = this.reported;
    this.reported = new Set();
    for (const partition of unconfirmed) {
      if (!metadata.partition(partition)?.segments.some(({ state }) => state < segmentState.deleteStarted)) continue;
      const subject = `${nameOf(partition)} with topic ID ${partition.topicId}`;
      const advice = `If the topic is gone, delete them with \`millrace remote check server.properties --repair --claim ${partition.topicId}\`. Otherwise set remote.storage.enable or remote.log.delete.on.disable on it`;
      const text = `the segments of ${subject} are kept, because no broker has seen that the topic was deleted or that its tiering was disabled. ${advice}`;
      health.failed('delete', new Error(text), subject);
      this.reported.add(subject);
    }
    for (const subject of earlier.difference(this.reported)) health.succeeded('delete', subject);
  }

  private confirmedSegmentsOf(partition: TieredPartition): ReadonlySet<Uuid> | undefined {
    const sighting = this.snapshots.get(tieredKey(partition));
    return sighting !== undefined && this.imageOffset >= sighting.imageOffset ? sighting.segmentIds : undefined;
  }
}
