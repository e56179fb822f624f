import { Backoff } from '../../base/backoff.ts';
import { diskLimits } from '../../base/io-limits.ts';

export interface SpeedThresholds {
  /** The duration at which an operation counts as slow. A transfer is also allowed its size divided by `bytesPerMs`. */
  readonly slowMs: number;
  readonly bytesPerMs: number;
  /** Direct writes end when slow operations add up to this time within `slowWindowMs`. */
  readonly stallMs: number;
  readonly slowWindowMs: number;
  /** How long a directory must go without a slow write before direct writes resume. It doubles with each stall. */
  readonly firstQuietMs: number;
  readonly maxQuietMs: number;
  /** This many bytes within `bulkWindowMs` also end direct writes, for `firstQuietMs`. */
  readonly bulkBytes: number;
  readonly bulkWindowMs: number;
}

const longAgo = Number.NEGATIVE_INFINITY;

/**
 * Decides whether a shard may write to a directory itself, which is cheapest but has no deadline. It may not after the
 * directory has stalled, or while so much is written that write-back can stall it (docs/decisions/0021).
 */
export class SpeedPolicy {
  private readonly thresholds: SpeedThresholds;
  private slowSumMs = 0;
  private slowWindowEndMs = longAgo;
  private readonly cooldown: Backoff;
  private cooldownUntilMs = longAgo;
  private bulkSumBytes = 0;
  private bulkWindowEndMs = longAgo;
  private bulkUntilMs = longAgo;

  constructor(thresholds: SpeedThresholds = diskLimits.speed) {
    this.thresholds = thresholds;
    this.cooldown = new Backoff(thresholds.firstQuietMs, thresholds.maxQuietMs);
  }

  isDirect(nowMs: number): boolean {
    return nowMs >= this.cooldownUntilMs && !this.isBulk(nowMs);
  }

  isBulk(nowMs: number): boolean {
    return nowMs < this.bulkUntilMs;
  }

  /** Notes bytes that are about to be written. */
  writing(bytes: number, nowMs: number): void {
    if (nowMs >= this.bulkWindowEndMs) {
      this.bulkWindowEndMs = nowMs + this.thresholds.bulkWindowMs;
      this.bulkSumBytes = 0;
    }
    this.bulkSumBytes += bytes;
    if (this.bulkSumBytes >= this.thresholds.bulkBytes) this.bulkUntilMs = nowMs + this.thresholds.firstQuietMs;
  }

  /** Notes how long a write on another thread has waited for the disk. */
  offloaded(blockedMs: number, bytes: number, nowMs: number): void {
    if (this.isSlow(blockedMs, bytes) && !this.isDirect(nowMs)) this.cooldownUntilMs = nowMs + this.cooldown.delayMs;
  }

  /** Notes an operation on this thread. Returns true if it ends direct writes. */
  direct(durationMs: number, bytes: number, nowMs: number): boolean {
    if (!this.isSlow(durationMs, bytes)) return false;
    const { slowWindowMs, stallMs, maxQuietMs } = this.thresholds;
    if (nowMs >= this.slowWindowEndMs) {
      this.slowWindowEndMs = nowMs + slowWindowMs;
      this.slowSumMs = 0;
    }
    this.slowSumMs += durationMs;
    if (this.slowSumMs < stallMs) return false;
    this.slowSumMs = 0;
    // Short delays may come from a busy CPU, so only a repeated long one lengthens the quiet time.
    const isRepeated = durationMs >= stallMs && nowMs - this.cooldownUntilMs <= maxQuietMs;
    if (isRepeated) this.cooldown.grow();
    else this.cooldown.reset();
    this.cooldownUntilMs = nowMs + this.cooldown.delayMs;
    return true;
  }

  private isSlow(durationMs: number, bytes: number): boolean {
    return durationMs >= this.thresholds.slowMs + bytes / this.thresholds.bytesPerMs;
  }
}
