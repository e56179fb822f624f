import type { Clock, Timer } from '#engine/base/clock.ts';

interface PendingTimer {
  readonly dueMs: number;
  readonly fire: () => void;
  timer: Timer;
}

/** Wraps a clock so that it can jump ahead. Timers that a jump makes due fire in order. */
export class AdvancedClock implements Clock {
  private readonly inner: Clock;
  private readonly pending = new Set<PendingTimer>();
  private offsetMs = 0;

  constructor(below: Clock) {
    this.inner = below;
  }

  wallMs(): number {
    return this.inner.wallMs() + this.offsetMs;
  }

  monotonicMs(): number {
    return this.inner.monotonicMs() + this.offsetMs;
  }

  schedule(delayMs: number, fire: () => void): Timer {
    const entry: PendingTimer = {
      dueMs: this.monotonicMs() + delayMs,
      fire,
      timer: this.inner.schedule(delayMs, () => this.fire(entry)),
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
      else entry.timer = this.inner.schedule(entry.dueMs - nowMs, () => this.fire(entry));
    }
    return true;
  }

  private fire(entry: PendingTimer): void {
    this.pending.delete(entry);
    entry.fire();
  }
}
