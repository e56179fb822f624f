/** Pools the latencies of all measured rounds, for benchmarks whose rounds each report their own percentiles. */
import { type Buckets, Histogram } from './harness/load/histogram.ts';
import type { Rounds } from './report.ts';
import type { TargetName } from './target.ts';

const unitsPerMs = { 'p99 ms': 1, 'p99 us': 1000 };

export class LatencyPool {
  private readonly histograms = new Map<TargetName, Histogram>();

  /** Ignores warm-up rounds, which have negative numbers. */
  add(target: TargetName, round: number, buckets: Buckets): void {
    if (round >= 0) this.histograms.set(target, Histogram.of(this.histograms.get(target)?.buckets() ?? [], buckets));
  }

  /** Each target's p99, with the name and unit that it has in the rounds. */
  p99As(figure: keyof typeof unitsPerMs): NonNullable<Rounds['pooled']> {
    const entries = Array.from(this.histograms, ([target, histogram]) => {
      return [target, { [figure]: unitsPerMs[figure] * histogram.percentileMs(99) }];
    });
    return Object.fromEntries(entries);
  }
}

export function bucketsOf(latenciesMs: Iterable<number>): Buckets {
  const histogram = new Histogram();
  for (const ms of latenciesMs) histogram.add(ms);
  return histogram.buckets();
}
