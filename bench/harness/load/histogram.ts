/** Latencies in buckets that are at most 0.8% wide. Histograms of several threads or hosts add up without loss. */

const bucketsPerOctave = 128;
/** Values below this many microseconds have a bucket each. */
const exactUs = 2 * bucketsPerOctave;
/** Latencies are capped at about 35 minutes. */
const maxUs = 2 ** 31 - 1;

/** The buckets that are not empty: the lower bound in microseconds, and the count. */
export type Buckets = readonly (readonly number[])[];

export class Histogram {
  count = 0;
  private readonly counts = new Float64Array(indexOf(maxUs) + 1);

  static of(...parts: readonly Buckets[]): Histogram {
    const histogram = new Histogram();
    for (const buckets of parts) for (const [us, count] of buckets) histogram.addUs(us, count);
    return histogram;
  }

  add(ms: number): void {
    this.addUs(ms * 1000, 1);
  }

  /** Adds `count` latencies, of which the first is `firstMs` and each further one is `stepMs` shorter. */
  addSeries(firstMs: number, stepMs: number, count: number): void {
    const stepUs = stepMs * 1000;
    for (let added = 0; added < count; ) {
      const us = firstMs * 1000 - added * stepUs;
      const isLast = stepUs === 0 || us < 1;
      const fitting = isLast ? count : Math.floor((us - lowerBoundOf(indexOf(us))) / stepUs) + 1;
      const taken = Math.min(fitting, count - added);
      this.addUs(us, taken);
      added += taken;
    }
  }

  /** The latency at a percentile, rounded up to the end of its bucket. NaN if the histogram is empty. */
  percentileMs(percent: number): number {
    const rank = Math.max(1, Math.ceil((percent / 100) * this.count - 1e-6));
    let passed = 0;
    for (let index = 0; index < this.counts.length; index++) {
      passed += this.counts[index];
      if (passed >= rank) return lowerBoundOf(index + 1) / 1000;
    }
    return Number.NaN;
  }

  buckets(): Buckets {
    const buckets: number[][] = [];
    this.counts.forEach((count, index) => {
      if (count > 0) buckets.push([lowerBoundOf(index), count]);
    });
    return buckets;
  }

  private addUs(us: number, count: number): void {
    this.counts[indexOf(us)] += count;
    this.count += count;
  }
}

function indexOf(us: number): number {
  const whole = Math.min(maxUs, Math.max(0, Math.floor(us)));
  if (whole < exactUs) return whole;
  const shift = 24 - Math.clz32(whole);
  return shift * bucketsPerOctave + (whole >>> shift);
}

function lowerBoundOf(index: number): number {
  if (index < exactUs) return index;
  const shift = Math.floor(index / bucketsPerOctave) - 1;
  return (index - shift * bucketsPerOctave) * 2 ** shift;
}
