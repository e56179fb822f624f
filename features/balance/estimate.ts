/** Estimates a run's progress and remaining time. */

import { sizeText } from '../common/text/size-text.ts';
import { minMs, type ReassignmentBatch } from './batches.ts';
import { timeText } from './explain.ts';
import { sumOf } from './model.ts';

/** The observation time needed to trust a measured speed. */
const minObservedMs = 5000;
/** The decay time: an observation this old has about a third of the weight. */
const memoryMs = 120_000;

export class RunEstimate {
  private readonly batches: readonly ReassignmentBatch[];
  private at = 0;
  /** The progress of the current batch, from 0 to 1. */
  private doneFraction = 0;
  private lastObservedAtMs: number | null = null;
  private observedMs = 0;
  private observedBytes = 0;
  /** The duration of the fastest batch, which estimates the fixed overhead. */
  private overheadMs = Infinity;

  constructor(batches: readonly ReassignmentBatch[]) {
    this.batches = batches;
  }

  /** The speed is measured only between two polls of an unfinished batch. */
  copying(lackingBytes: number, nowMs: number): void {
    const { bytes, busiestBytes } = this.batches[this.at];
    const part = bytes === 0 ? 0 : Math.max(0, 1 - lackingBytes / bytes);
    if (this.lastObservedAtMs !== null && lackingBytes > 0) {
      const kept = Math.exp((this.lastObservedAtMs - nowMs) / memoryMs);
      this.observedMs = this.observedMs * kept + nowMs - this.lastObservedAtMs;
      this.observedBytes = this.observedBytes * kept + (part - this.doneFraction) * busiestBytes;
    }
    this.doneFraction = part;
    this.lastObservedAtMs = nowMs;
  }

  finishedBatch(tookMs: number, bytesPerSecond: number): void {
    const ownMs = minMs([this.batches[this.at++]], Math.max(1, this.speed(bytesPerSecond)));
    this.overheadMs = Math.min(this.overheadMs, Math.max(0, tookMs - ownMs));
    this.doneFraction = 0;
    this.lastObservedAtMs = null;
  }

  text(bytesPerSecond: number): string {
    const [done, rest] = [this.batches.slice(0, this.at), this.batches.slice(this.at)];
    const count = (some: readonly ReassignmentBatch[]): string =>
      sumOf(some, ({ moves }) => moves.length).toLocaleString('en');
    const copied = sumOf(done, ({ bytes }) => bytes) + this.doneFraction * (rest[0]?.bytes ?? 0);
    const all = sumOf(this.batches, ({ bytes }) => bytes);
    const progress = `${count(done)} of ${count(this.batches)} done, ${sizeText(copied)} of ${sizeText(all)} copied`;
    return rest.length === 0 ? progress : `${progress}, ${this.remainingText(rest, bytesPerSecond)}`;
  }

  /** The throttle, until a lower speed was observed. */
  private speed(bytesPerSecond: number): number {
    if (this.observedMs < minObservedMs) return bytesPerSecond;
    return Math.min(bytesPerSecond, (1000 * this.observedBytes) / this.observedMs);
  }

  private remainingText(rest: readonly ReassignmentBatch[], bytesPerSecond: number): string {
    const bytes = sumOf(rest, ({ busiestBytes }) => busiestBytes) - this.doneFraction * rest[0].busiestBytes;
    const overheadMs = this.at === 0 ? 0 : this.overheadMs * rest.length;
    const leftAt = (speed: number): string => timeText(Math.max(1, (1000 * bytes) / speed + overheadMs));
    const speed = this.speed(bytesPerSecond);
    if (this.observedMs < minObservedMs) return `at least ${leftAt(speed)} left`;
    if (speed <= 0) return 'no estimate: the new replicas are not catching up with their leaders';
    return `about ${leftAt(speed)} left at ${sizeText(speed)}/s`;
  }
}
