import { quotaLimits } from '../base/limits.ts';
import { textHash } from '../base/text-hash.ts';

/**
 * A cell's words: the entity that owns it (0 for none), the time until which its quota is spent, and the rate at which
 * that time was computed, as a float.
 */
const cellWords = 3;
const owner = 0;
const spentUntil = 1;
const rate = 2;
const usPerMs = 1000;

/**
 * Quota usage, shared by all of a node's threads. A cell holds the time at which its clients' usage would end at the
 * allowed rate. If that is in the future, they are throttled until then. If it is in the past, they may burst, but by
 * no more than `burstMs`.
 */
export class QuotaCells {
  private readonly cells: BigInt64Array;
  private readonly floats: Float64Array;
  readonly nowMs: () => number;
  /** The burst allowance, as a duration. */
  readonly burstMs: number;
  private readonly burstUs: bigint;

  /** `nowMs` reads a clock that all threads share. */
  constructor(buffer: SharedArrayBuffer, nowMs: () => number, burstMs: number) {
    this.cells = new BigInt64Array(buffer);
    this.floats = new Float64Array(buffer);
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
    const at = this.cellAtRate(sharedBy, nowUs, perSecond) + spentUntil;
    for (let known = Atomics.load(this.cells, at); ; ) {
      // biome-ignore lint/complexity/useMathMinMax: Math.max takes no bigints.
      const spent = (known > earliestUs ? known : earliestUs) + costUs;
      const found = Atomics.compareExchange(this.cells, at, known, spent);
      if (found === known) return this.msUntil(spent, nowUs);
      known = found;
    }
  }

  /** The remaining throttle time from earlier usage. */
  wait(sharedBy: string, perSecond?: number): number {
    const nowUs = this.nowUs();
    return this.msUntil(Atomics.load(this.cells, this.cellAtRate(sharedBy, nowUs, perSecond) + spentUntil), nowUs);
  }

  /** How much of the burst allowance is unused, as a duration. */
  unusedMs(sharedBy: string, perSecond: number): number {
    const nowUs = this.nowUs();
    const spentUs = Atomics.load(this.cells, this.cellAtRate(sharedBy, nowUs, perSecond) + spentUntil);
    return Math.min(this.burstMs, Math.max(0, Number(nowUs - spentUs) / usPerMs));
  }

  /**
   * Finds an entity's cell, and shortens its throttle time if its quota was raised. A lowered quota does not extend it,
   * because the usage was allowed at the time.
   */
  private cellAtRate(sharedBy: string, nowUs: bigint, perSecond: number | undefined): number {
    const { cells, floats } = this;
    const cell = this.cellOf(sharedBy, nowUs - this.burstUs);
    // The rate of an entity that shares another's cell says nothing about the owner's.
    if (cell < 0) return ~cell;
    const before = floats[cell + rate];
    if (perSecond === undefined || perSecond === before) return cell;
    floats[cell + rate] = perSecond;
    if (before === 0 || perSecond < before) return cell;
    for (let known = Atomics.load(cells, cell + spentUntil); known > nowUs; ) {
      const shortened = nowUs + BigInt(Math.ceil((Number(known - nowUs) * before) / perSecond));
      const found = Atomics.compareExchange(cells, cell + spentUntil, known, shortened);
      if (found === known) break;
      known = found;
    }
    return cell;
  }

  private nowUs(): bigint {
    return BigInt(Math.round(this.nowMs() * usPerMs));
  }

  private msUntil(timeUs: bigint, nowUs: bigint): number {
    return timeUs <= nowUs ? 0 : Math.ceil(Number(timeUs - nowUs) / usPerMs);
  }

  /**
   * Finds an entity's cell. A cell with a full burst allowance holds no information, so it can be reassigned. If all
   * candidate cells are in use, the entity shares one, whose position is returned as its complement.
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
    if (free === -1) return ~((first % quotaLimits.cells) * cellWords);
    this.floats[free + rate] = 0;
    Atomics.store(cells, free + owner, mark);
    Atomics.store(cells, free + spentUntil, earliestUs);
    return free;
  }
}
