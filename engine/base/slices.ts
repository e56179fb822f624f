import type { Clock } from './clock.ts';

/** How long one slice may hold its thread. */
const sliceMs = 2;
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
 */
export class Slices {
  private readonly options: SlicesOptions;

  constructor(options: SlicesOptions) {
    this.options = options;
  }

  /** The first slice is done at once, so small work is complete, and `done` was called, when this returns. */
  run<T>(work: Iterator<void, T>, done: (result: T) => void = () => {}): void {
    const goOn = (): void => {
      const end = this.slice(work);
      if (end === null) this.options.defer(goOn);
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
      this.options.defer(() => {
        mayGoOn = this.begin();
        next();
      });
    };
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
    const endMs = lookedAtMs + sliceMs;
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
