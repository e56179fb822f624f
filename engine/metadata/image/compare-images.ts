import type { ImageState } from './image-state.ts';
import type { PartitionBlock } from './partition-block.ts';
import { samePartition } from './partition-state.ts';

/** Reports the committed differences from `before` to `after`'s collector, when a snapshot replaces the image. */
export function compareImages(before: ImageState, after: ImageState): void {
  const { changes } = after;
  for (const [id, topic] of before.topics.committed) {
    if (after.topics.committed.has(id)) continue;
    changes.partitionsRemoved(id, before.partitions.committed(id));
    changes.topicChanged(id, topic, undefined);
  }
  for (const [id, topic] of after.topics.committed) {
    if (!before.topics.committed.has(id)) {
      changes.topicChanged(id, undefined, topic);
      continue;
    }
    const block = after.partitions.committed(id);
    if (block !== undefined)
      comparePartitions(before.partitions.committed(id), block, (i) => changes.partitionChanged(id, i));
  }
  for (const [key, configs] of before.configs.committed) {
    if (!after.configs.committed.has(key)) changes.configChanged(key, configs);
  }
  for (const [key, configs] of after.configs.committed) {
    const old = before.configs.committed.get(key);
    if (old === undefined || !sameEntries(old.values, configs.values)) changes.configChanged(key, configs);
  }
  // A snapshot's records are new objects, so each counts as changed.
  for (const key of before.retained.committed.keys()) changes.retainedChanged(key);
  for (const key of after.retained.committed.keys()) changes.retainedChanged(key);
  // These are small and snapshots are rare, so publish them unconditionally.
  changes.brokersChanged();
  changes.controllersChanged();
  changes.featuresChanged();
}

function comparePartitions(
  before: PartitionBlock | undefined,
  after: PartitionBlock,
  changed: (index: number) => void,
): void {
  for (let i = 0; i < Math.max(after.count, before?.count ?? 0); i++) {
    const old = before?.get(i);
    const state = after.get(i);
    if (old === undefined || state === undefined || !samePartition(old, state)) changed(i);
  }
}

function sameEntries(a: ReadonlyMap<string, string>, b: ReadonlyMap<string, string>): boolean {
  if (a.size !== b.size) return false;
  for (const [key, value] of a) if (b.get(key) !== value) return false;
  return true;
}
