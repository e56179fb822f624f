import type { Clock } from '../../base/clock.ts';
import { pause } from '../../base/pause.ts';
import { RateLimiter } from '../../base/rate-limiter.ts';

/** The longest single wait, which bounds how late a cleaning notices a stop request. */
const sliceMs = 500;

/** Throttles the cleaner's I/O by waiting after bytes were read or written. */
export class CleanerThrottle {
  readonly #clock: Clock;
  readonly #limiter: RateLimiter;

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock;
    this.#limiter = new RateLimiter(clock, () => bytesPerSecond);
  }

  /** Returns null if no wait is needed. After a wait, call it again with 0 bytes until it returns null. */
  used(bytes: number): Promise<void> | null {
    this.#limiter.record(bytes);
    const waitMs = this.#limiter.waitMs();
    // A wait below a timer's resolution is not worth it; the time is added to the next one.
    if (!(waitMs >= 2)) return null;
    return pause(this.#clock, Math.min(waitMs, sliceMs));
  }
}
