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

/** Limits a node's concurrent and queued remote reads, and their byte rate. */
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

  /** Charges bytes requested from the store against the quota. */
  charge(bytes: number): void {
    this.rateLimiter.record(bytes);
  }

  run<T>(read: () => Promise<T>): Promise<T> {
    return this.slots.run(read);
  }
}
