/** The window for quantiles and ratios, and the interval between snapshots of the sums. */
const windowMs = 300_000;
export const noteIntervalMs = 30_000;

/** Monotonic sums by key: histogram buckets or durations. */
export type Sums = ReadonlyMap<number, Float64Array>;

/** Computes the increase of sums over the last five minutes, or since startup if that is shorter. */
export class RecentSums {
  private samples: { readonly atMs: number; readonly sums: Sums }[] = [];

  /** To be called every `noteIntervalMs`; `sums` must not change afterwards. */
  note(atMs: number, sums: Sums): void {
    // Keep the newest snapshot from before the window as its baseline.
    while (this.samples.length > 1 && this.samples[1]!.atMs <= atMs - windowMs) this.samples.shift();
    this.samples.push({ atMs, sums });
  }

  /** The length of the window, but at least a second. */
  seconds(nowMs: number): number {
    return Math.max(1, (nowMs - (this.samples[0]?.atMs ?? nowMs)) / 1000);
  }

  /** The increase of one sum within the window. */
  since(key: number, now: Float64Array): Float64Array {
    const before = this.samples[0]?.sums.get(key);
    return before === undefined ? now : now.map((value, index) => value - before[index]!);
  }
}
