export interface DownsampleOptions {
  /** Values that ended before this time are dropped. */
  readonly oldestMs: number;
  /** Before this time, one value is kept for each `stepMs`. */
  readonly recentMs: number;
  readonly stepMs: number;
}

/** A time series that stores only the changes. */
export class Series {
  private atMs: number[] = [];
  private values: number[] = [];

  get length(): number {
    return this.atMs.length;
  }

  /** NaN marks the start of a gap. */
  note(atMs: number, value: number): void {
    if (this.length > 0 && Object.is(this.values.at(-1), value)) return;
    this.atMs.push(atMs);
    this.values.push(value);
  }

  /** The values at these ascending times, with null in gaps. */
  at(moments: readonly number[]): (number | null)[] {
    let next = 0;
    return moments.map((moment) => {
      while (next < this.length && this.atMs[next]! <= moment) next++;
      const value = next === 0 ? Number.NaN : this.values[next - 1]!;
      return Number.isNaN(value) ? null : value;
    });
  }

  thin(thinning: DownsampleOptions): void {
    const kept = keptOf(this.atMs, thinning);
    if (kept.length === this.length) return;
    this.atMs = kept.map((index) => this.atMs[index]!);
    this.values = kept.map((index) => this.values[index]!);
  }
}

/** Selects which of these ascending times to keep: the last of each step, and all recent ones. */
export function keptOf(atMs: readonly number[], { oldestMs, recentMs, stepMs }: DownsampleOptions): number[] {
  const kept: number[] = [];
  for (let index = 0; index < atMs.length; index++) {
    const next = atMs[index + 1] ?? Number.POSITIVE_INFINITY;
    const isJoined = next < recentMs && Math.floor(next / stepMs) === Math.floor(atMs[index]! / stepMs);
    if (next > oldestMs && !isJoined) kept.push(index);
  }
  return kept;
}
