const halfWindowMs = 15_000;

/** A sum over the last 15 to 30 seconds. */
export class RecentRate {
  private readonly createdMs: number;
  private currentSinceMs: number;
  private current = 0;
  private previous = 0;

  constructor(nowMs: number) {
    this.createdMs = nowMs;
    this.currentSinceMs = nowMs;
  }

  add(nowMs: number, amount: number): void {
    this.advance(nowMs);
    this.current += amount;
  }

  sum(nowMs: number): number {
    this.advance(nowMs);
    return this.previous + this.current;
  }

  perSecond(nowMs: number): number {
    const sum = this.sum(nowMs);
    const sinceMs = Math.max(this.createdMs, this.currentSinceMs - halfWindowMs);
    return (1000 * sum) / Math.max(1000, nowMs - sinceMs);
  }

  private advance(nowMs: number): void {
    const halves = Math.floor((nowMs - this.currentSinceMs) / halfWindowMs);
    if (halves <= 0) return;
    this.previous = halves === 1 ? this.current : 0;
    this.current = 0;
    this.currentSinceMs += halves * halfWindowMs;
  }
}
