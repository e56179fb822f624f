import type { Clock } from './clock.ts';
import { Fifo } from './fifo.ts';
import { turnLimits } from './turn-limits.ts';

/** How many steps are made between two readings of the clock, if they are short. */
const maxStepsPerClockRead = 16;

export interface SlicesOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Runs an action after the events that are waiting now. */
  readonly defer: (run: () => void) => void;
  /** The maximum number of steps of the next slice. For tests, in which time stands still during an event. */
  readonly maxSteps?: (() => number) | undefined;
}

/**
 * Does work on very many partitions in slices, so that requests and heartbeats have their turn in between. The work is
 * a generator that yields wherever other events may come. What it has read before a `yield` may be outdated after it.
 * All waiting work shares one slice per turn, in round-robin order.
 */
export class Slices {
  private readonly options: SlicesOptions;
  private readonly waiting = new Fifo<() => void>();
  private isScheduled = false;
  /** When the running slice of the waiting work ends. */
  private endMs: number | undefined = undefined;

  constructor(options: SlicesOptions) {
    this.options = options;
  }

  /** The first slice is done at once, so small work is complete, and `done` was called, when this returns. */
  run<T>(work: Iterator<void, T>, done: (result: T) => void = () => {}): void {
    const goOn = (): void => {
      const end = this.slice(work);
      if (end === null) this.later(goOn);
      else done(end.value);
    };
    goOn();
  }

  /**
   * For a walk whose steps end in callbacks: returns a function that calls `next` at once while there is time left, and
   * otherwise after the events that are waiting.
   */
  walk(): (next: () => void) => void {
    let mayGoOn = this.begin();
    return (next) => {
      if (mayGoOn()) {
        next();
        return;
      }
      this.later(() => {
        mayGoOn = this.begin();
        next();
      });
    };
  }

  /** Calls `next` in a later turn, after the work that is waiting already. */
  readonly later = (next: () => void): void => {
    this.waiting.push(next);
    if (!this.isScheduled) this.schedule();
  };

  private schedule(): void {
    const { clock, defer } = this.options;
    const sinceMs = clock.monotonicMs();
    this.isScheduled = true;
    defer(() => this.runWaiting(sinceMs));
  }

  private runWaiting(sinceMs: number): void {
    const { clock } = this.options;
    const { sliceMs, sliceShare, maxSliceMs } = turnLimits;
    const nowMs = clock.monotonicMs();
    const endMs = nowMs + Math.min(Math.max(sliceMs, (nowMs - sinceMs) * sliceShare), maxSliceMs);
    this.endMs = endMs;
    let left = this.waiting.length;
    do this.waiting.shift()!();
    while (--left > 0 && clock.monotonicMs() < endMs);
    this.endMs = undefined;
    this.isScheduled = false;
    if (this.waiting.length > 0) this.schedule();
  }

  /** Works for one slice. Null: there is more to do. */
  private slice<T>(work: Iterator<void, T>): IteratorReturnResult<T> | null {
    const mayGoOn = this.begin();
    for (;;) {
      const step = work.next();
      if (step.done === true) return step;
      if (!mayGoOn()) return null;
    }
  }

  /** Begins a slice. The result is called after each step and tells whether there is time for another. */
  private begin(): () => boolean {
    const { clock, maxSteps } = this.options;
    let stepsLeft = maxSteps?.() ?? Number.POSITIVE_INFINITY;
    let lookedAtMs = clock.monotonicMs();
    const { sliceMs } = turnLimits;
    const endMs = this.endMs ?? lookedAtMs + sliceMs;
    let [untilLook, perLook] = [1, 1];
    return () => {
      if (--stepsLeft <= 0) return false;
      if (--untilLook > 0) return true;
      const nowMs = clock.monotonicMs();
      // Long steps are looked at one by one.
      perLook = nowMs - lookedAtMs < sliceMs / 8 ? Math.min(perLook * 2, maxStepsPerClockRead) : 1;
      untilLook = perLook;
      lookedAtMs = nowMs;
      return nowMs < endMs;
    };
  }
}
