/** The topic configs that the fetchers use. The coordinator sets each of them explicitly. */
import { mirrorStartKey, sourceTopicIdKey } from '#engine/base/mirror.ts';
import type { MirroredTopic } from '#engine/threads/mirror-task.ts';
import type { FetchedTopic } from './partition.ts';

const defaultDeleteRetentionMs = 86_400_000;

export function tombstoneRetentionOf({ configs }: MirroredTopic): number | null {
  const isCompacted = configs.get('cleanup.policy')?.includes('compact') === true;
  return isCompacted ? Number(configs.get('delete.retention.ms') ?? defaultDeleteRetentionMs) : null;
}

export function fetchedTopic(topic: MirroredTopic): FetchedTopic {
  const { name, id, configs } = topic;
  return {
    name,
    id,
    sourceId: configs.get(sourceTopicIdKey) || null,
    startMs: Number(configs.get(mirrorStartKey) ?? -1),
    tombstoneRetentionMs: tombstoneRetentionOf(topic),
    copiedBytes: 0,
    partitions: new Map(),
    failed: new Map(),
  };
}
