/** End-to-end latency at a fixed rate, with one producer and one consumer for each partition. */

import { runOnEachBroker } from './brokers.ts';
import { generatorRound, type RoundTimes } from './generator.ts';
import { Histogram } from './harness/load/histogram.ts';
import type { Options } from './options.ts';
import type { Progress } from './progress.ts';
import type { Figures, Measured } from './report.ts';

const recordBytes = 1000;

export function runLatency(options: Options, progress: Progress): Promise<Measured> {
  return runOnEachBroker({ rate: options.rate, recordBytes }, {}, options, progress, ({ port }) =>
    latencyRound([port], options),
  );
}

export async function latencyRound(
  ports: readonly number[],
  options: RoundTimes & Pick<Options, 'partitions' | 'rate' | 'acks'>,
): Promise<Figures> {
  const { partitions, rate, acks } = options;
  const load = { recordBytes, batchBytes: 0, partitions, producers: partitions, consumers: partitions, rate, acks };
  const latency = Histogram.of((await generatorRound(ports, load, true, options)).endToEndLatency);
  const percents = { p50: 50, p95: 95, p99: 99, 'p99.9': 99.9, max: 100 };
  return Object.fromEntries(
    Object.entries(percents).map(([name, percent]) => [`${name} us`, 1000 * latency.percentileMs(percent)]),
  );
}
