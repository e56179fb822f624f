/** Reads what the OpenMessaging benchmark logs and writes. */
import { spread } from '../harness/results/figures.ts';
import type { Figures } from '../report.ts';

/**
 * The fields of the result file that are used here. Lists have one value per ten seconds. Times are in milliseconds.
 */
export interface Report {
  readonly messageSize: number;
  readonly publishRate: readonly number[];
  readonly publishErrorRate: readonly number[];
  readonly consumeRate: readonly number[];
  readonly aggregatedPublishLatency99pct: number;
  readonly aggregatedEndToEndLatency50pct: number;
  readonly aggregatedEndToEndLatency99pct: number;
  readonly aggregatedEndToEndLatency999pct: number;
}

/** `busyCores` is the brokers' CPU seconds per second. Throws if any records were rejected. */
export function figuresOf(report: Report, busyCores: number): Figures {
  const errors = Math.max(...report.publishErrorRate);
  if (errors > 0) throw new Error(`the producers had up to ${errors.toFixed(1)} errors a second`);
  // Use medians, because the first period also counts records sent while the warm-up results were aggregated.
  const rate = spread(report.publishRate).median;
  return {
    'records/s': rate,
    'consumed records/s': spread(report.consumeRate).median,
    'publish p99 ms': report.aggregatedPublishLatency99pct,
    'p50 ms': report.aggregatedEndToEndLatency50pct,
    'p99 ms': report.aggregatedEndToEndLatency99pct,
    'p99.9 ms': report.aggregatedEndToEndLatency999pct,
    'broker CPU s/GB': busyCores / ((rate * report.messageSize) / 1e9),
  };
}

/** Parses the line that the benchmark logs every ten seconds. Returns null for any other line. */
export function parseProgressLine(line: string): Figures | null {
  const found = /Pub rate +([\d.]+) msg\/s .* Pub Latency \(ms\) avg: +[\d.]+ - 50%: +[\d.]+ - 99%: +([\d.]+)/.exec(
    line,
  );
  if (found === null) return null;
  return { 'records/s': Number(found[1]), 'publish p99 ms': Number(found[2]) };
}
