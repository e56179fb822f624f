import { runCommits, runGroup } from './groups.ts';
import { runJavaTool } from './java-tools.ts';
import { runLatency } from './latency.ts';
import { runMicro } from './micro.ts';
import { longWorkloads, nonDefaultOptions, type Options, usual, type WorkloadName, workloadNames } from './options.ts';
import type { Progress } from './progress.ts';
import type { Measured } from './report.ts';
import { runShare } from './share/share.ts';
import { runMemory, runStart } from './start.ts';
import type { Step } from './steps.ts';
import { runThroughput } from './throughput.ts';
import { measureTransactions } from './transactions.ts';

/** The full suite also measures latency at these rates. */
const otherRates = [500, 10_000, 20_000];

export function planOf(options: Options): Step[] {
  const isSuite = options.workloads.length === 0;
  const suite = workloadNames.filter((name) => options.full || !longWorkloads.includes(name));
  return [
    ...(isSuite ? suite : options.workloads).map((workload) => workloadStep(workload, options)),
    ...(isSuite && options.full ? otherRates : []).map((rate) => workloadStep('latency', { ...options, rate })),
  ].filter(({ name }) => name.includes(options.only));
}

function workloadStep(workload: WorkloadName, options: Options): Step {
  const rate = workload === 'latency' && options.rate !== usual.rate ? [`rate=${options.rate}`] : [];
  const name = [workload, ...rate, ...nonDefaultOptions(options)].join(' ');
  return { name, options, measure: (...args) => runWorkload(workload, ...args) };
}

function runWorkload(workload: WorkloadName, options: Options, progress: Progress): Promise<Measured | null> {
  switch (workload) {
    case 'start':
      return runStart(options, progress);
    case 'memory':
      return runMemory(options, progress);
    case 'latency':
      return runLatency(options, progress);
    case 'transactions':
    case 'transactions-100':
      return measureTransactions(workload, options, progress);
    case 'commits':
      return runCommits(options, progress);
    case 'group':
    case 'group-200':
    case 'group-200-consumer':
    case 'groups-10000':
    case 'groups-10000-consumer':
      return runGroup(workload, options, progress);
    case 'share':
    case 'share-10':
    case 'share-latency':
    case 'share-1000':
    case 'share-1000-waiting':
      return runShare(workload, options, progress);
    case 'micro':
      return runMicro(options, progress);
    case 'java-produce':
    case 'java-fetch':
      return runJavaTool(workload, options, progress);
    default:
      return runThroughput(workload, options, progress);
  }
}
