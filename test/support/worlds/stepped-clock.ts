import type { Clock, Timer } from '#engine/base/clock.ts';

/** A clock that only advances manually, and fires timers as it passes them. */
export class SteppedClock implements Clock {
  #nowMs = 0;
  #sequence = 0;
  #timers: { readonly atMs: number; readonly sequence: number; readonly fire: () => void }[] = [];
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
    this.#timers.push(timer);
    return {
      cancel: () => {
        this.#timers = this.#timers.filter((each) => each !== timer);
      },
    };
  }

  /** Advances the time without firing timers, so those that fall due run late. */
  stall(ms: number): void {
    this.#nowMs += ms;
  }

  /** Fires the timers that are due, but not those that they schedule. Returns whether any fired. */
  fireDue(): boolean {
    const due = this.#timers.filter((each) => each.atMs <= this.#nowMs);
    this.#timers = this.#timers.filter((each) => !due.includes(each));
    for (const { fire } of due) fire();
    return due.length > 0;
  }

  advance(ms: number): void {
    const endMs = this.#nowMs + ms;
    for (;;) {
      const due = this.#timers.filter((each) => each.atMs <= endMs);
      if (due.length === 0) break;
      const next = due.reduce((a, b) => (b.atMs < a.atMs || (b.atMs === a.atMs && b.sequence < a.sequence) ? b : a));
      this.#timers = this.#timers.filter((each) => each !== next);
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      next.fire();
    }
    this.#nowMs = endMs;
  }
}
