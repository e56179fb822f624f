/** An ordinary company's cluster: many topics and clients, small keyed batches, and consumer groups. */
import { CommandError } from '#features/common/command-error.ts';
import type { TimingFlags, WorkloadFlags } from '../flags.ts';
import type { Workload } from '../load/workload.ts';
import { formatNumber } from '../results/figures.ts';
import type { Measurement } from '../results/report.ts';
import { workloadOf } from '../settings.ts';
import { searchAround } from './latency.ts';
import type { Runner } from './runner.ts';

const defaults = { rate: 3000, slo: { percent: 99, maxMs: 50 } };
const producersPerTopic = 5;

export interface FleetFlags extends TimingFlags, Omit<WorkloadFlags, 'rate'> {
  readonly rate?: readonly number[];
  readonly groups?: number;
}

/** Throws CommandError. */
export function fleetWorkload({ rate, slo, topics = 10, groups = 2, ...flags }: FleetFlags): Workload {
  if (flags.startAt !== undefined && (rate === undefined || slo !== undefined)) {
    throw new CommandError('--start-at needs --rate without --slo');
  }
  return workloadOf(flags, {
    topics,
    partitions: 30,
    producers: producersPerTopic * topics,
    consumers: topics,
    subscriptions: groups,
    hasGroups: true,
    hasSessions: true,
    recordBytes: 500,
    payload: { randomShare: null, isJson: true },
    isKeyed: true,
    compression: 'lz4',
    // The defaults of Apache Kafka's producer.
    batchBytes: 16_384,
    lingerMs: 5,
  });
}

/** The fixed rates also warm the clusters up for the search, and bound it. */
export async function measureFleet(runner: Runner, workload: Workload, flags: FleetFlags): Promise<void> {
  const rates = flags.rate ?? [defaults.rate];
  const slo = flags.slo ?? (flags.rate === undefined ? defaults.slo : null);
  runner.session.monitor.expectSteps(rates.length + (slo === null ? 0 : runner.session.targets.length));
  const fixed = new Map<number, Measurement[]>();
  for (const rate of rates) {
    const name = `Fleet at ${formatNumber(rate)} records/s`;
    fixed.set(rate, await runner.add({ name, kind: 'end-to-end', workload: { ...workload, rate } }));
  }
  if (slo === null) return;
  for (const [index, target] of runner.session.targets.entries()) {
    const own = new Map([...fixed].map(([rate, measurements]) => [rate, measurements[index]]));
    await runner.session.step(() => searchAround(runner, target, workload, slo, own));
  }
}
