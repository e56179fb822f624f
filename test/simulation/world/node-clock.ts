import type { Clock, Timer } from '#engine/base/clock.ts';
import type { ProcessLife } from './process-life.ts';
import type { Scheduler } from './scheduler.ts';

const wallStartMs = 1_700_000_000_000;
/** The tolerance for floating-point rounding errors. */
const roundingMs = 1e-6;

/** A machine's clock drift and skew, which persist across process restarts. */
export interface ClockSkew {
  /** The relative speed of the monotonic clock. */
  rate: number;
  /** The skew of the wall clock. */
  wallOffsetMs: number;
}

/** A process's monotonic clock, which may drift, and its wall clock, which may jump. */
export class NodeClock implements Clock {
  readonly #scheduler: Scheduler;
  readonly #life: ProcessLife;
  readonly #time: ClockSkew;
  #baseMs: number;
  #sinceMs: number;
  #rate: number;

  constructor(scheduler: Scheduler, life: ProcessLife, time: ClockSkew, startMs = 0) {
    this.#baseMs = startMs;
    this.#scheduler = scheduler;
    this.#life = life;
    this.#time = time;
    this.#sinceMs = scheduler.nowMs;
    this.#rate = time.rate;
  }

  wallMs(): number {
    return wallStartMs + Math.floor(this.#scheduler.nowMs + this.#time.wallOffsetMs);
  }

  monotonicMs(): number {
    if (this.#rate !== this.#time.rate) {
      this.#baseMs = this.#reading();
      this.#sinceMs = this.#scheduler.nowMs;
      this.#rate = this.#time.rate;
    }
    return this.#reading();
  }

  #reading(): number {
    return this.#baseMs + (this.#scheduler.nowMs - this.#sinceMs) * this.#rate;
  }

  schedule(delayMs: number, fire: () => void): Timer {
    // A delay that is only a rounding error would not advance the time, so its caller would wait again for ever.
    const dueMs = this.monotonicMs() + (delayMs > 0 ? Math.max(roundingMs, delayMs) : 0);
    let isCancelled = false;
    let waiting: Timer | null = null;
    const wait = (): void => {
      const remainingMs = Math.max(0, dueMs - this.monotonicMs());
      waiting = this.#scheduler.after(remainingMs / this.#time.rate, () => this.#life.enter(due));
    };
    const due = (): void => {
      if (isCancelled) return;
      // The clock may have slowed down meanwhile.
      if (this.monotonicMs() < dueMs - roundingMs) wait();
      else fire();
    };
    wait();
    return {
      cancel: () => {
        isCancelled = true;
        waiting?.cancel();
      },
    };
  }
}
