export interface TopicSet {
  readonly topicId: string;
  readonly topicName: string;
  /** Without repetition. */
  readonly partitions: readonly number[];
  /** Not recorded. It stays the same while a topic is being initialised, and is another one after a deletion. */
  readonly series?: symbol;
}

/** By topic id. */
export type TopicSets = ReadonlyMap<string, TopicSet>;

/**
 * The partitions in which a group has state at the share coordinators. A change is recorded before it is asked for and
 * again when it is done, so that the next coordinator of the group can finish it.
 */
export interface StatePartitions {
  readonly initializing: TopicSets;
  /** Only these are assigned to members. */
  readonly initialized: TopicSets;
  /** Whole topics: their partitions are not recorded. */
  readonly deleting: TopicSets;
}

export const noStatePartitions: StatePartitions = {
  initializing: new Map(),
  initialized: new Map(),
  deleting: new Map(),
};

export function withPartitions(sets: TopicSets, more: Iterable<TopicSet>): TopicSets {
  const all = new Map(sets);
  for (const topic of more) {
    const partitions = new Set([...(all.get(topic.topicId)?.partitions ?? []), ...topic.partitions]);
    all.set(topic.topicId, { ...topic, partitions: [...partitions].sort((a, b) => a - b) });
  }
  return all;
}

export function withoutPartitions(sets: TopicSets, fewer: Iterable<TopicSet>): TopicSets {
  const left = new Map(sets);
  for (const { topicId, partitions: gone } of fewer) {
    const topic = left.get(topicId);
    if (topic === undefined) continue;
    const partitions = [...new Set(topic.partitions).difference(new Set(gone))];
    if (partitions.length === 0) left.delete(topicId);
    else left.set(topicId, { ...topic, partitions });
  }
  return left;
}

export function withoutTopics(sets: TopicSets, ids: { has(topicId: string): boolean }): TopicSets {
  return new Map(sets.entries().filter(([topicId]) => !ids.has(topicId)));
}

export function allPartitions(count: number): number[] {
  return Array.from({ length: count }, (_, partition) => partition);
}
