/** `millrace bench partitions`: one run for each partition count, on each cluster. */
import { describeMembers } from '#client/quorum.ts';
import { withRetries } from '#client/with-retries.ts';
import { countText } from '#features/common/text/count-text.ts';
import { type BenchTarget, replicasOn } from '../cluster/target.ts';
import type { Session } from '../session.ts';
import { Bystander } from './bystander.ts';
import { grow } from './growth.ts';
import { LifeCycle } from './life-cycle.ts';
import { maxPartitionsPerTopic, PartitionSet } from './partition-set.ts';

/** Growth stops at this bystander latency on clusters that other people may be using. */
const defaultMaxLatencyMs = 1000;
const defaultInUseShare = 0.01;

export interface StressOptions {
  readonly counts: readonly number[];
  readonly steps: number;
  readonly replicas: number | null;
  readonly inUse?: number | undefined;
  /** The partitions that are not in use get a record too. */
  readonly written?: boolean | undefined;
  readonly reassigned: number;
  readonly maxLatencyMs?: number | undefined;
}

export async function stressTest(session: Session, options: StressOptions): Promise<void> {
  const replicas = replicasOn(session.targets, options.replicas);
  const atLimit = new Set<number>();
  const counts = [...new Set(options.counts)].sort((a, b) => a - b);
  // Each run has a growth and a life cycle.
  session.monitor.expectSteps(2 * counts.length * session.targets.length);
  for (const [run, count] of counts.entries()) {
    if (run > 0) await session.recreateLocalNodes();
    for (const [index, target] of session.targets.entries()) {
      if (atLimit.has(index)) continue;
      if (!(await runOn(session, target, count, { ...options, replicas }))) atLimit.add(index);
      if (target.local !== null) continue;
      session.monitor.step(`${target.facts.name}, deleting the topics`);
      await target.topics.deleteAll();
    }
  }
}

/** Returns whether the cluster reached the count. */
async function runOn(
  session: Session,
  target: BenchTarget,
  count: number,
  options: StressOptions & { readonly replicas: number },
): Promise<boolean> {
  const { replicas, reassigned, written = false } = options;
  const { perTopic, counts } = stepsTo(count, options.steps);
  const victim = await victimOn(target);
  recordTimeline(session, target, count);
  const stage = {
    session,
    target,
    partitions: new PartitionSet(target, replicas, perTopic, session.signal, written),
    bystander: await Bystander.create(session, target, replicas, victim),
    description: `${countText(target.brokers.length, 'broker')} and ${countText(replicas, 'replica')}`,
  };
  const maxLatencyMs = options.maxLatencyMs ?? (target.local === null ? defaultMaxLatencyMs : Number.POSITIVE_INFINITY);
  const grown = await session.step(() => grow(stage, counts, maxLatencyMs));
  if (grown === null) return false;
  const inUse = options.inUse ?? Math.ceil(defaultInUseShare * count);
  await session.step(() => new LifeCycle(stage, { inUse, replicas, victim, reassigned, written }).measure(grown));
  return true;
}

/** Every step but the last adds whole topics. */
export function stepsTo(count: number, steps: number): { readonly perTopic: number; readonly counts: number[] } {
  const perTopic = Math.min(maxPartitionsPerTopic, Math.ceil(count / steps));
  const all = Array.from({ length: steps }, (_, step) => {
    return Math.min(count, perTopic * Math.ceil(((step + 1) * count) / steps / perTopic));
  });
  return { perTopic, counts: [...new Set(all)] };
}

/**
 * Never the active controller, so that every run measures the same failure. A quorum of two cannot tolerate a failure.
 */
async function victimOn({ local, client, brokers }: BenchTarget): Promise<number | null> {
  if (local === null || brokers.length < 3) return null;
  const members = await withRetries(() => describeMembers((key, request) => client.call(key, request)));
  return brokers.findLast((node) => members.find(({ id }) => id === node)?.role !== 'active')!;
}

function recordTimeline({ monitor, generator }: Session, { local, facts }: BenchTarget, count: number): void {
  let cpuSeconds = local?.cpuSeconds() ?? null;
  monitor.record(`${facts.name} with ${countText(count, 'partition')} over time`, (seconds) => {
    const { maxLatencyMs } = generator.sample();
    const latency = maxLatencyMs > 0 ? { 'bystander max ms': maxLatencyMs } : {};
    if (local === null || cpuSeconds === null) return latency;
    const before = cpuSeconds;
    cpuSeconds = local.cpuSeconds()!;
    return { ...latency, 'memory MB': local.residentMb()!, 'CPU cores': (cpuSeconds - before) / seconds };
  });
}
