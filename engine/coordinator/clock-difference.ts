import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';

/** Commits are sampled over this window, because a single late commit does not indicate clock skew. */
const windowMs = 5000;
const minCommitsPerWindow = 3;
const toleratedMs = 1000;

interface Window {
  readonly beganMs: number;
  readonly firstTimestampMs: number;
  commits: number;
  /** This node's time at a commit minus the batch's timestamp, which is the clock skew plus the replication delay. */
  minMs: number;
}

/**
 * Warns if this node's clock and the active controller's differ. The controller writes its time into every batch of the
 * metadata log, and writes a batch at least twice a second.
 */
export class ClockDifference {
  readonly #clock: Clock;
  readonly #logger: Logger;
  #window: Window | null = null;
  #reportedDifferenceMs = 0;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Records the commit of a batch with the controller's timestamp. */
  committed(timestampMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    const differenceMs = this.#clock.wallMs() - timestampMs;
    this.#window ??= { beganMs: nowMs, firstTimestampMs: timestampMs, commits: 0, minMs: Number.POSITIVE_INFINITY };
    const window = this.#window;
    window.commits += 1;
    window.minMs = Math.min(window.minMs, differenceMs);
    const elapsedMs = nowMs - window.beganMs;
    if (elapsedMs < windowMs) return;
    this.#window = null;
    // A node that is catching up reads old records faster than they were written.
    const isLive = Math.abs(timestampMs - window.firstTimestampMs - elapsedMs) < elapsedMs / 5;
    if (isLive && window.commits >= minCommitsPerWindow) this.#compare(window.minMs);
  }

  #compare(differenceMs: number): void {
    const isWrong = Math.abs(differenceMs) > toleratedMs;
    if (!isWrong) this.#reportedDifferenceMs = 0;
    if (!isWrong || Math.abs(differenceMs - this.#reportedDifferenceMs) < toleratedMs) return;
    this.#reportedDifferenceMs = differenceMs;
    const seconds = (Math.abs(differenceMs) / 1000).toFixed(1);
    const side = differenceMs > 0 ? 'ahead of' : 'behind';
    this.#logger.warn({ differenceMs }, `this node's clock is ${seconds} s ${side} the active controller's`);
  }
}
