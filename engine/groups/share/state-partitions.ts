import { assert } from '../../base/assert.ts';

export interface TopicSet {
  readonly topicId: string;
  readonly topicName: string;
  /** Contains no duplicates. */
  readonly partitions: readonly number[];
  /**
   * Identifies one initialization of the topic, so that a late result from before a deletion is ignored. Not recorded.
   */
  readonly series?: symbol;
}

/** By topic id. */
export type TopicSets = ReadonlyMap<string, TopicSet>;

/**
 * The partitions for which a group has state at the share coordinators.
 *
 *     none -> initializing -> initialized -> deleting -> none
 *
 * An offset reset takes a partition back to `initializing`, and a deletion can begin in either state. Each change is
 * recorded before the share coordinator is asked and again when it is done, so that the next group coordinator can
 * finish it. A partition becomes initialized only from `initializing`.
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

/** Ends the initialization of the partitions `ended`, of which those in `ready` have succeeded. */
export function afterInitialization(
  before: StatePartitions,
  ended: readonly TopicSet[],
  ready: readonly TopicSet[],
): StatePartitions {
  for (const { topicId, partitions } of ready) {
    const initializing = new Set(before.initializing.get(topicId)?.partitions);
    assert(
      initializing.isSupersetOf(new Set(partitions)),
      'share group: only an initializing partition may become initialized',
    );
  }
  const initializing = withoutPartitions(before.initializing, ended);
  return { ...before, initializing, initialized: withPartitions(before.initialized, ready) };
}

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
