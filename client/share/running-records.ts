import { Fifo } from '#engine/base/fifo.ts';
import { monotonicMs, setImmediate } from '../timers.ts';
import type { HeldRecord, RecordOutcome } from './held-record.ts';

export interface RunListener {
  /** Must not reject. */
  handle(held: HeldRecord): Promise<RecordOutcome>;
  /** Called once for a handler that has run for ten lock durations. */
  slow(held: HeldRecord, runningMs: number): void;
  /** A slot is free, or there is something to send. */
  changed(): void;
}

/** After starting handlers for this long, the worker pauses to send acknowledgements and renewals. */
const sliceMs = 20;
/** An unresponsive leader delays the next handler by at most this. */
const maxPauseMs = 250;
/** After this many lock durations, a handler may be hung. */
const slowAfterLocks = 10;

/** The records that occupy a worker's slots. Starts their handlers in order, and renews their locks. */
export class RunningRecords {
  readonly all = new Set<HeldRecord>();
  private readonly waiting = new Fifo<HeldRecord>();
  private readonly listener: RunListener;
  /** Null until the first handler of a slice starts. */
  private sliceEndMs: number | null = null;
  /** Null unless the waiting handlers are paused. */
  private pausedAtMs: number | null = null;
  private suspect: HeldRecord | undefined;

  constructor(listener: RunListener) {
    this.listener = listener;
  }

  get hasWaiting(): boolean {
    return this.waiting.length > 0;
  }

  /** Whether a suspect record is running exclusively. Exclusivity ends once its handler appears hung. */
  isExclusive(nowMs: number): boolean {
    return this.suspect !== undefined && !hasRunFor(this.suspect, slowAfterLocks, nowMs);
  }

  /** Whether a suspect record may start. It does not wait for long handlers, which might never finish. */
  isDrained(nowMs: number): boolean {
    return !this.isExclusive(nowMs) && this.all.values().every((held) => hasRunFor(held, 1, nowMs));
  }

  add(held: HeldRecord): void {
    if (!this.hasWaiting) this.sliceEndMs = null;
    if (held.record.isSuspect) this.suspect = held;
    this.all.add(held);
    this.waiting.push(held);
    // Start each handler in its own callback, so that its microtasks run before the next one starts.
    setImmediate(this.startNext);
  }

  /** Starts no handler until the brokers have the pending acknowledgements. */
  pause(nowMs: number): void {
    this.pausedAtMs = nowMs;
    this.renewLocks(nowMs);
    this.listener.changed();
  }

  /** Ends a pause if the acknowledgements are settled, or take too long. */
  resume(isSettled: boolean, nowMs: number): void {
    if (this.pausedAtMs === null || (!isSettled && nowMs - this.pausedAtMs < maxPauseMs)) return;
    this.pausedAtMs = null;
    this.sliceEndMs = null;
    for (let count = this.waiting.length; count > 0; count--) setImmediate(this.startNext);
  }

  renewLocks(nowMs: number): void {
    for (const held of this.all) {
      held.renewLockIfDue(nowMs);
      if (held.wasReportedSlow || !hasRunFor(held, slowAfterLocks, nowMs)) continue;
      held.wasReportedSlow = true;
      this.listener.slow(held, nowMs - held.startedAtMs);
    }
  }

  private readonly startNext = (): void => {
    if (this.pausedAtMs !== null || !this.hasWaiting) return;
    const nowMs = monotonicMs();
    this.sliceEndMs ??= nowMs + sliceMs;
    if (nowMs > this.sliceEndMs) {
      this.pause(nowMs);
      return;
    }
    const held = this.waiting.shift()!;
    held.startedAtMs = nowMs;
    if (!held.isHeld(nowMs)) {
      this.remove(held);
      return;
    }
    void this.listener.handle(held).then((outcome) => {
      held.finish(outcome, monotonicMs());
      this.remove(held);
    });
    if (!this.hasWaiting) this.listener.changed();
  };

  private remove(held: HeldRecord): void {
    this.all.delete(held);
    if (this.suspect === held) this.suspect = undefined;
    this.listener.changed();
  }
}

function hasRunFor(held: HeldRecord, lockCount: number, nowMs: number): boolean {
  return nowMs - held.startedAtMs > lockCount * held.lock.durationMs;
}
