/**
 * The `sticky` assignor. Within each member's even share, a task stays with its owner or moves to a member that has its
 * state. The remaining tasks go to the least loaded processes. Ties are broken by ID.
 */
import { assert } from '../../base/assert.ts';
import type { TaskRange } from './layout.ts';
import { LoadHeap } from './load-heap.ts';
import { compareTexts, type StreamsTask, type TaskRole, type Tasks, taskOf } from './tasks.ts';

export interface TaskAssignment {
  readonly members: readonly {
    readonly id: string;
    readonly processId: string;
    readonly assigned: Tasks;
    /** How much state of each task the member has, as a sum of changelog offsets. */
    readonly offsets: ReadonlyMap<StreamsTask, bigint>;
  }[];
  readonly tasks: ReadonlyMap<string, TaskRange>;
  readonly standbyReplicas: number;
}

/** By member. */
export type TaskTargets = ReadonlyMap<string, Tasks>;

class Process {
  readonly threads: Thread[] = [];
  readonly tasks = new Set<StreamsTask>();
  /** Null when it must be rebuilt, because a task was given to a specific thread. */
  byLoad: LoadHeap<Thread> | null = null;

  get load(): number {
    return this.tasks.size / this.threads.length;
  }
}

interface Thread {
  readonly process: Process;
  readonly tasks: Map<StreamsTask, TaskRole>;
  load: number;
}

/** The quota of tasks that a member may keep. It is recomputed for the remaining members whenever one reaches it. */
class TaskQuota {
  private tasks: number;
  private members: number;

  constructor(tasks: number, members: number) {
    this.tasks = tasks;
    this.members = members;
  }

  private get size(): number {
    return this.members === 0 ? 0 : Math.ceil(this.tasks / this.members);
  }

  hasRoom(thread: Thread | undefined): thread is Thread {
    return thread !== undefined && thread.load < this.size;
  }

  count({ load }: Thread): void {
    if (load !== this.size) return;
    this.tasks -= load;
    this.members -= 1;
  }
}

export function assignTasks(input: TaskAssignment): TaskTargets {
  return input.members.length === 0 ? new Map() : new Placement(input).targets();
}

interface TaskInfo {
  readonly task: StreamsTask;
  readonly partition: number;
  readonly isStateful: boolean;
}

class Placement {
  private readonly threads = new Map<string, Thread>();
  private readonly processes: Process[];
  private readonly owners = new Map<StreamsTask, Thread>();
  /** The threads that have local state for each task, best first. */
  private readonly copies = new Map<StreamsTask, Thread[]>();
  /** In the order of subtopologies. */
  private readonly tasks: TaskInfo[] = [];
  private readonly standbyReplicas: number;
  private readonly activeQuota: TaskQuota;
  private readonly totalQuota: TaskQuota;

  constructor({ members, tasks, standbyReplicas }: TaskAssignment) {
    const processes = new Map([...new Set(members.map(({ processId }) => processId))].sort().map(newProcess));
    const copies: { task: StreamsTask; thread: Thread; isKeptUp: boolean; offset: bigint }[] = [];
    for (const { id, processId, assigned, offsets } of members.toSorted((a, b) => compareTexts(a.id, b.id))) {
      const thread: Thread = { process: processes.get(processId)!, tasks: new Map(), load: 0 };
      thread.process.threads.push(thread);
      this.threads.set(id, thread);
      for (const task of new Set([...assigned.keys(), ...offsets.keys()])) {
        const role = assigned.get(task);
        const isKeptUp = role === 'standby' || role === 'warmup';
        if (role === 'active') this.owners.set(task, thread);
        if (isKeptUp || offsets.has(task)) copies.push({ task, thread, isKeptUp, offset: offsets.get(task) ?? 0n });
      }
    }
    copies.sort((one, other) => Number(other.isKeptUp) - Number(one.isKeptUp) || Number(other.offset - one.offset));
    for (const [task, some] of Map.groupBy(copies, (copy) => copy.task)) {
      const threads = some.map(({ thread }) => thread);
      this.copies.set(task, threads);
    }
    for (const [id, { count, isStateful }] of [...tasks].sort(([one], [other]) => compareTexts(one, other))) {
      for (let partition = 0; partition < count; partition++)
        this.tasks.push({ task: taskOf(id, partition), partition, isStateful });
    }
    const standbys = standbyReplicas * this.tasks.filter(({ isStateful }) => isStateful).length;
    this.processes = [...processes.values()];
    this.standbyReplicas = standbyReplicas;
    this.activeQuota = new TaskQuota(this.tasks.length, members.length);
    this.totalQuota = new TaskQuota(this.tasks.length + standbys, members.length);
  }

  targets(): TaskTargets {
    // With this order, a member keeps some tasks of every subtopology instead of all tasks of a few.
    const across = this.tasks.toSorted((one, other) => one.partition - other.partition);
    this.placeActive(across.map(({ task }) => task));
    this.placeStandby(across.flatMap(({ task, isStateful }) => (isStateful ? [task] : [])).reverse());
    return new Map(this.threads.entries().map(([id, { tasks }]) => [id, tasks]));
  }

  private placeActive(tasks: readonly StreamsTask[]): void {
    const open = new Set(tasks);
    for (const choose of [(task: StreamsTask) => this.owners.get(task), (task: StreamsTask) => this.bestCopy(task)]) {
      for (const task of open) {
        const thread = choose(task);
        if (!this.activeQuota.hasRoom(thread)) continue;
        this.keep(thread, task, 'active');
        open.delete(task);
      }
    }
    const byLoad = new LoadHeap(this.processes);
    for (const { task } of this.tasks) if (open.has(task)) this.spread(byLoad, task, 'active');
  }

  private placeStandby(tasks: readonly StreamsTask[]): void {
    const open = new Map<StreamsTask, number>();
    for (const task of tasks) {
      let left = this.standbyReplicas;
      for (; left > 0; left--) {
        const owner = this.owners.get(task);
        const thread = this.totalQuota.hasRoom(owner) && !owner.process.tasks.has(task) ? owner : this.bestCopy(task);
        if (!this.totalQuota.hasRoom(thread)) break;
        this.keep(thread, task, 'standby');
      }
      open.set(task, left);
    }
    const byLoad = new LoadHeap(this.processes);
    for (const { task } of this.tasks.toReversed()) {
      for (let left = open.get(task) ?? 0; left > 0 && this.spread(byLoad, task, 'standby'); ) left -= 1;
    }
  }

  /** A less caught-up replica is chosen only if both its process and its thread have a lower load. */
  private bestCopy(task: StreamsTask): Thread | undefined {
    let best: Thread | undefined;
    for (const thread of this.copies.get(task) ?? []) {
      if (thread.process.tasks.has(task)) continue;
      if (best === undefined || (thread.process.load < best.process.load && thread.load < best.load)) best = thread;
    }
    return best;
  }

  private keep(thread: Thread, task: StreamsTask, role: TaskRole): void {
    this.assignTask(thread, task, role);
    thread.process.byLoad = null;
  }

  /** Assigns a task to the least loaded process that lacks it. Returns false if every process has it. */
  private spread(byLoad: LoadHeap<Process>, task: StreamsTask, role: TaskRole): boolean {
    const passed: Process[] = [];
    let process = byLoad.take();
    for (; process?.tasks.has(task) === true; process = byLoad.take()) passed.push(process);
    if (process !== undefined) {
      process.byLoad ??= new LoadHeap(process.threads);
      const thread = process.byLoad.take()!;
      this.assignTask(thread, task, role);
      process.byLoad.put(thread);
      byLoad.put(process);
    }
    for (const other of passed.reverse()) byLoad.put(other);
    return process !== undefined;
  }

  private assignTask(thread: Thread, task: StreamsTask, role: TaskRole): void {
    assert(!thread.process.tasks.has(task), 'streams group: a process must get a task in one role only');
    thread.tasks.set(task, role);
    thread.load += 1;
    thread.process.tasks.add(task);
    if (role === 'active') this.activeQuota.count(thread);
    this.totalQuota.count(thread);
  }
}

const newProcess = (id: string) => [id, new Process()] as const;
