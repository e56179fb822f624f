import type { Clock } from '../../base/clock.ts';
import { Slots } from '../slots.ts';

export interface ReadLimits {
  /** remote.log.reader.threads */
  readonly atOnce: number;
  /** remote.log.reader.max.pending.tasks */
  readonly mostWaiting: number;
  /** remote.log.manager.fetch.max.bytes.per.second */
  readonly bytesPerSecond: number;
  /** The time over which that rate is measured. */
  readonly windowMs: number;
}

/** How many reads of the tier run and wait on a node, and how many bytes they may get from the store. */
export class ReadLimiter {
  private readonly clock: Clock;
  private readonly limits: () => ReadLimits;
  private readonly slots = new Slots(() => this.limits().atOnce);
  /** The bytes that the quota has not paid for yet, as of `owedAtMs`. */
  private owedBytes = 0;
  private owedAtMs = 0;

  constructor(clock: Clock, limits: () => ReadLimits) {
    this.clock = clock;
    this.limits = limits;
  }

  get isFull(): boolean {
    return this.slots.waitingCount >= this.limits().mostWaiting;
  }

  get isThrottled(): boolean {
    const { bytesPerSecond, windowMs } = this.limits();
    return this.settle(0) > (bytesPerSecond * windowMs) / 1000;
  }

  /** Counts bytes that are asked of the store. */
  charge(bytes: number): void {
    this.settle(bytes);
  }

  run<T>(read: () => Promise<T>): Promise<T> {
    return this.slots.run(read);
  }

  private settle(bytes: number): number {
    const nowMs = this.clock.monotonicMs();
    const paidBytes = nowMs > this.owedAtMs ? ((nowMs - this.owedAtMs) * this.limits().bytesPerSecond) / 1000 : 0;
    this.owedBytes = Math.max(0, this.owedBytes - paidBytes) + bytes;
    this.owedAtMs = nowMs;
    return this.owedBytes;
  }
}
