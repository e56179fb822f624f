import type { Clock, Timer } from '../../engine/base/clock.ts';

interface Pending {
  readonly dueMs: number;
  readonly fire: () => void;
  timer: Timer;
}

/** Wraps a clock so that it can jump ahead. Timers that a jump makes due fire in order. */
export class AdvancedClock implements Clock {
  private readonly below: Clock;
  private readonly pending = new Set<Pending>();
  private offsetMs = 0;

  constructor(below: Clock) {
    this.below = below;
  }

  wallMs(): number {
    return this.below.wallMs() + this.offsetMs;
  }

  monotonicMs(): number {
    return this.below.monotonicMs() + this.offsetMs;
  }

  schedule(delayMs: number, fire: () => void): Timer {
    const entry: Pending = {
      dueMs: this.monotonicMs() + delayMs,
      fire,
      timer: this.below.schedule(delayMs, () => this.fire(entry)),
    };
    this.pending.add(entry);
    return {
      cancel: () => {
        this.pending.delete(entry);
        entry.timer.cancel();
      },
    };
  }

  /** Returns whether the clock has moved. It never goes back. */
  advanceTo(offsetMs: number): boolean {
    if (offsetMs <= this.offsetMs) return false;
    this.offsetMs = offsetMs;
    const nowMs = this.monotonicMs();
    for (const entry of [...this.pending].sort((a, b) => a.dueMs - b.dueMs)) {
      // An earlier timer may have cancelled it.
      if (!this.pending.has(entry)) continue;
      entry.timer.cancel();
      if (entry.dueMs <= nowMs) this.fire(entry);
      else entry.timer = this.below.schedule(entry.dueMs - nowMs, () => this.fire(entry));
    }
    return true;
  }

  private fire(entry: Pending): void {
    this.pending.delete(entry);
    entry.fire();
  }
}
