import type { Clock } from '#engine/base/clock.ts';
import type { Disk } from '#engine/base/disk.ts';
import { type ForwardedOperation, ForwardingDisk } from './forwarding-disk.ts';

export interface Stalls {
  /** The interval between stalls, and the delay before the first one. */
  readonly everyMs: number;
  readonly stallMs: number;
}

/** A disk that stalls periodically. Operations issued during a stall complete in order when it ends. */
export class StallingDisk extends ForwardingDisk {
  readonly #clock: Clock;
  readonly #stalls: Stalls;
  readonly #startMs: number;
  #held: (() => void)[] = [];
  /** Operations that had to wait. */
  stalledOperations = 0;

  constructor(inner: Disk, clock: Clock, stalls: Stalls) {
    super(inner);
    this.#clock = clock;
    this.#stalls = stalls;
    this.#startMs = clock.monotonicMs();
  }

  protected override forward(_operation: ForwardedOperation, run: () => void): void {
    const remainingMs = this.#stallLeftMs();
    if (remainingMs <= 0 && this.#held.length === 0) {
      run();
      return;
    }
    this.stalledOperations++;
    this.#held.push(run);
    if (this.#held.length === 1) this.#clock.schedule(Math.max(0, remainingMs), () => this.#release());
  }

  #stallLeftMs(): number {
    const { everyMs, stallMs } = this.#stalls;
    const period = everyMs + stallMs;
    const inPeriodMs = (this.#clock.monotonicMs() - this.#startMs) % period;
    return inPeriodMs < everyMs ? 0 : period - inPeriodMs;
  }

  #release(): void {
    const held = this.#held;
    this.#held = [];
    for (const run of held) run();
  }
}
