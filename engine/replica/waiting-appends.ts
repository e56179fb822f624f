import type { Clock, Timer } from '../base/clock.ts';
import { errorCode } from '../protocol/errors.ts';
import type { Append } from './append.ts';

/** Written acks=all batches above the high watermark, in offset order. */
export class WaitingAppends {
  private readonly clock: Clock;
  private appends: Append[] = [];
  private head = 0;
  private timer: Timer | undefined;
  /**
   * When the timer fires, which is no later than the earliest deadline. It is not rescheduled when a batch completes.
   */
  private dueMs = Number.POSITIVE_INFINITY;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  get isEmpty(): boolean {
    return this.head === this.appends.length;
  }

  add(append: Append): void {
    this.insert(append);
    append.beginWait();
    if (append.timeoutMs === Number.POSITIVE_INFINITY) return;
    append.deadlineMs = this.clock.monotonicMs() + append.timeoutMs;
    if (append.deadlineMs < this.dueMs) this.arm(append.deadlineMs);
  }

  /** The position is nearly always at the end; only a retried batch has the offsets of its original. */
  private insert(append: Append): void {
    const { appends, head } = this;
    let at = appends.length;
    while (at > head && appends[at - 1]!.endOffset > append.endOffset) at -= 1;
    if (at === appends.length) appends.push(append);
    else appends.splice(at, 0, append);
  }

  /** Ends the wait of batches below the high watermark, with `code`, 0 for success. */
  reached(highWatermark: number, code: number): void {
    while (this.head < this.appends.length && this.appends[this.head]!.endOffset <= highWatermark) {
      const append = this.appends[this.head]!;
      this.head += 1;
      if (code === 0) append.succeed();
      else append.fail(code);
    }
    if (this.head === this.appends.length) {
      this.appends = [];
      this.head = 0;
    } else if (this.head > 1024) {
      this.appends = this.appends.slice(this.head);
      this.head = 0;
    }
  }

  failAll(code: number): void {
    const left = this.appends.slice(this.head);
    this.appends = [];
    this.head = 0;
    for (const append of left) append.fail(code);
  }

  /** Clients choose their own time-outs, so all batches are checked when the earliest deadline passes. */
  private expire(): void {
    this.timer = undefined;
    this.dueMs = Number.POSITIVE_INFINITY;
    const nowMs = this.clock.monotonicMs();
    const left = this.appends.slice(this.head);
    this.appends = left.filter(({ deadlineMs }) => deadlineMs > nowMs);
    this.head = 0;
    let next = Number.POSITIVE_INFINITY;
    for (const { deadlineMs } of this.appends) next = Math.min(next, deadlineMs);
    if (next !== Number.POSITIVE_INFINITY) this.arm(next);
    for (const append of left) if (append.deadlineMs <= nowMs) append.fail(errorCode.REQUEST_TIMED_OUT);
  }

  private arm(dueMs: number): void {
    this.timer?.cancel();
    this.dueMs = dueMs;
    this.timer = this.clock.schedule(Math.max(Math.ceil(dueMs - this.clock.monotonicMs()), 1), () => this.expire());
  }
}
