import type { Clock } from './clock.ts';
import { Fifo } from './fifo.ts';
import { turnLimits } from './turn-limits.ts';

/** The maximum number of short steps between clock reads. */
const maxStepsPerClockRead = 16;

export interface SlicesOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Runs an action after the events that are waiting now. */
  readonly defer: (run: () => void) => void;
  /** Limits the steps of the next slice. For tests, whose clock does not advance during an event. */
  readonly maxSteps?: (() => number) | undefined;
}

/**
 * Time-slices work on many partitions, so that requests and heartbeats are handled in between. The work is a generator
 * that yields wherever other events may run, so state read before a `yield` may be stale afterwards. All queued work
 * shares one slice per turn, in round-robin order.
 */
export class Slices {
  private readonly options: SlicesOptions;
  private readonly waiting = new Fifo<() => void>();
  private isScheduled = false;
  /** The deadline of the current shared slice. */
  private endMs: number | undefined = undefined;

  constructor(options: SlicesOptions) {
    this.options = options;
  }

  /** Runs the first slice synchronously, so a small task completes and calls `done` before this returns. */
  run<T>(work: Iterator<void, T>, done: (result: T) => void = () => {}): void {
    const goOn = (): void => {
      const end = this.slice(work);
      if (end === null) this.later(goOn);
      else done(end.value);
    };
    goOn();
  }

  /**
   * For callback-based iteration. The returned function calls `next` synchronously while the slice has time left, and
   * otherwise after the pending events.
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

  /** Runs one slice. Returns null if the work is unfinished. */
  private slice<T>(work: Iterator<void, T>): IteratorReturnResult<T> | null {
    const mayGoOn = this.begin();
    for (;;) {
      const step = work.next();
      if (step.done === true) return step;
      if (!mayGoOn()) return null;
    }
  }

  /** Starts a slice. Call the returned function after each step to check whether there is time for another. */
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
      // If steps are slow, read the clock after each one.
      perLook = nowMs - lookedAtMs < sliceMs / 8 ? Math.min(perLook * 2, maxStepsPerClockRead) : 1;
      untilLook = perLook;
      lookedAtMs = nowMs;
      return nowMs < endMs;
    };
  }
}
