import type { Clock, Timer } from '#engine/base/clock.ts';
import { Fifo } from '#engine/base/fifo.ts';
import type { NodeTotal } from '#engine/threads/node-total.ts';

/** A thread ends after this time without a job. */
export const idleMs = 30_000;
/** A new thread costs time and memory, so it starts only for a job that has waited, and one at a time. */
const growth = { waitedMs: 2, intervalMs: 100 } as const;
const reservedThread = 0;

interface Job {
  readonly addedMs: number;
  start(thread: number, ended: () => void): void;
}

/**
 * Assigns a shard's background jobs to numbered threads (docs/decisions/0009). The node's threads are divided among the
 * shards in proportion to their jobs. Jobs start in arrival order, but one extra thread is reserved for small ones.
 */
export class JobScheduler {
  private readonly nodeThreads: number;
  private readonly nodeJobs: NodeTotal;
  private readonly clock: Clock;
  private readonly small = new Fifo<Job>();
  private readonly large = new Fifo<Job>();
  private readonly busy = new Set<number>();
  /** The time at which each thread exits unless it gets another job. */
  private readonly exitMs: number[] = [];
  private nextGrowthMs = 0;
  private timer: Timer | undefined;

  constructor(nodeThreads: number, nodeJobs: NodeTotal, clock: Clock) {
    this.nodeThreads = nodeThreads;
    this.nodeJobs = nodeJobs;
    this.clock = clock;
  }

  run<T>(isSmall: boolean, work: (thread: number) => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const start: Job['start'] = (thread, ended) => void work(thread).finally(ended).then(resolve, reject);
      (isSmall ? this.small : this.large).push({ start, addedMs: this.clock.monotonicMs() });
      this.startDue();
    });
  }

  private startDue(): void {
    const { small, large, busy } = this;
    const nowMs = this.clock.monotonicMs();
    if (!busy.has(reservedThread) && small.length > 0) this.start(small.shift()!, reservedThread, nowMs);
    const own = busy.size - Number(busy.has(reservedThread)) + small.length + large.length;
    const share = Math.max(1, Math.round((this.nodeThreads * own) / Math.max(1, this.nodeJobs.publish(own))));
    // The lowest numbers are preferred, so that surplus threads become idle and end.
    for (let thread = 1; thread <= share && small.length + large.length > 0; thread++) {
      if (busy.has(thread)) continue;
      const isSmallFirst = large.length === 0 || (small.length > 0 && small.first!.addedMs < large.first!.addedMs);
      const queue = isSmallFirst ? small : large;
      const waitMs = Math.max(queue.first!.addedMs + growth.waitedMs, this.nextGrowthMs) - nowMs;
      if (waitMs <= 0 || busy.size === 0 || this.isAlive(thread, nowMs)) this.start(queue.shift()!, thread, nowMs);
      else {
        this.timer ??= this.clock.schedule(waitMs, () => {
          this.timer = undefined;
          this.startDue();
        });
        return;
      }
    }
  }

  private isAlive(thread: number, nowMs: number): boolean {
    return nowMs < (this.exitMs[thread] ?? 0);
  }

  private start(job: Job, thread: number, nowMs: number): void {
    if (!this.isAlive(thread, nowMs)) this.nextGrowthMs = nowMs + growth.intervalMs;
    this.busy.add(thread);
    job.start(thread, () => {
      this.busy.delete(thread);
      this.exitMs[thread] = this.clock.monotonicMs() + idleMs;
      this.startDue();
    });
  }
}
