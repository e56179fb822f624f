import type { AssignedPartitions } from './assign/types.ts';

/** A member's partitions by topic id, each with the epoch in which it was assigned. */
export type OwnedPartitions = ReadonlyMap<string, ReadonlyMap<number, number>>;

export const noPartitions: OwnedPartitions = new Map();

/** Partitions by topic, as requests and responses list them. */
export interface TopicPartitions {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

/** Whether both have the same partitions, in any order. */
export function isSameAssignment(a: AssignedPartitions, b: AssignedPartitions): boolean {
  if (a.size !== b.size) return false;
  for (const [topicId, partitions] of a) {
    const others = b.get(topicId);
    if (others === undefined || others.length !== partitions.length) return false;
    if (partitions.some((partition, index) => others[index] !== partition)) {
      const set = new Set(others);
      if (partitions.some((partition) => !set.has(partition))) return false;
    }
  }
  return true;
}

export function isSameOwned(a: OwnedPartitions, b: OwnedPartitions): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [topicId, partitions] of a) {
    const others = b.get(topicId);
    if (others === undefined || others.size !== partitions.size) return false;
    for (const [partition, epoch] of partitions) if (others.get(partition) !== epoch) return false;
  }
  return true;
}

/** Whether `owned` holds every partition of the list. */
export function holdsAll(owned: OwnedPartitions, listed: readonly TopicPartitions[]): boolean {
  return listed.every(({ topicId, partitions }) => {
    const held = owned.get(topicId);
    return held !== undefined && partitions.every((partition) => held.has(partition));
  });
}

export function holdsAny(owned: OwnedPartitions, listed: readonly TopicPartitions[]): boolean {
  return listed.some(({ topicId, partitions }) => {
    const held = owned.get(topicId);
    return held !== undefined && partitions.some((partition) => held.has(partition));
  });
}

export function unionOf(a: OwnedPartitions, b: OwnedPartitions): OwnedPartitions {
  if (b.size === 0) return a;
  const all = new Map(a);
  for (const [topicId, partitions] of b) all.set(topicId, new Map([...(a.get(topicId) ?? []), ...partitions]));
  return all;
}

export function assignmentOf(owned: OwnedPartitions): AssignedPartitions {
  return new Map(Array.from(owned, ([topicId, partitions]) => [topicId, [...partitions.keys()].sort(ascending)]));
}

export function listOwned(owned: OwnedPartitions): { topicId: string; partitions: readonly number[] }[] {
  return Array.from(assignmentOf(owned), ([topicId, partitions]) => ({ topicId, partitions }));
}

const ascending = (a: number, b: number): number => a - b;
