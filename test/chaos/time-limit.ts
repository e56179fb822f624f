/** A longer gap between two polls means that the machine was stalled, so the excess does not count. */
const maxPerLookMs = 1000;

/**
 * A timeout for waiting on real processes. It only advances while this process runs, because a suspended or overloaded
 * machine also delays the other processes.
 */
export class TimeLimit {
  #remainingMs: number;
  #lastMs = performance.now();

  constructor(limitMs: number) {
    this.#remainingMs = limitMs;
  }

  /** Must be polled regularly. */
  get isOver(): boolean {
    const nowMs = performance.now();
    this.#remainingMs -= Math.min(nowMs - this.#lastMs, maxPerLookMs);
    this.#lastMs = nowMs;
    return this.#remainingMs < 0;
  }
}
