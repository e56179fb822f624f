/** The figures of a measurement over all its rounds. */
import { Histogram } from '../load/histogram.ts';
import { spread } from './figures.ts';
import type { Figures, Measurement, Verification } from './report.ts';

export function latencyFigures({ endToEnd, produce }: NonNullable<Measurement['latency']>): Figures {
  const [histogram, acknowledged] = [Histogram.of(endToEnd), Histogram.of(produce)];
  if (acknowledged.count === 0) return {};
  if (histogram.count === 0) {
    return {
      'produce p50 ms': acknowledged.percentileMs(50),
      'produce p99 ms': acknowledged.percentileMs(99),
      'produce max ms': acknowledged.percentileMs(100),
    };
  }
  return {
    'p50 ms': histogram.percentileMs(50),
    'p99 ms': histogram.percentileMs(99),
    'p99.9 ms': histogram.percentileMs(99.9),
    'max ms': histogram.percentileMs(100),
    'produce p99 ms': acknowledged.percentileMs(99),
  };
}

/** The value of a figure in each round that has it. */
export function valuesOf({ rounds }: Measurement, figure: string): number[] {
  return rounds.flatMap(({ figures }) => (Object.hasOwn(figures, figure) ? [figures[figure]] : []));
}

/**
 * The medians across rounds. Latency percentiles cover all records instead, because a median would hide a stall in one
 * round.
 */
export function summaryOf(measurement: Measurement): Figures {
  const names = new Set(measurement.rounds.flatMap(({ figures }) => Object.keys(figures)));
  const medians = [...names].map((name) => [name, spread(valuesOf(measurement, name)).median]);
  return { ...Object.fromEntries(medians), ...(measurement.latency && latencyFigures(measurement.latency)) };
}

export function totalOf(all: readonly (Verification | undefined)[]): Verification {
  const sum = (key: keyof Verification): number => all.reduce((total, each) => total + (each?.[key] ?? 0), 0);
  const order = all.some((each) => each?.reordered !== undefined) ? { reordered: sum('reordered') } : {};
  return { records: sum('records'), lost: sum('lost'), duplicates: sum('duplicates'), ...order };
}

export function mergeLatencies(all: readonly NonNullable<Measurement['latency']>[]) {
  return {
    endToEnd: Histogram.of(...all.map(({ endToEnd }) => endToEnd)).buckets(),
    produce: Histogram.of(...all.map(({ produce }) => produce)).buckets(),
  };
}

/** Measurements that have the same key are the same test. */
export function keyOf({ name, partitionCount }: Measurement): string {
  return partitionCount === undefined ? name : `${name}, ${partitionCount.toLocaleString('en')} partitions`;
}
