import type { Clock } from '../base/clock.ts';

/** Bytes that were not sent in this much time may be sent at once. */
const burstMs = 1000;

export function pause(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => clock.schedule(ms, resolve));
}

/** Holds all its users together to a rate. The rate may change; a wait notices that within a second. */
export class Pace {
  private readonly clock: Clock;
  private readonly bytesPerSecond: () => number;
  private askedBytes = 0;
  private allowedBytes = 0;
  private lookedMs: number;

  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.clock = clock;
    this.bytesPerSecond = bytesPerSecond;
    this.lookedMs = clock.monotonicMs();
  }

  /** Resolves when the bytes may be sent, with the time that it has waited. */
  async take(bytes: number): Promise<number> {
    this.refill();
    this.askedBytes += bytes;
    const neededBytes = this.askedBytes;
    let waitedMs = 0;
    while (this.refill() < neededBytes) {
      const ms = Math.min(1000, Math.ceil(((neededBytes - this.allowedBytes) * 1000) / this.bytesPerSecond()));
      await pause(this.clock, ms);
      waitedMs += ms;
    }
    return waitedMs;
  }

  private refill(): number {
    const nowMs = this.clock.monotonicMs();
    const bytesPerMs = this.bytesPerSecond() / 1000;
    const earnedBytes = Number.isFinite(bytesPerMs) ? (nowMs - this.lookedMs) * bytesPerMs : bytesPerMs;
    this.lookedMs = nowMs;
    this.allowedBytes = Math.min(this.allowedBytes + earnedBytes, this.askedBytes + burstMs * bytesPerMs);
    return this.allowedBytes;
  }
}
