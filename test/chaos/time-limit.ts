/** A gap between two looks that is longer than this was no waiting: nobody could do anything meanwhile. */
const maxPerLookMs = 1000;

/**
 * A time limit for what real processes are to do. It counts only while this process runs: a machine that is suspended,
 * or far too busy, holds up what is waited for as well.
 */
export class TimeLimit {
  #leftMs: number;
  #lastMs = performance.now();

  constructor(limitMs: number) {
    this.#leftMs = limitMs;
  }

  /** To be asked again and again. */
  get isOver(): boolean {
    const nowMs = performance.now();
    this.#leftMs -= Math.min(nowMs - this.#lastMs, maxPerLookMs);
    this.#lastMs = nowMs;
    return this.#leftMs < 0;
  }
}
