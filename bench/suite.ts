/** Runs the steps of a plan, one after the other. What fails is told and passed over; the rest is measured all the same. */
import { holdMemory } from './ballast.ts';
import { runCommits, runGroup } from './groups.ts';
import { runJavaTool } from './java-tools.ts';
import { runLatency } from './latency.ts';
import { loadRounds } from './load-rounds.ts';
import type { Logbook } from './logbook.ts';
import { loadOf, type Point } from './matrix/points.ts';
import { refuseMemory } from './memory-disk.ts';
import { runMicro } from './micro.ts';
import type { Options, WorkloadName } from './options.ts';
import { logRoot } from './peer/node-properties.ts';
import type { Step } from './plan.ts';
import type { Progress } from './progress.ts';
import type { Measured } from './report.ts';
import { runShare } from './share/share.ts';
import { SharedBrokers } from './shared-brokers.ts';
import { runStall } from './stall/stall.ts';
import { runMemory, runStart } from './start.ts';
import { runThroughput } from './throughput.ts';
import { measureTransactions } from './transactions.ts';

export async function runSteps(steps: readonly Step[], logbook: Logbook): Promise<void> {
  if (steps.length === 0) return;
  const { progress } = logbook;
  for (const { options } of steps) if (options.isOnDisk) refuseMemory(logRoot(options.logRoot));
  const release = await holdMemory(logRoot(steps[0].options.logRoot), steps[0].options.ballastGb);
  const shared = new SharedBrokers();
  try {
    for (const step of steps) {
      progress.begin(step.name);
      const isDone = await logbook.take(step.name, step.options, () => runStep(step, shared, progress));
      if (!isDone) await shared.stop();
    }
  } finally {
    await shared.stop();
    release();
    progress.clear();
  }
}

async function runStep(step: Step, shared: SharedBrokers, progress: Progress): Promise<Measured | null> {
  if ('point' in step.what) return runPoint(step.what.point, step.options, shared, progress);
  await shared.stop();
  return runWorkload(step.what.workload, step.options, progress);
}

async function runPoint(point: Point, options: Options, shared: SharedBrokers, progress: Progress): Promise<Measured> {
  const brokers = await shared.nodes(options, progress);
  const times = options.warmSeconds > 0 ? options : { ...options, firstRounds: 0 };
  return { ...(await loadRounds(brokers, loadOf(point), times, progress)), details: { point } };
}

function runWorkload(workload: WorkloadName, options: Options, progress: Progress): Promise<Measured | null> {
  switch (workload) {
    case 'start':
      return runStart(options, progress);
    case 'memory':
      return runMemory(options, progress);
    case 'stall':
      return runStall(options, progress);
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
