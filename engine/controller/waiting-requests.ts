import type { Offset } from '../base/brands.ts';
import type { Clock, Timer } from '../base/clock.ts';

/** How a wait ended. */
export type WaitOutcome = 'reached' | 'timed-out' | 'resigned';

interface Waiting {
  /** The offset that must be reached. */
  readonly offset: Offset;
  readonly done: (end: WaitOutcome) => void;
  timer: Timer | null;
}

/**
 * Requests whose records are written. Each waits until a position, such as the committed offset, reaches its last
 * record.
 */
export class WaitingRequests {
  readonly #clock: Clock;
  readonly #waiting = new Set<Waiting>();
  #reached: Offset = -1;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#waiting.size;
  }

  /** Calls `done` once; at once if `offset` is reached already. */
  wait(offset: Offset, timeoutMs: number, done: (end: WaitOutcome) => void): void {
    if (offset <= this.#reached) {
      done('reached');
      return;
    }
    const waiting: Waiting = { offset, done, timer: null };
    this.#waiting.add(waiting);
    if (timeoutMs !== Number.POSITIVE_INFINITY) {
      waiting.timer = this.#clock.schedule(timeoutMs, () => this.#end(waiting, 'timed-out'));
    }
  }

  /** Completes all requests that wait for an offset up to and including `offset`. */
  reached(offset: Offset): void {
    if (offset <= this.#reached) return;
    this.#reached = offset;
    for (const waiting of [...this.#waiting]) if (waiting.offset <= offset) this.#end(waiting, 'reached');
  }

  resigned(): void {
    for (const waiting of [...this.#waiting]) this.#end(waiting, 'resigned');
  }

  #end(waiting: Waiting, end: WaitOutcome): void {
    if (!this.#waiting.delete(waiting)) return;
    waiting.timer?.cancel();
    waiting.done(end);
  }
}
