// The layout of Apache Kafka's LocalTieredStorage: unmodified segment files, in one directory per partition.
import type { ObjectStore, StopSignal } from '../base/object-store.ts';
import type { SegmentContent, SegmentDescription, StoredSegment } from '../base/segment-store.ts';
import { BucketSegments } from './bucket-segments.ts';
import { withExactSize } from './pieces.ts';
import { endings, mainKeyOf } from './segment-keys.ts';

export class LocalLayout extends BucketSegments {
  private readonly isDeleteEnabled: boolean;

  /** `objects` is the directory that Apache's key `dir` names. `deletes` is its `delete.enable`. */
  constructor(objects: ObjectStore, options: { readonly prefix?: string; readonly deletes?: boolean } = {}) {
    super('local', objects, options.prefix ?? 'kafka-tiered-storage/', null);
    this.isDeleteEnabled = options.deletes ?? true;
  }

  async copy(segment: SegmentDescription, content: SegmentContent, signal?: StopSignal): Promise<null> {
    const stem = this.prefix + mainKeyOf('local', segment);
    const log = withExactSize(content.log, segment.sizeBytes, `The log for ${mainKeyOf('local', segment)}`);
    // Write the log last. If the log exists, a missing transaction index then means that the segment has none.
    for (const kind of ['transaction', 'offset', 'time', 'leaderEpoch', 'producerSnapshot'] as const) {
      const bytes = content[kind];
      if (bytes !== null) await this.objects.put(stem + endings.local[kind], bytes, signal);
    }
    await this.objects.put(stem + endings.local.log, log, signal);
    return null;
  }

  override async delete(segment: StoredSegment, signal?: StopSignal): Promise<void> {
    if (this.isDeleteEnabled) await super.delete(segment, signal);
  }
}
