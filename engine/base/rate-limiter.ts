import type { Clock } from './clock.ts';

/** A waiting caller notices a change of the rate after at most this time. */
const maxSleepMs = 1000;

/**
 * A token bucket that limits bytes per second. Bytes are recorded first, so the bucket can go into debt, and the caller
 * then waits until the debt is paid off. The bucket starts empty, and the rate may change at any time.
 */
export class RateLimiter {
  private readonly clock: Pick<Clock, 'monotonicMs'>;
  private readonly bytesPerSecond: () => number;
  private readonly burstMs: number;
  /** Negative while the bucket is in debt. */
  private availableBytes = 0;
  private recordedBytes = 0;
  private refilledAtMs: number;

  /** An idle limiter accumulates at most `burstMs` worth of tokens. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, bytesPerSecond: () => number, burstMs = 0) {
    this.clock = clock;
    this.bytesPerSecond = bytesPerSecond;
    this.burstMs = burstMs;
    this.refilledAtMs = clock.monotonicMs();
  }

  record(bytes: number): void {
    this.refill();
    this.availableBytes -= bytes;
    this.recordedBytes += bytes;
  }

  /** The time until the debt is paid off: 0 if there is none, and infinite at a rate of 0. */
  waitMs(): number {
    return this.waitMsFor(this.recordedBytes);
  }

  /** Records the bytes and waits until they are paid for, in the order of the calls. Resolves with the time waited. */
  async acquire(bytes: number, sleep: (ms: number) => Promise<void>): Promise<number> {
    this.record(bytes);
    const upToBytes = this.recordedBytes;
    let waitedMs = 0;
    for (let ms = this.waitMsFor(upToBytes); ms > 0; ms = this.waitMsFor(upToBytes)) {
      const sleepMs = Math.min(maxSleepMs, Math.ceil(ms));
      await sleep(sleepMs);
      waitedMs += sleepMs;
    }
    return waitedMs;
  }

  /** The time until the first `upToBytes` of all recorded bytes are paid for. */
  private waitMsFor(upToBytes: number): number {
    const rate = this.refill();
    if (rate === 0) return Number.POSITIVE_INFINITY;
    const debtBytes = -this.availableBytes - (this.recordedBytes - upToBytes);
    return debtBytes > 0 ? (debtBytes * 1000) / rate : 0;
  }

  /** Returns the current rate. */
  private refill(): number {
    const rate = this.bytesPerSecond();
    const nowMs = this.clock.monotonicMs();
    const earnedBytes = (rate * (nowMs - this.refilledAtMs)) / 1000;
    this.refilledAtMs = nowMs;
    // Kafka's configs express "unlimited" as Long.MAX_VALUE, which is too large for exact arithmetic.
    const isUnlimited = rate >= Number.MAX_SAFE_INTEGER;
    this.availableBytes = isUnlimited ? 0 : Math.min(this.availableBytes + earnedBytes, (rate * this.burstMs) / 1000);
    return rate;
  }
}
