import { quotaLimits } from '../base/limits.ts';
import { textHash } from '../base/text-hash.ts';

/** A cell's words: the entity that owns it (0 for none), and the time until which its quota is spent. */
const cellWords = 2;
const owner = 0;
const spentUntil = 1;
const usPerMs = 1000;

/**
 * Quota usage, shared by all of a node's threads. A cell holds the time at which its clients' usage would end at the
 * allowed rate. If that is in the future, they are throttled until then. If it is in the past, they may burst, but by
 * no more than `burstMs`.
 */
export class QuotaCells {
  private readonly cells: BigInt64Array;
  readonly nowMs: () => number;
  /** The burst allowance, as a duration. */
  readonly burstMs: number;
  private readonly burstUs: bigint;

  /** `nowMs` reads a clock that all threads share. */
  constructor(buffer: SharedArrayBuffer, nowMs: () => number, burstMs: number) {
    this.cells = new BigInt64Array(buffer);
    this.nowMs = nowMs;
    this.burstMs = burstMs;
    this.burstUs = BigInt(Math.round(burstMs * usPerMs));
  }

  static allocate(): SharedArrayBuffer {
    return new SharedArrayBuffer(quotaLimits.cells * cellWords * BigInt64Array.BYTES_PER_ELEMENT);
  }

  /** Records `amount` and returns the throttle time in milliseconds. A negative amount is a refund. */
  use(sharedBy: string, amount: number, perSecond: number): number {
    const costUs = BigInt(Math.round(Math.min((amount / perSecond) * 1e6, quotaLimits.longestWaitUs)));
    const nowUs = this.nowUs();
    const earliestUs = nowUs - this.burstUs;
    const at = this.cellOf(sharedBy, earliestUs) + spentUntil;
    for (let known = Atomics.load(this.cells, at); ; ) {
      const spent = (known > earliestUs ? known : earliestUs) + costUs;
      const found = Atomics.compareExchange(this.cells, at, known, spent);
      if (found === known) return this.msUntil(spent, nowUs);
      known = found;
    }
  }

  /** The remaining throttle time from earlier usage. */
  wait(sharedBy: string): number {
    const nowUs = this.nowUs();
    return this.msUntil(Atomics.load(this.cells, this.cellOf(sharedBy, nowUs - this.burstUs) + spentUntil), nowUs);
  }

  private nowUs(): bigint {
    return BigInt(Math.round(this.nowMs() * usPerMs));
  }

  private msUntil(timeUs: bigint, nowUs: bigint): number {
    return timeUs <= nowUs ? 0 : Math.ceil(Number(timeUs - nowUs) / usPerMs);
  }

  /**
   * Finds an entity's cell. A cell with a full burst allowance holds no information, so it can be reassigned. If all
   * candidate cells are in use, the entity shares one.
   */
  private cellOf(sharedBy: string, earliestUs: bigint): number {
    const { cells } = this;
    const first = textHash(sharedBy);
    const mark = (BigInt(first) << 31n) | BigInt(textHash(`${sharedBy} `) >>> 1) | 1n;
    let free = -1;
    for (let step = 0; step < quotaLimits.placesOfCell; step++) {
      const at = ((first + step) % quotaLimits.cells) * cellWords;
      const found = Atomics.load(cells, at + owner);
      if (found === mark) return at;
      if (free === -1 && (found === 0n || Atomics.load(cells, at + spentUntil) <= earliestUs)) free = at;
    }
    if (free === -1) return (first % quotaLimits.cells) * cellWords;
    Atomics.store(cells, free + owner, mark);
    Atomics.store(cells, free + spentUntil, earliestUs);
    return free;
  }
}
