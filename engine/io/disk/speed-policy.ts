import { diskLimits } from '../../base/io-limits.ts';

export interface SpeedThresholds {
  /** After this many operations through the pool in a row, none of them slow, the directory is used synchronously. */
  readonly promoteAfterOperations: number;
  /** From this time on an operation counts as slow; a transfer may take longer, by its size over `bytesPerMs`. */
  readonly slowMs: number;
  readonly bytesPerMs: number;
  /** A single synchronous operation that takes this long ends synchronous use. */
  readonly stallMs: number;
  /** So many slow synchronous operations within `slowWindowMs` also end it. */
  readonly slowOperations: number;
  readonly slowWindowMs: number;
  /** How long a directory must then have no slow operation before it is used synchronously again; doubled each time. */
  readonly firstQuietMs: number;
  readonly maxQuietMs: number;
}

/**
 * Decides whether a directory responds at memory speed, so that an append may be synchronous, which takes 1 us instead
 * of 40 us through the pool. A synchronous call that stalls stops a whole thread, so the pool is used in case of doubt:
 * each directory starts there, and one that stalls now and then stays there longer each time.
 */
export class SpeedPolicy {
  readonly #thresholds: SpeedThresholds;
  #direct = false;
  #fastInARow = 0;
  #slowInWindow = 0;
  #windowEndMs = 0;
  #quietMs: number;
  #quietUntilMs = Number.NEGATIVE_INFINITY;
  #promotedAtMs = 0;

  constructor(thresholds: SpeedThresholds = diskLimits.speed) {
    this.#thresholds = thresholds;
    this.#quietMs = thresholds.firstQuietMs;
  }

  /** True while appends and reads of recent bytes may be synchronous. */
  get isDirect(): boolean {
    return this.#direct;
  }

  /** Notes an operation through the pool, timed from its start to the event of its completion. */
  pooled(durationMs: number, bytes: number, nowMs: number): void {
    if (this.#direct) return;
    if (durationMs >= this.#slowFrom(bytes)) {
      this.#fastInARow = 0;
      // A slow operation extends the quiet time only if that is still running: a slow first open is no stall.
      if (nowMs < this.#quietUntilMs) this.#quietUntilMs = nowMs + this.#quietMs;
      return;
    }
    this.#fastInARow++;
    if (this.#fastInARow < this.#thresholds.promoteAfterOperations || nowMs < this.#quietUntilMs) return;
    this.#direct = true;
    this.#promotedAtMs = nowMs;
    this.#slowInWindow = 0;
  }

  /** Notes a synchronous operation; true if it ended synchronous use. */
  direct(durationMs: number, bytes: number, nowMs: number): boolean {
    if (durationMs < this.#slowFrom(bytes)) return false;
    if (nowMs >= this.#windowEndMs) {
      this.#windowEndMs = nowMs + this.#thresholds.slowWindowMs;
      this.#slowInWindow = 0;
    }
    this.#slowInWindow++;
    const stalled = durationMs >= this.#thresholds.stallMs + bytes / this.#thresholds.bytesPerMs;
    if (!stalled && this.#slowInWindow < this.#thresholds.slowOperations) return false;
    this.#demote(nowMs);
    return true;
  }

  #demote(nowMs: number): void {
    // If the directory was fast for longer than the longest quiet time, the next quiet time is the shortest one again.
    if (nowMs - this.#promotedAtMs > this.#thresholds.maxQuietMs) this.#quietMs = this.#thresholds.firstQuietMs;
    this.#direct = false;
    this.#fastInARow = 0;
    this.#quietUntilMs = nowMs + this.#quietMs;
    this.#quietMs = Math.min(this.#quietMs * 2, this.#thresholds.maxQuietMs);
  }

  #slowFrom(bytes: number): number {
    return this.#thresholds.slowMs + bytes / this.#thresholds.bytesPerMs;
  }
}
