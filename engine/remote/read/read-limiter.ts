import type { Clock } from '../../base/clock.ts';
import { RateLimiter } from '../../base/rate-limiter.ts';
import { Semaphore } from '../../base/semaphore.ts';

export interface ReadLimits {
  /** remote.log.reader.threads */
  readonly atOnce: number;
  /** remote.log.reader.max.pending.tasks */
  readonly maxWaiting: number;
  /** remote.log.manager.fetch.max.bytes.per.second */
  readonly bytesPerSecond: number;
  /** The time over which that rate is measured. */
  readonly windowMs: number;
}

/** How many reads of the tier run and wait on a node, and how many bytes they may get from the store. */
export class ReadLimiter {
  private readonly limits: () => ReadLimits;
  private readonly slots = new Semaphore(() => this.limits().atOnce);
  private readonly rateLimiter: RateLimiter;

  constructor(clock: Clock, limits: () => ReadLimits) {
    this.rateLimiter = new RateLimiter(clock, () => limits().bytesPerSecond);
    this.limits = limits;
  }

  get isFull(): boolean {
    return this.slots.waitingCount >= this.limits().maxWaiting;
  }

  get isThrottled(): boolean {
    return this.rateLimiter.waitMs() > this.limits().windowMs;
  }

  /** Counts bytes that are asked of the store. */
  charge(bytes: number): void {
    this.rateLimiter.record(bytes);
  }

  run<T>(read: () => Promise<T>): Promise<T> {
    return this.slots.run(read);
  }
}
