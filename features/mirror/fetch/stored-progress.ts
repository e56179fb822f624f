/** Stores the progress and the failures of partitions, and restores them on their next leader. */
import * as v from 'valibot';
import * as shape from '#engine/base/json-shapes.ts';
import type { MirrorStore, MirrorTable } from '#engine/base/mirror-store.ts';
import { restoreEpochStep } from '#engine/base/restore.ts';
import { partitionFailureShape } from '#engine/protocol/mirror-report.ts';
import type { MirroredPartition, PartitionProgress } from './partition.ts';

/** A topic that is copied again has a different start time, and a readopted one has a much higher leader epoch. */
interface ProgressRecord extends PartitionProgress {
  readonly topicId: string;
  readonly startMs: number;
  readonly leaderEpoch: number;
}

const recordShape = shape.fields<ProgressRecord>({
  topicId: v.string(),
  startMs: shape.finite,
  leaderEpoch: shape.finite,
  endOffset: shape.finite,
  sourceEndOffset: shape.finite,
  isMeasured: v.boolean(),
  caughtUpMs: shape.finite,
  isFirstCopy: v.boolean(),
  skippedOffsets: shape.finite,
  tombstoneRetentionMs: v.nullable(shape.finite),
  failure: v.nullable(partitionFailureShape),
});

/** How often an idle partition's progress is stored. After a crash, its time lag may be overstated by this much. */
const idleIntervalMs = 300_000;

export class StoredProgress {
  private readonly store: MirrorStore;
  private readonly table: MirrorTable<ProgressRecord>;
  /** Has an entry for each partition that was restored, which is null if nothing is stored. */
  private readonly saved = new WeakMap<MirroredPartition, PartitionProgress | null>();

  constructor(store: MirrorStore) {
    this.store = store;
    this.table = store.table('partitions', recordShape);
  }

  isRestored(partition: MirroredPartition): boolean {
    return this.saved.has(partition);
  }

  /**
   * Returns the error if the store is unreadable, otherwise null. Only compacted partitions must wait for the store,
   * because alignment rediscovers the other partitions' failures.
   */
  async restore(partitions: readonly MirroredPartition[]): Promise<string | null> {
    const fresh = partitions.filter((partition) => !this.isRestored(partition));
    if (fresh.length === 0) return null;
    const error = await this.store.refresh().then(
      () => null,
      ({ message }: Error) => `The stored progress cannot be read: ${message}`,
    );
    for (const partition of fresh) {
      const { topic, name, leaderEpoch, isReleased } = partition;
      if (isReleased || (error !== null && topic.tombstoneRetentionMs !== null)) continue;
      const found = error === null ? this.table.get(name) : undefined;
      const isOwn =
        found?.topicId === topic.id &&
        found.startMs === topic.startMs &&
        Math.abs(leaderEpoch - found.leaderEpoch) < restoreEpochStep;
      if (isOwn) partition.restore(found);
      this.saved.set(partition, isOwn ? found : null);
    }
    return error;
  }

  save(partition: MirroredPartition, nowMs: number): void {
    const { topic, name, leaderEpoch, isMeasured, failure } = partition;
    if (!this.isRestored(partition) || (!isMeasured && failure === null)) return;
    const progress = partition.progress(nowMs);
    this.saved.set(partition, progress);
    this.table.set(name, { topicId: topic.id, startMs: topic.startMs, leaderEpoch, ...progress });
  }

  saveIfChanged(partition: MirroredPartition, nowMs: number): void {
    const [last, now] = [this.saved.get(partition), partition.progress(nowMs)];
    const intervalMs = Math.min(idleIntervalMs, (now.tombstoneRetentionMs ?? Number.POSITIVE_INFINITY) / 4);
    const isSame =
      last?.endOffset === now.endOffset &&
      last.sourceEndOffset === now.sourceEndOffset &&
      last.tombstoneRetentionMs === now.tombstoneRetentionMs;
    if (!isSame || now.caughtUpMs - last.caughtUpMs > intervalMs) this.save(partition, nowMs);
  }
}
