import type { Offset } from '../base/brands.ts';
import { ChangeCollector } from '../metadata/image/change-collector.ts';
import type { ImageChanges } from '../metadata/image/states.ts';

/**
 * Tracks the deleted topics that some shard may not have removed yet. A shard can open a partition as soon as its row
 * is written, which is before the delta arrives. If the name still belonged to a deleted topic then, the removal of the
 * old log would rename the directory of the new one.
 */
export class ReusedNames {
  /** The image offset of each name's removal. */
  readonly #removed = new Map<string, Offset>();

  /** The changes have been sent to the shards. */
  sent({ removedTopics, imageOffset }: ImageChanges): void {
    for (const { topic } of removedTopics.values()) this.#removed.set(topic.name, imageOffset);
  }

  /** All shards have applied the image up to and including `imageOffset`. */
  applied(imageOffset: Offset): void {
    for (const [name, removedAt] of this.#removed) if (removedAt <= imageOffset) this.#removed.delete(name);
  }

  /** Whether the changes create a topic whose predecessor some shard may still have. */
  mustWait({ createdTopics }: ImageChanges): boolean {
    return this.#removed.size > 0 && createdTopics.values().some(({ name }) => this.#removed.has(name));
  }
}

/**
 * If the changes delete a topic and create another of that name, returns them as two steps, of which the second only
 * creates such topics. The first has the offset after `previousOffset`, because a later record may be the creation.
 */
export function splitAtReusedNames(changes: ImageChanges, previousOffset: Offset): readonly ImageChanges[] | null {
  if (changes.removedTopics.size === 0 || changes.createdTopics.size === 0) return null;
  const removed = new Set(changes.removedTopics.values().map(({ topic }) => topic.name));
  const created = [...changes.createdTopics];
  const recreated = new Map(created.filter(([, { name }]) => removed.has(name)));
  if (recreated.size === 0) return null;
  const others = new Map(created.filter(([id]) => !recreated.has(id)));
  return [
    { ...changes, createdTopics: others, imageOffset: Math.min(previousOffset + 1, changes.imageOffset) },
    { ...new ChangeCollector().take(changes.imageOffset, changes.imageEpoch), createdTopics: recreated },
  ];
}
