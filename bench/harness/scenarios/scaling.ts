/** `millrace bench scaling`: the keyed load at its highest rate, with more shards in each step. */
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { availableMemory } from '#engine/io/available-memory.ts';
import { shardsThatFit } from '#engine/metadata/config/broker-config.ts';
import { CommandError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import type { TargetFlags, TimingFlags, WorkloadFlags } from '../flags.ts';
import type { Workload } from '../load/workload.ts';
import { busyCoresFigure } from '../results/scaling.ts';
import type { OwnCluster, Session, SessionOptions } from '../session.ts';
import { threadsOf } from '../settings.ts';
import { keyedWorkload } from './keyed.ts';
import { runRound } from './round.ts';
import { Runner, type Timing } from './runner.ts';

/** A single thread of clients would be the limit as soon as the brokers use several cores. */
const minDefaultThreads = 2;

export type ScalingFlags = TargetFlags & TimingFlags & WorkloadFlags & { readonly shards?: readonly number[] };

export interface ScalingPlan {
  readonly shardCounts: readonly number[];
  readonly workload: Workload;
  readonly warnings: readonly string[];
  /** Prepares the session for the first step. Throws CommandError. */
  readonly adjust: (options: SessionOptions) => SessionOptions;
}

export const scalingNodes = 3;

/** The default warm-up for each node of Apache Kafka. */
const jvmWarmUpSeconds = 60;

/** The powers of two below the number of cores, and that number. */
export function defaultShardCounts(cores: number): number[] {
  const counts: number[] = [];
  for (let count = 1; count < cores; count *= 2) counts.push(count);
  return [...counts, cores];
}

/** With all three, a node keeps exactly this many shards active, whatever the cores and memory of its host. */
export function shardProperties(count: number): Record<string, string> {
  return { 'num.io.threads': `${count}`, 'millrace.shards.min': `${count}`, 'millrace.shards.max': `${count}` };
}

/** Apache Kafka keeps its default threads, because as few I/O threads as Millrace has shards would handicap it. */
function hasShards({ home }: OwnCluster): boolean {
  return home === undefined || existsSync(join(home, 'bin/millrace.js'));
}

/** Throws CommandError. */
export function scalingPlanOf(
  flags: ScalingFlags,
  cores = availableParallelism(),
  memoryBytes = availableMemory(),
): ScalingPlan {
  if (flags.startAt !== undefined) throw new CommandError('--start-at cannot be used with `scaling`');
  const nodes = flags.nodes ?? scalingNodes;
  if ((flags.replicas ?? 0) > nodes) throw new CommandError(`--replicas ${flags.replicas} needs as many --nodes`);
  // Saturated shards that do not fit would get a node killed in the last steps. The clients get the share of one node.
  const nodeCount = nodes * (flags.againstHome === undefined ? 1 : 2);
  const maxShards = shardsThatFit(memoryBytes / (nodeCount + 1));
  const shardCounts = [...new Set(flags.shards ?? defaultShardCounts(Math.min(cores, maxShards)))].sort(
    (a, b) => a - b,
  );
  const isMemoryShort = Math.max(...(flags.shards ?? [cores])) > maxShards;
  const warnings = isMemoryShort
    ? [`This host has memory for only ${countText(maxShards, 'shard')} on each node.`]
    : [];
  const threads = flags.threads ?? Math.max(minDefaultThreads, threadsOf(flags));
  const properties = shardProperties(shardCounts[0]);
  const adjust = (options: SessionOptions): SessionOptions => {
    const fixed = Object.keys(properties).find((key) => key in options.nodeProperties);
    if (fixed !== undefined) throw new CommandError(`\`scaling\` sets ${fixed} itself: use --shards`);
    if (!options.clusters.some(hasShards)) throw new CommandError('`scaling` needs Millrace as one of its clusters');
    const clusters = options.clusters.map((each) => (hasShards(each) ? { ...each, properties } : each));
    return { ...options, clusters, threads };
  };
  return { shardCounts, workload: { ...keyedWorkload({ ...flags, threads }), rate: null }, adjust, warnings };
}

/** Apache Kafka's nodes stay, and take turns with Millrace in every step, so its line shows the machine's drift too. */
export async function measureScaling(session: Session, timing: Timing, plan: ScalingPlan): Promise<void> {
  const { clusters } = session.options;
  const { shardCounts, workload } = plan;
  session.monitor.expectSteps(shardCounts.length);
  for (const { name } of clusters.filter((each) => !hasShards(each))) {
    session.warnings.push(`${name} has no shards, so it ran with the same threads in every step.`);
  }
  session.warnings.push(...plan.warnings);
  const excess = shardCounts.filter((count) => count > availableParallelism());
  if (excess.length > 0) session.warnings.push(`This host has too few cores for ${excess.join(' or ')} shards.`);
  for (const [step, shardCount] of shardCounts.entries()) {
    for (const [index, cluster] of clusters.entries()) {
      if (step > 0 && hasShards(cluster))
        await session.recreateNodesOf(index, { properties: shardProperties(shardCount) });
    }
    const name = `Keyed records with ${countText(shardCount, 'shard')}`;
    const runner = new Runner(session, timingOfStep(timing, step, session.options), name);
    await runner.add({ name, kind: 'end-to-end', workload, shardCount, round: roundWithHostLoad });
  }
}

/**
 * Apache Kafka gets its long warm-up only once, because its nodes stay. Without one, its line would rise over the steps
 * as its code is compiled.
 */
export function timingOfStep(
  timing: Timing,
  step: number,
  options: Pick<SessionOptions, 'clusters' | 'nodes'>,
): Timing {
  const [, second] = options.clusters;
  if (second === undefined || hasShards(second)) return timing;
  const usualSeconds =
    timing.warmUpSeconds === 0 ? 0 : Math.max(timing.warmUpSeconds, jvmWarmUpSeconds * options.nodes);
  return { ...timing, secondWarmUpSeconds: step > 0 ? undefined : (timing.secondWarmUpSeconds ?? usualSeconds) };
}

/** Adds the figures that show whether the clients or the host's cores were the limit. */
export const roundWithHostLoad: typeof runRound = async (context, target, plan) => {
  const outcome = await runRound(context, target, plan);
  const { generatorCpuSeconds, brokerCpuSeconds, utilization, startedAtMs, endedAtMs } = outcome.produce;
  const coreSeconds = (availableParallelism() * Math.max(1, endedAtMs - startedAtMs)) / 1000;
  const besideFigures = {
    'generator threads ×': outcome.threads,
    'generator, busiest thread %': 100 * utilization,
    ...(brokerCpuSeconds !== null && {
      [busyCoresFigure]: (100 * (generatorCpuSeconds + brokerCpuSeconds)) / coreSeconds,
    }),
  };
  return { ...outcome, besideFigures };
};
