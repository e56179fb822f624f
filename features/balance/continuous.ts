/** Keeps a cluster balanced, without moving partitions for peaks and noise. */

import { partitionName } from '#client/call-leaders.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { errorName } from '#engine/protocol/errors.ts';
import { CommandError } from '../common/command-error.ts';
import { unmetGoals } from './explain.ts';
import { type BalancePlan, measures, sumOf, type TrafficRates, type WeighedCluster } from './model.ts';
import { planSummary, type RunSettings } from './once.ts';
import { planBalance } from './planner.ts';
import type { ReassignableCluster } from './reassignable-cluster.ts';
import { ReassignmentExecutor } from './reassignment-executor.ts';

/** The weight of the newest sample in a partition's smoothed traffic. */
const newestPart = 0.3;
/** The factor by which the next check is delayed after an aborted run. */
const pauseAfterStop = 4;

/** Runs until aborted. Partitions move only for an imbalance seen in two consecutive checks. */
export async function balanceContinuously(
  cluster: ReassignableCluster,
  settings: RunSettings,
  everyMs: number,
): Promise<void> {
  const { say, signal } = settings;
  const executor = new ReassignmentExecutor(cluster, settings);
  const traffic = new SmoothedTraffic();
  let last: BalancePlan | null = null;
  let wasUneven = false;
  let lastSaid = '';
  const sayOnce = (...lines: readonly string[]): void => {
    if (lines.join('\n') !== lastSaid) say(lines.join('\n'));
    lastSaid = lines.join('\n');
  };
  const look = async (): Promise<void> => {
    // Ongoing reassignments may belong to a `node drain`. Those of a killed run complete by themselves.
    if ((await cluster.readProgress([])).moving.size > 0) return sayOnce('Waiting for ongoing reassignments.');
    await cluster.withLease(() => executor.finishEarlierRun(0));
    const plan = planBalance(traffic.add(await cluster.weigh(settings.sampleMs)), settings);
    if (signal.aborted) return;
    const isUneven = plan.moves.length > 0 && (last === null || hasClusterChanged(plan, last, settings.tolerance));
    wasUneven = isUneven && !wasUneven;
    if (!isUneven) return sayOnce(...unmetGoals({ ...plan, left: [] }), 'Nothing to move.');
    if (wasUneven)
      return sayOnce('The cluster is unbalanced. Partitions will be reassigned if it still is at the next check.');
    sayOnce(...unmetGoals(plan), planSummary(plan, settings.bytesPerSecond));
    last = null;
    await cluster.withLease(async () => {
      // Another command may have begun moves during the measurement.
      await executor.finishEarlierRun(0);
      await executor.execute(plan.moves);
    });
    last = plan;
  };
  while (!signal.aborted) {
    try {
      await look();
      await cluster.sleep(everyMs);
    } catch (error) {
      if (!isRecoverable(error)) throw error;
      sayOnce(error.message);
      wasUneven = false;
      await cluster.sleep(pauseAfterStop * everyMs);
    }
  }
}

/** Continuous balancing survives any cluster failure, but not an authentication or authorization error. */
function isRecoverable(error: unknown): error is Error {
  if (error instanceof KafkaError) return !/AUTH\w+_FAILED/.test(errorName(error.code) ?? '');
  return error instanceof CommandError || error instanceof NoResponse;
}

/**
 * Whether the cluster has changed since the last plan. If a few huge partitions make balance impossible, each sample
 * would otherwise suggest a different but equivalent layout.
 */
function hasClusterChanged({ moves, brokers }: BalancePlan, last: BalancePlan, tolerance: number): boolean {
  const isForLoad = ({ kind }: { readonly kind: string }): boolean => kind === 'imbalance' || kind === 'exchange';
  if (moves.some(({ causes }) => !causes.every(isForLoad))) return true;
  const left = new Map(last.brokers.map((each) => [each.id, each]));
  return measures.some((measure) => {
    const mean = sumOf(brokers, ({ before }) => before[measure]) / brokers.length;
    return brokers.some(({ id, before, takesPart }) => {
      const then = left.get(id);
      if (then?.takesPart !== takesPart) return true;
      return Math.abs(before[measure] - then.after[measure]) > tolerance * Math.max(mean, then.after[measure]);
    });
  });
}

/** Averages the traffic of each partition over the last few measurements. */
class SmoothedTraffic {
  private known = new Map<string, TrafficRates>();

  add({ brokers, partitions: measured }: WeighedCluster): WeighedCluster {
    const partitions = measured.map((now) => {
      const before = this.known.get(partitionName(now)) ?? now;
      const mixed = (key: keyof TrafficRates): number => before[key] + newestPart * (now[key] - before[key]);
      return { ...now, inBytesPerSecond: mixed('inBytesPerSecond'), outBytesPerSecond: mixed('outBytesPerSecond') };
    });
    this.known = new Map(partitions.map((each) => [partitionName(each), each]));
    return { brokers, partitions };
  }
}
