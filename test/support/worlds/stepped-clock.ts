import type { Clock, Timer } from '#engine/base/clock.ts';

/** A clock that only advances manually, and fires timers as it passes them. */
export class SteppedClock implements Clock {
  #nowMs = 0;
  #sequence = 0;
  /** Ordered by time, and then by sequence. */
  readonly #timers: { readonly atMs: number; readonly sequence: number; readonly fire: () => void }[] = [];
  readonly #wallStartMs: number;

  constructor(wallStartMs = 1_700_000_000_000) {
    this.#wallStartMs = wallStartMs;
  }

  wallMs(): number {
    return this.#wallStartMs + Math.floor(this.#nowMs);
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  schedule(delayMs: number, fire: () => void): Timer {
    const timer = { atMs: this.#nowMs + Math.max(0, delayMs), sequence: this.#sequence++, fire };
    this.#timers.splice(this.#dueCount(timer.atMs), 0, timer);
    return {
      cancel: () => {
        const index = this.#timers.indexOf(timer);
        if (index >= 0) this.#timers.splice(index, 1);
      },
    };
  }

  /** Advances the time without firing timers, so those that fall due run late. */
  stall(ms: number): void {
    this.#nowMs += ms;
  }

  /** Fires the timers that are due, but not those that they schedule. Returns whether any fired. */
  fireDue(): boolean {
    const due = this.#timers.splice(0, this.#dueCount(this.#nowMs)).sort((a, b) => a.sequence - b.sequence);
    for (const { fire } of due) fire();
    return due.length > 0;
  }

  advance(ms: number): void {
    const endMs = this.#nowMs + ms;
    while (this.#timers.length > 0 && this.#timers[0].atMs <= endMs) {
      const next = this.#timers.shift()!;
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      next.fire();
    }
    this.#nowMs = endMs;
  }

  /** The number of timers that are due at this time. */
  #dueCount(atMs: number): number {
    let [low, high] = [0, this.#timers.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#timers[middle].atMs <= atMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
