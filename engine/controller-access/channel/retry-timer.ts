import { Backoff } from '../../base/backoff.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { controllerChannelLimits as limits } from '../../base/limits.ts';
import type { Random } from '../../base/random.ts';

/** Schedules a retry after a backoff, with jitter so that brokers do not retry in lockstep. */
export class RetryTimer {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #retry: () => void;
  readonly #backoff = new Backoff(limits.retryBackoffMs, limits.retryBackoffMaxMs);
  #timer: Timer | null = null;

  constructor(clock: Clock, random: Random, retry: () => void) {
    this.#clock = clock;
    this.#random = random;
    this.#retry = retry;
  }

  get isWaiting(): boolean {
    return this.#timer !== null;
  }

  start(): void {
    if (this.#timer !== null) return;
    const jitter = 0.8 + 0.4 * (this.#random.below(1000) / 1000);
    this.#timer = this.#clock.schedule(this.#backoff.nextMs() * jitter, () => {
      this.#timer = null;
      this.#retry();
    });
  }

  succeeded(): void {
    this.#backoff.reset();
  }

  /** Resets the backoff to its initial delay. */
  reset(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#backoff.reset();
  }
}
