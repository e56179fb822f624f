/** The named loads. Each gets fresh brokers, so that a broker's counters cover only that load. */
import { startBrokers, stopBrokers } from './brokers.ts';
import type { Load } from './load/load.ts';
import { loadRounds } from './load-rounds.ts';
import type { Options, WorkloadName } from './options.ts';
import { withLowRetention } from './pages.ts';
import type { Counters } from './peer/ours.ts';
import type { Progress } from './progress.ts';
import type { Measured, Rounds } from './report.ts';

type Shape = Pick<Load, 'isFetch' | 'batch' | 'connections' | 'inFlight' | 'rate'> & Partial<Pick<Load, 'partitions'>>;

const produce = { isFetch: false, connections: 4, inFlight: 10, rate: 0 };

const shapes: Partial<Record<WorkloadName, Shape>> = {
  'produce-64k': { ...produce, batch: { recordBytes: 100, batchBytes: 65_536 } },
  'produce-64k-1000': { ...produce, batch: { recordBytes: 100, batchBytes: 65_536 }, partitions: 1000 },
  'produce-1m': { ...produce, batch: { recordBytes: 1000, batchBytes: 1_000_000 } },
  'produce-10': { ...produce, batch: { recordBytes: 100, records: 10 }, inFlight: 5 },
  'produce-1': { ...produce, batch: { recordBytes: 100, records: 1 }, inFlight: 5 },
  fetch: { ...produce, isFetch: true, batch: { recordBytes: 100, batchBytes: 65_536 }, connections: 2, inFlight: 1 },
  connections: { ...produce, batch: { recordBytes: 100, records: 1 }, connections: 1000, inFlight: 5, rate: 10 },
};

export function runThroughput(workload: WorkloadName, options: Options, progress: Progress): Promise<Measured> {
  const shape = shapes[workload];
  if (shape === undefined) throw new Error(`${workload} is not a throughput workload`);
  const load: Load = {
    ...shape,
    connections: options.connections ?? shape.connections,
    inFlight: options.inFlight ?? shape.inFlight,
    partitions: shape.partitions ?? options.partitions,
    acks: options.acks,
    topicConfigs: {},
  };
  return runLoad(load, options, progress);
}

export async function runLoad(load: Load, options: Options, progress: Progress): Promise<Measured> {
  const brokers = await startBrokers(load.isFetch ? options : withLowRetention(options));
  let counters: Counters | null = null;
  let measured: Rounds;
  try {
    measured = await loadRounds(brokers, load, options, progress);
  } finally {
    counters = await stopBrokers(brokers);
  }
  return { ...measured, topicConfigs: load.topicConfigs, details: { shape: load, counters } };
}
