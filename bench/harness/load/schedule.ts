/** An open-loop schedule for one queue: records become due whether or not the cluster has accepted earlier ones. */
export class Schedule {
  /** The time between records. With an unlimited rate it is 0, and a record is due as soon as it can be sent. */
  readonly intervalMs: number;
  private readonly startMs: number;
  private endMs: number;
  private taken = 0;

  constructor(startMs: number, endMs: number, intervalMs: number) {
    this.startMs = startMs;
    this.endMs = endMs;
    this.intervalMs = intervalMs;
  }

  /** The records that are due and have not been taken. */
  dueCount(nowMs: number): number {
    if (this.intervalMs === 0) return nowMs < this.endMs ? Number.POSITIVE_INFINITY : 0;
    const count = Math.floor((Math.min(nowMs, this.endMs) - this.startMs) / this.intervalMs) + 1;
    return Math.max(0, count - this.taken);
  }

  /** When the next record is due, or the one that is `ahead` records after it. */
  dueMs(ahead = 0): number {
    return this.startMs + (this.taken + ahead) * this.intervalMs;
  }

  /** Takes `count` records, and returns the due time of the first. */
  take(count: number, nowMs: number): number {
    const firstDueMs = this.intervalMs === 0 ? nowMs : this.dueMs();
    this.taken += count;
    return firstDueMs;
  }

  /** No record becomes due after this moment. */
  endAt(nowMs: number): void {
    this.endMs = Math.min(this.endMs, nowMs);
  }

  isFinished(nowMs: number): boolean {
    return this.intervalMs === 0 ? nowMs >= this.endMs : this.dueCount(this.endMs) === 0;
  }
}
