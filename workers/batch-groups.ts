import { batchLimits } from '#engine/base/limits.ts';

/** Queues a job, and calls `tasks` when a thread is ready for it. The results are in the order of the tasks. */
type RunGroup<Task, Result> = (isSmall: boolean, tasks: () => readonly Task[]) => Promise<readonly Result[]>;

interface BatchGroup<Task, Result> {
  readonly tasks: Task[];
  readonly results: Promise<readonly Result[]>;
  sizeBytes: number;
  cost: number;
}

/**
 * Adds each batch to a job of its topic that has not started yet, because the two hops between threads cost more than
 * most batches. Topics share no job, so that one topic's expensive batches do not delay the results of another.
 */
export class BatchGroups<Task, Result> {
  private readonly run: RunGroup<Task, Result>;
  private readonly open = new Map<string, BatchGroup<Task, Result>>();

  /** `run` must not call `tasks` before it returns. */
  constructor(run: RunGroup<Task, Result>) {
    this.run = run;
  }

  /** `cost` is the `Compression.costOf` of the batch, or 0 if it keeps its codec. */
  async add(topic: string, task: Task, expectedBytes: number, cost: number): Promise<Result> {
    const isSmall = expectedBytes <= batchLimits.smallJobBytes;
    const key = `${isSmall} ${topic}`;
    const known = this.open.get(key);
    const hasRoom = known !== undefined && fitsInJob(isSmall, known.sizeBytes + expectedBytes, known.cost + cost);
    const group = hasRoom ? known : this.begin(key, isSmall);
    group.sizeBytes += expectedBytes;
    group.cost += cost;
    const index = group.tasks.push(task) - 1;
    return (await group.results)[index];
  }

  private begin(key: string, isSmall: boolean): BatchGroup<Task, Result> {
    const tasks: Task[] = [];
    const results = this.run(isSmall, () => {
      if (this.open.get(key)?.tasks === tasks) this.open.delete(key);
      return tasks;
    });
    const group = { tasks, results, sizeBytes: 0, cost: 0 };
    this.open.set(key, group);
    return group;
  }
}

function fitsInJob(isSmall: boolean, sizeBytes: number, cost: number): boolean {
  const maxBytes = isSmall ? batchLimits.smallJobBytes : batchLimits.sharedJobBytes;
  return sizeBytes <= maxBytes && cost <= batchLimits.sharedJobCost;
}
