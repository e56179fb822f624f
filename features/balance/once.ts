/** Balances a cluster once. */
import { CommandError } from '../common/command-error.ts';
import { sizeText } from '../common/text/size-text.ts';
import { batchesOf, minMs } from './batches.ts';
import { stuckSentences, summaryText, timeText, unmetGoals } from './explain.ts';
import type { BalanceGoals, BalancePlan, WeighedCluster } from './model.ts';
import { planBalance } from './planner.ts';
import type { ReassignableCluster } from './reassignable-cluster.ts';
import { ReassignmentExecutor, type ReassignmentSettings } from './reassignment-executor.ts';

/** If a leaving broker cannot be cordoned, new topics may land on it during the drain. */
const maxPasses = 5;

export interface RunSettings extends ReassignmentSettings, BalanceGoals {
  readonly sampleMs: number;
}

/** Throws CommandError for a leaving broker that the cluster does not know. */
export function planFor(cluster: WeighedCluster, goals: BalanceGoals): BalancePlan {
  const unknown = goals.leaving.find((id) => !cluster.brokers.some((broker) => broker.id === id));
  if (unknown !== undefined) throw new CommandError(`The cluster has no broker ${unknown}.`);
  return planBalance(cluster, goals);
}

export function planSummary({ moves }: Pick<BalancePlan, 'moves'>, bytesPerSecond: number): string {
  if (moves.length === 0) return 'Nothing to move.';
  const ms = minMs(batchesOf(moves, bytesPerSecond), bytesPerSecond);
  return `${summaryText(moves)}${ms === 0 ? '' : `: at least ${timeText(ms)} at ${sizeText(bytesPerSecond)}/s`}.`;
}

/** Throws CommandError unless the leaving brokers are empty in the end. */
export async function balanceOnce(cluster: ReassignableCluster, settings: RunSettings): Promise<void> {
  const { say, leaving, sampleMs } = settings;
  const executor = new ReassignmentExecutor(cluster, settings);
  await executor.finishEarlierRun(sampleMs);
  if (sampleMs > 0) say(`Measuring the traffic for ${timeText(sampleMs)}.`);
  let plan = planFor(await cluster.weigh(sampleMs), settings);
  for (let pass = 0; pass < maxPasses; pass++) {
    if (plan.stuck.length > 0) throw new CommandError(stuckSentences(plan.stuck).join('\n'));
    if (pass > 0 && plan.moves.length === 0) return;
    for (const line of [...unmetGoals(plan), planSummary(plan, settings.bytesPerSecond)]) say(line);
    await executor.execute(plan.moves);
    if (leaving.length === 0) return;
    plan = planBalance(await cluster.weigh(0), { ...settings, evensOut: false });
  }
  throw new CommandError(`New partitions keep being assigned to broker ${leaving.join(' or ')}.`);
}
