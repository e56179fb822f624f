/** A longer gap between two polls means that the machine was stalled, so the excess does not count. */
const maxPerLookMs = 1000;

/**
 * A timeout for waiting on real processes. It only advances while this process runs, because a suspended or overloaded
 * machine also delays the other processes.
 */
export class TimeLimit {
  #leftMs: number;
  #lastMs = performance.now();

  constructor(limitMs: number) {
    this.#leftMs = limitMs;
  }

  /** Must be polled regularly. */
  get isOver(): boolean {
    const nowMs = performance.now();
    this.#leftMs -= Math.min(nowMs - this.#lastMs, maxPerLookMs);
    this.#lastMs = nowMs;
    return this.#leftMs < 0;
  }
}
