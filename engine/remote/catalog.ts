import type { RemoteEvent } from './metadata-records.ts';
import { partitionDeletion } from './metadata-records.ts';
import { type InclusiveRange, withRange } from './missing-offsets.ts';
import { PartitionCatalog } from './partition-catalog.ts';
import { segmentState, type TieredPartition, tieredKey } from './segment-metadata.ts';

/** All segments in the tier, as the records of `__remote_log_metadata` describe them. */
export class Catalog {
  private readonly byKey = new Map<string, PartitionCatalog>();
  private readonly deleted = new Map<string, readonly InclusiveRange[]>();

  /** Undefined if the partition has no segments in the tier. The object is valid until its last segment is deleted. */
  of(partition: Omit<TieredPartition, 'topic'>): PartitionCatalog | undefined {
    return this.byKey.get(tieredKey(partition));
  }

  /** The offsets of finished segments whose deletion was replayed, ascending. */
  deletedRanges(partition: Omit<TieredPartition, 'topic'>): readonly InclusiveRange[] {
    return this.deleted.get(tieredKey(partition)) ?? [];
  }

  partitions(): MapIterator<PartitionCatalog> {
    return this.byKey.values();
  }

  /** `recordOffset`: the offset of the event in its partition of `__remote_log_metadata`. */
  replay(event: RemoteEvent, recordOffset: number): void {
    if (event.kind === 'segment') {
      const { segment } = event;
      const partition = this.of(segment) ?? new PartitionCatalog(segment);
      this.byKey.set(tieredKey(segment), partition);
      partition.add(segment, recordOffset);
    } else if (event.kind === 'change') {
      const partition = this.of(event);
      const known = partition?.get(event.segmentId);
      if (known?.state === segmentState.copyFinished && event.state === segmentState.deleteStarted) {
        this.deleted.set(tieredKey(event), withRange(this.deletedRanges(event), known));
      }
      partition?.change(event.segmentId, event);
      if (partition?.segments.length === 0) this.forget(event);
    } else if (event.kind === 'partition' && event.state === partitionDeletion.finished) {
      this.forget(event);
      this.deleted.delete(tieredKey(event));
    }
  }

  forget(partition: TieredPartition): void {
    this.byKey.delete(tieredKey(partition));
  }
}
