/** The main thread's handle on the load generator, whose worker threads share the partitions of a round. */

import { Worker } from 'node:worker_threads';
import { CommandError } from '#features/common/command-error.ts';
import { assignThreads } from './assignment.ts';
import { type Buckets, Histogram } from './histogram.ts';
import { liveCell, liveCellCount } from './tally.ts';
import type { ThreadCalls, ThreadRequest, ThreadResponse } from './thread.ts';
import type { Phase, ThreadOutcome, ThreadTask } from './thread-round.ts';
import type { LoadPartition } from './workload.ts';

/** In the bundle, this module is part of a file in dist/cli. */
const entry = new URL(
  import.meta.url.endsWith('.ts') ? './thread.ts' : '../bench/harness/load/thread.js',
  import.meta.url,
);

export type RoundTask = Omit<ThreadTask, 'sets' | 'live'> & { readonly partitions: readonly LoadPartition[] };

export interface LiveCounts {
  /** Records since the generator started. */
  readonly produced: number;
  readonly consumed: number;
  /** The maximum since the last sample, or 0 if the rate is unlimited. */
  readonly maxLatencyMs: number;
}

/** A round calls `prepare`, `produce`, `consume` and `finish`. All methods throw CommandError. */
export class Generator implements AsyncDisposable {
  private readonly maxThreads: number;
  private readonly threads: GeneratorThread[] = [];
  private active: readonly GeneratorThread[] = [];
  /** What the threads that have been stopped had counted, so that the totals never fall. */
  private stoppedCounts = { produced: 0, consumed: 0 };

  constructor(maxThreads: number) {
    this.maxThreads = maxThreads;
  }

  /** The threads of the current round. Each needs a partition, a producer and a consumer of its own. */
  get threadCount(): number {
    return this.active.length;
  }

  /** Builds the batches and opens the connections. */
  async prepare({ partitions, ...task }: RoundTask): Promise<void> {
    const assignment = assignThreads(task.workload, partitions, this.maxThreads);
    while (this.threads.length < assignment.length) this.threads.push(new GeneratorThread());
    this.active = this.threads.slice(0, assignment.length);
    const prepared = this.active.map((thread, index) => {
      const sets = assignment[index];
      const share = sets.reduce((sum, { producers }) => sum + producers.length, 0) / task.workload.producers;
      const bytes = { maxBytes: share * task.maxBytes, backlogBytes: task.backlogBytes && share * task.backlogBytes };
      return thread.call('prepare', { ...task, ...bytes, sets, live: thread.live });
    });
    await Promise.all(prepared);
  }

  /** Writes the backlog, before `produce`. */
  async fill(): Promise<void> {
    await Promise.all(this.active.map((thread) => thread.call('fill')));
  }

  /** Resolves during `produce`, when the consumers have caught up. Null if the producers ended first. */
  async drained(): Promise<Phase | null> {
    const phases = await Promise.all(this.active.map((thread) => thread.call('drained')));
    return phases.every((phase) => phase !== null) ? mergePhases(phases) : null;
  }

  /** Resolves when the last record has been acknowledged. */
  async produce(): Promise<Phase> {
    return mergePhases(await Promise.all(this.active.map((thread) => thread.call('produce'))));
  }

  /** Resolves when the last record has been read, or is lost. */
  async consume(): Promise<Phase> {
    return mergePhases(await Promise.all(this.active.map((thread) => thread.call('consume'))));
  }

  /** Makes `produce` end early. */
  async end(): Promise<void> {
    await Promise.all(this.active.map((thread) => thread.call('end')));
  }

  /** Closes the connections. */
  async finish(): Promise<ThreadOutcome> {
    const outcomes = await Promise.all(this.active.map((thread) => thread.call('close')));
    const sum = (of: (outcome: ThreadOutcome) => number) => outcomes.reduce((total, each) => total + of(each), 0);
    const merged = (of: (outcome: ThreadOutcome) => Buckets) => Histogram.of(...outcomes.map(of)).buckets();
    return {
      sentBytes: sum((each) => each.sentBytes),
      lost: sum((each) => each.lost),
      duplicates: sum((each) => each.duplicates),
      reordered: sum((each) => each.reordered),
      valueBytes: sum((each) => each.valueBytes),
      throttleMs: Math.max(...outcomes.map((each) => each.throttleMs)),
      sessionlessFetches: sum((each) => each.sessionlessFetches),
      plannedSeconds: Math.max(...outcomes.map((each) => each.plannedSeconds)),
      partitions: outcomes.flatMap((each) => each.partitions),
      unsent: sum((each) => each.unsent),
      retriedBatches: sum((each) => each.retriedBatches),
      isShortened: outcomes.some((each) => each.isShortened),
      produceLatency: merged((each) => each.produceLatency),
      endToEndLatency: merged((each) => each.endToEndLatency),
      generatorDelay: merged((each) => each.generatorDelay),
    };
  }

  sample(): LiveCounts {
    const counts = { ...this.stoppedCounts, maxLatencyMs: 0 };
    for (const { live } of this.threads) {
      counts.produced += live[liveCell.produced];
      counts.consumed += live[liveCell.consumed];
      counts.maxLatencyMs = Math.max(counts.maxLatencyMs, live[liveCell.maxLatencyMs]);
      live[liveCell.maxLatencyMs] = 0;
    }
    return counts;
  }

  /** Stops all load at once, and rejects the calls in progress. The next round starts new threads. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.stoppedCounts = this.sample();
    await Promise.all(this.threads.splice(0).map((thread) => thread.terminate()));
  }
}

function mergePhases(phases: readonly Phase[]): Phase {
  return {
    records: phases.reduce((sum, { records }) => sum + records, 0),
    seconds: Math.max(...phases.map(({ seconds }) => seconds)),
    utilization: Math.max(...phases.map(({ utilization }) => utilization)),
  };
}

class GeneratorThread {
  readonly live = new Float64Array(new SharedArrayBuffer(8 * liveCellCount));
  private readonly worker = new Worker(entry, { name: 'generator' });
  private readonly waiting = new Map<number, PromiseWithResolvers<unknown>>();
  private nextId = 0;
  private failure: Error | null = null;

  constructor() {
    this.worker.on('message', ({ id, value, error }: ThreadResponse) => {
      if (error === undefined) this.waiting.get(id)?.resolve(value);
      else this.waiting.get(id)?.reject(new CommandError(error));
      this.waiting.delete(id);
      // An idle thread does not keep the process alive.
      if (this.waiting.size === 0) this.worker.unref();
    });
    this.worker.on('error', (error: Error) => this.fail(error));
    this.worker.on('exit', () => this.fail(new CommandError('the load generator was stopped')));
  }

  call<Name extends keyof ThreadCalls>(name: Name, task?: ThreadTask): ReturnType<ThreadCalls[Name]> {
    const response = Promise.withResolvers<unknown>();
    const id = this.nextId++;
    if (this.failure === null) {
      this.waiting.set(id, response);
      this.worker.ref();
      this.worker.postMessage({ id, name, task } satisfies ThreadRequest);
    } else response.reject(this.failure);
    return response.promise as ReturnType<ThreadCalls[Name]>;
  }

  async terminate(): Promise<void> {
    await this.worker.terminate();
  }

  private fail(error: Error): void {
    this.failure ??= error;
    for (const { reject } of this.waiting.values()) reject(this.failure);
    this.waiting.clear();
  }
}
