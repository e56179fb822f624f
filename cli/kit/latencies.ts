/** A histogram with one bucket per millisecond, which gives exact percentiles in little memory. */
export class Latencies {
  count = 0;
  sumMs = 0;
  maxMs = 0;
  private counts = new Uint32Array(1024);

  add(ms: number): void {
    const slot = Math.min(Math.max(0, Math.floor(ms)), maxMs);
    if (slot >= this.counts.length) {
      const counts = new Uint32Array(Math.min(maxMs + 1, 2 ** Math.ceil(Math.log2(slot + 1))));
      counts.set(this.counts);
      this.counts = counts;
    }
    this.counts[slot]!++;
    this.count++;
    this.sumMs += ms;
    if (ms > this.maxMs) this.maxMs = ms;
  }

  get averageMs(): number {
    return this.sumMs / this.count;
  }

  /** The latency at quantile `part`, from 0 to 1. */
  percentile(part: number): number {
    const index = Math.min(this.count - 1, Math.floor(part * this.count));
    let passed = 0;
    for (let ms = 0; ms < this.counts.length; ms++) {
      passed += this.counts[ms]!;
      if (passed > index) return ms;
    }
    return 0;
  }
}

/** Latencies are capped at about 17 minutes. */
const maxMs = 2 ** 20 - 1;
