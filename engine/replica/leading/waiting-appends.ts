import type { Clock, Timer } from '../../base/clock.ts';
import { Fifo } from '../../base/fifo.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { Append } from '../appending/append.ts';

/** Written batches that wait for the high watermark or for a flush, in offset order. */
export class WaitingAppends {
  private readonly clock: Clock;
  private readonly appends = new Fifo<Append>();
  private timer: Timer | undefined;
  /**
   * When the timer fires, which is no later than the earliest deadline. It is not rescheduled when a batch completes.
   */
  private dueMs = Number.POSITIVE_INFINITY;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  get isEmpty(): boolean {
    return this.appends.length === 0;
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
    const { appends } = this;
    const newest = appends.newest();
    if (newest === undefined || newest.endOffset <= append.endOffset) appends.push(append);
    else this.insertEarlier(append);
  }

  private insertEarlier(append: Append): void {
    const { appends } = this;
    const later: Append[] = [];
    for (; (appends.newest()?.endOffset ?? -1) > append.endOffset; appends.pop()) later.push(appends.newest()!);
    appends.push(append);
    while (later.length > 0) appends.push(later.pop()!);
  }

  /** Ends the wait of batches below the high watermark, with `code`, 0 for success. */
  reached(highWatermark: number, code: number): void {
    const { appends } = this;
    while (appends.length > 0 && appends.first!.endOffset <= highWatermark) {
      const append = appends.shift()!;
      if (code === 0) append.succeed();
      else append.fail(code);
    }
  }

  failAll(code: number): void {
    for (const append of this.takeAll()) append.fail(code);
  }

  private takeAll(): Append[] {
    return Array.from({ length: this.appends.length }, () => this.appends.shift()!);
  }

  /** Clients choose their own time-outs, so all batches are checked when the earliest deadline passes. */
  private expire(): void {
    this.timer = undefined;
    this.dueMs = Number.POSITIVE_INFINITY;
    const nowMs = this.clock.monotonicMs();
    const expired: Append[] = [];
    let next = Number.POSITIVE_INFINITY;
    for (const append of this.takeAll()) {
      if (append.deadlineMs <= nowMs) expired.push(append);
      else {
        this.appends.push(append);
        next = Math.min(next, append.deadlineMs);
      }
    }
    if (next !== Number.POSITIVE_INFINITY) this.arm(next);
    for (const append of expired) append.fail(errorCode.REQUEST_TIMED_OUT);
  }

  private arm(dueMs: number): void {
    this.timer?.cancel();
    this.dueMs = dueMs;
    this.timer = this.clock.schedule(Math.max(Math.ceil(dueMs - this.clock.monotonicMs()), 1), () => this.expire());
  }
}
