/** The classic replicated load: keyed records, which spread over all partitions and so travel in small batches. */
import { CommandError } from '#features/common/command-error.ts';
import type { TimingFlags, WorkloadFlags } from '../flags.ts';
import type { Workload } from '../load/workload.ts';
import { formatNumber } from '../results/figures.ts';
import { workloadOf } from '../settings.ts';
import type { Runner } from './runner.ts';

/** The batch size and the linger are the defaults of Apache Kafka's producer. */
const defaults = { partitions: 100, isKeyed: true, hasSessions: true, batchBytes: 16_384, lingerMs: 5, rate: 5000 };

/** Throws CommandError. */
export function keyedWorkload({ rate = defaults.rate, ...flags }: WorkloadFlags & TimingFlags): Workload {
  if (flags.startAt !== undefined) throw new CommandError('--start-at cannot be used with `keyed` or `durable`');
  return workloadOf({ ...flags, rate }, defaults);
}

/** The same load on a topic whose records are on disk before they are acknowledged. Throws CommandError. */
export function durableWorkload(flags: WorkloadFlags & TimingFlags): Workload {
  return { ...keyedWorkload(flags), topicConfigs: { 'flush.messages': '1' } };
}

/** The fixed rate comes first, because its many small requests need the longer warm-up. */
export async function measureKeyed(runner: Runner, workload: Workload, records = 'Keyed records'): Promise<void> {
  const kind = 'end-to-end';
  runner.session.monitor.expectSteps(2);
  await runner.add({ name: `${records} at ${formatNumber(workload.rate!)} records/s`, kind, workload });
  await runner.add({ name: `${records} at the highest rate`, kind, workload: { ...workload, rate: null } });
}
