/** `SUBTOPOLOGY_PARTITION`, as Kafka Streams names tasks. */
export type StreamsTask = string;

/**
 * - active: the member processes the task's records.
 * - standby: it keeps a copy of the task's state.
 * - warmup: it builds such a copy, because the task is about to move to it.
 */
export type TaskRole = 'active' | 'standby' | 'warmup';
export const roles: readonly TaskRole[] = ['active', 'standby', 'warmup'];

/** The tasks of a member. It has each in one role only. */
export type Tasks = ReadonlyMap<StreamsTask, TaskRole>;
export const noTasks: Tasks = new Map();

export interface TaskIds {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}

/** Tasks as requests, responses and records list them. */
export type TaskLists = { readonly [R in TaskRole as `${R}Tasks`]: readonly TaskIds[] };

export const taskOf = (subtopologyId: string, partition: number): StreamsTask => `${subtopologyId}_${partition}`;
export const subtopologyOf = (task: StreamsTask): string => task.slice(0, task.lastIndexOf('_'));
export const partitionOf = (task: StreamsTask): number => Number(task.slice(task.lastIndexOf('_') + 1));

export function compareTexts(one: string, other: string): number {
  return one < other ? -1 : Number(one > other);
}

/** Every task of the lists, with its role. A client may name a task more than once. */
export function* eachTask(lists: TaskLists): Generator<readonly [StreamsTask, TaskRole]> {
  for (const role of roles) {
    for (const { subtopologyId, partitions } of lists[`${role}Tasks`]) {
      for (const partition of partitions) yield [taskOf(subtopologyId, partition), role];
    }
  }
}

/** In the order of subtopologies and partitions. */
export function toTaskIds(tasks: Iterable<StreamsTask>): TaskIds[] {
  return Array.from(Map.groupBy(tasks, subtopologyOf), ([subtopologyId, some]) => ({
    subtopologyId,
    partitions: some.map(partitionOf).sort((one, other) => one - other),
  })).sort((one, other) => compareTexts(one.subtopologyId, other.subtopologyId));
}

export function inRole(tasks: Tasks, role: TaskRole): StreamsTask[] {
  return [...tasks.keys()].filter((task) => tasks.get(task) === role);
}

export function listsOf(tasks: Tasks): TaskLists {
  return {
    activeTasks: toTaskIds(inRole(tasks, 'active')),
    standbyTasks: toTaskIds(inRole(tasks, 'standby')),
    warmupTasks: toTaskIds(inRole(tasks, 'warmup')),
  };
}

export function isSameMap<K, V>(one: ReadonlyMap<K, V>, other: ReadonlyMap<K, V>): boolean {
  return one === other || (one.size === other.size && one.entries().every(([key, value]) => other.get(key) === value));
}
