import { limits } from '../base/limits.ts';

/** `max.connection.creation.rate` if it is not set: no limit. */
const unbounded = 0x7fffffff;
const usPerMs = 1000;

/**
 * Limits the connection creation rate across all shards. Each connection reserves the next time slot in a shared word,
 * and waits for it. Unused slots accumulate for a while, which allows bursts.
 */
export class ConnectionRate {
  /** The next time slot, in microseconds on the clock that all shards share. */
  private readonly next: BigInt64Array;
  private readonly nowMs: () => number;

  constructor(buffer: SharedArrayBuffer, nowMs: () => number) {
    this.next = new BigInt64Array(buffer);
    this.nowMs = nowMs;
  }

  static allocate(): SharedArrayBuffer {
    return new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT);
  }

  /**
   * Reserves a time slot, and returns the delay until it. Returns -1 without reserving if the delay is too long, since
   * a flood would otherwise delay later connections for hours.
   *
   * @param burstMs how long unused slots accumulate.
   */
  take(perSecond: number, burstMs: number): number {
    if (perSecond >= unbounded) return 0;
    const nowUs = Math.round(this.nowMs() * usPerMs);
    // The rate is at least one per second, even if it is configured as zero.
    const turnUs = BigInt(Math.round((1000 * usPerMs) / Math.max(perSecond, 1)));
    const earliestUs = BigInt(nowUs - burstMs * usPerMs);
    for (let known = Atomics.load(this.next, 0); ; ) {
      const turn = known > earliestUs ? known : earliestUs;
      const waitMs = Math.max(0, (Number(turn) - nowUs) / usPerMs);
      if (waitMs > limits.connectionWaitMs) return -1;
      const found = Atomics.compareExchange(this.next, 0, known, turn + turnUs);
      if (found === known) return waitMs;
      known = found;
    }
  }
}
