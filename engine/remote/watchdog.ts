import type { Clock, Timer } from '../base/clock.ts';
import { type StopSignal, StoreError } from '../base/object-store.ts';

/** A store that makes no progress for this long is considered hung, as can happen with a network file system. */
const stalledMs = 5 * 60_000;

/** Aborts store calls that make no progress. */
export class Watchdog implements StopSignal {
  aborted = false;
  private readonly clock: Clock;
  private readonly listeners = new Set<() => void>();
  private timer: Timer | undefined;
  private isStopped = false;

  private constructor(clock: Clock) {
    this.clock = clock;
  }

  /** `calls` passes the watchdog to the store as its signal. */
  static async watch<T>(clock: Clock, calls: (watchdog: Watchdog) => Promise<T>): Promise<T> {
    const watchdog = new Watchdog(clock);
    watchdog.restart();
    try {
      return await calls(watchdog);
    } catch (error) {
      if (!watchdog.aborted) throw error;
      throw new StoreError(
        'unreachable',
        `the store made no progress for ${stalledMs / 1000} s: ${(error as Error).message}`,
      );
    } finally {
      watchdog.isStopped = true;
      watchdog.suspend();
    }
  }

  /** Pauses the timeout while waiting for something other than the store. */
  suspend(): void {
    this.timer?.cancel();
    this.timer = undefined;
  }

  restart(): void {
    this.suspend();
    if (this.isStopped) return;
    this.timer = this.clock.schedule(stalledMs, () => {
      this.aborted = true;
      for (const listener of [...this.listeners]) listener();
    });
  }

  addEventListener(_type: 'abort', listener: () => void): void {
    this.listeners.add(listener);
  }

  removeEventListener(_type: 'abort', listener: () => void): void {
    this.listeners.delete(listener);
  }
}
