/** Measures workloads with the generator on the clusters of a session. */

import { sizeText } from '#features/common/text/size-text.ts';
import { type HostNoise, stealWarnings } from '../cluster/host-noise.ts';
import { type BenchTarget, replicasOn } from '../cluster/target.ts';
import type { Workload } from '../load/workload.ts';
import type { Measurement } from '../results/report.ts';
import { warmUpWarnings } from '../results/report.ts';
import { mergeLatencies, totalOf } from '../results/summary.ts';
import type { Session } from '../session.ts';
import { describeWorkload, isSustained, latencyOf, roundOf, type ScenarioKind, warningsOf } from './figures.ts';
import { type LoadOutcome, type RoundContext, type RoundPlan, runRound } from './round.ts';
import { RoundTopics } from './round-topics.ts';
import { measureAll, RoundSeries, roundText, warmUpAll } from './rounds.ts';

/** The fraction of the minimum warm-up that applies if only the rate has changed since the previous workload. */
const laterWarmUpShare = 0.2;
const warmUpStage = 'warm-up';

export interface Timing {
  readonly seconds: number;
  readonly rounds: number;
  /** Two clusters get more than `rounds` until their ratios are precise, within this time per measurement. */
  readonly maxSeconds?: number | undefined;
  /** The minimum. With 0 there is no warm-up. */
  readonly warmUpSeconds: number;
  /** The minimum for the second cluster, if it differs. */
  readonly secondWarmUpSeconds?: number | undefined;
  /** If set, measured rounds start at fixed wall-clock times, which synchronizes several hosts. */
  readonly startAtMs?: number | undefined;
}

export interface Scenario extends Partial<Pick<Timing, 'rounds' | 'seconds' | 'warmUpSeconds'>> {
  readonly name: string;
  readonly kind: ScenarioKind;
  readonly workload: Workload;
  readonly maxBytes?: number | undefined;
  readonly backlogBytes?: number | undefined;
  readonly published?: string | undefined;
  readonly shardCount?: number | undefined;
  /** Replaces the plain round. */
  readonly round?: typeof runRound;
}

export interface ScenarioResult {
  readonly measurement: Measurement;
  /** Whether the cluster kept up with the workload's rate. */
  readonly isSustained: boolean;
}

export class Runner {
  readonly session: Session;
  readonly timing: Timing;
  /** The workload that the clusters are warm for, without its rate. */
  private warmFor = '';
  /** The topics that outlive a round; see `keepsTopics`. */
  private readonly keptTopics: ReadonlyMap<BenchTarget, RoundTopics>;
  private startedRounds = 0;
  /** With two clusters, the one under load. It prefixes the time series names. */
  private side = '';

  constructor(session: Session, timing: Timing, timeline = 'All rounds, including the warm-up') {
    this.session = session;
    this.timing = timing;
    this.keptTopics = new Map(session.targets.map((target) => [target, new RoundTopics(target)]));
    let last = session.generator.sample();
    session.monitor.record(timeline, (seconds) => {
      const [before, now] = [last, session.generator.sample()];
      last = now;
      return {
        [`${this.side}produced records/s`]: (now.produced - before.produced) / seconds,
        [`${this.side}consumed records/s`]: (now.consumed - before.consumed) / seconds,
        ...(now.maxLatencyMs > 0 ? { [`${this.side}max latency ms`]: now.maxLatencyMs } : {}),
      };
    });
  }

  /** Measures all clusters, and adds the results to the report. If it fails, it adds the rounds that have finished. */
  add(scenario: Scenario): Promise<Measurement[]> {
    const { targets, measurements } = this.session;
    return this.session.step(async () => {
      const measured = await this.measure(scenario, targets, (partial) => measurements.push(partial));
      const added = measured.map(({ measurement }) => measurement);
      measurements.push(...added);
      return added;
    });
  }

  async measure(
    scenario: Scenario,
    targets: readonly BenchTarget[],
    onPartial?: (measurement: Measurement) => void,
  ): Promise<ScenarioResult[]> {
    const { rounds = this.timing.rounds } = scenario;
    const workload = { ...scenario.workload, replicas: replicasOn(this.session.targets, scenario.workload.replicas) };
    const key = describeWorkload({ ...workload, rate: null });
    const warmUpShare = key === this.warmFor ? laterWarmUpShare : 1;
    this.warmFor = key;
    const planned = { ...scenario, workload, rounds };
    const sides = targets.map((target) => this.seriesOn(target, planned, warmUpShare));
    if (!keepsTopics(workload)) for (const topics of this.keptTopics.values()) await topics.delete();
    await warmUpAll(sides);
    const noise = this.session.watchHost();
    try {
      await measureAll(sides, rounds, this.timing.maxSeconds);
    } catch (error) {
      for (const [index, side] of sides.entries()) {
        const { length } = side.measured;
        const warnings = [`${length} of ${Math.max(rounds, length + 1)} rounds finished.`];
        if (length > 0) onPartial?.(measurementOf(planned, targets[index], side, { warnings }));
      }
      throw error;
    }
    const host = noise();
    return sides.map((side, index) => ({
      measurement: measurementOf(planned, targets[index], side, host, sides.length > 1),
      isSustained: isSustained(side.measured),
    }));
  }

  private seriesOn(target: BenchTarget, scenario: PlannedScenario, warmUpShare: number): RoundSeries<LoadOutcome> {
    const {
      name,
      kind,
      workload,
      maxBytes,
      backlogBytes,
      seconds = this.timing.seconds,
      round: run = runRound,
    } = scenario;
    const { warmUpSeconds, secondWarmUpSeconds = warmUpSeconds, startAtMs } = this.timing;
    const minSeconds = target === this.session.targets[0] ? warmUpSeconds : secondWarmUpSeconds;
    const topics = keepsTopics(workload) ? this.keptTopics.get(target) : undefined;
    const plan = {
      workload,
      isConcurrent: kind === 'end-to-end' || kind === 'backlog',
      seconds,
      maxBytes,
      backlogBytes,
      topics,
    };
    return new RoundSeries({
      minWarmUpSeconds: scenario.warmUpSeconds ?? warmUpShare * minSeconds,
      run: (round) => {
        // Groups are slow to connect, so shorter rounds would mostly exercise connection setup.
        if (round < 0)
          return run(this.contextOf(name, target, warmUpStage), target, {
            ...plan,
            isWarmUp: true,
            seconds: workload.hasGroups ? seconds : seconds / 2,
          });
        // The period leaves time to read the records back and to replace the topics.
        const at = startAtMs === undefined ? undefined : startAtMs + this.startedRounds++ * (3000 * seconds + 3000);
        return run(this.contextOf(name, target, roundText(round, scenario.rounds)), target, {
          ...plan,
          startAtMs: at,
        });
      },
      secondsOf: ({ loadSeconds }) => loadSeconds,
      figuresOf: (outcome) => roundOf(kind, workload, outcome).figures,
    });
  }

  private contextOf(name: string, target: BenchTarget, stage: string): RoundContext {
    const { generator, signal, monitor, targets } = this.session;
    const side = targets.length > 1 ? `${target.facts.name}, ` : '';
    // Otherwise one cluster would be credited with the last records of the other.
    if (side !== this.side && this.side !== '') monitor.endSample();
    this.side = side;
    const detail = `${this.side}${stage}`;
    const phase = stage === warmUpStage ? `${name}, ${stage}` : name;
    monitor.step(name, detail, phase);
    return { generator, signal, tell: (activity) => monitor.step(name, `${detail}, ${activity}`, phase) };
  }
}

/** Loads that imitate long-running clients keep their topics, unless the highest rate would fill the disk with them. */
function keepsTopics({ hasSessions, rate }: Workload): boolean {
  return hasSessions && rate !== null;
}

type PlannedScenario = Scenario & Pick<RoundPlan, 'workload'> & Pick<Timing, 'rounds'>;

function measurementOf(
  scenario: PlannedScenario,
  target: BenchTarget,
  side: RoundSeries<LoadOutcome>,
  { warnings, stealShare }: HostNoise,
  isPaired = false,
): Measurement {
  const { name, kind, workload, backlogBytes, published, shardCount } = scenario;
  const { measured, warmUpRounds, warmUp } = side;
  const latencies = measured.flatMap((outcome) => latencyOf(kind, workload, outcome) ?? []);
  const checks = [...warmUpRounds, ...measured].map(({ consume, lost, duplicates, reordered }) => {
    return { records: consume.records + lost, lost, duplicates, reordered };
  });
  return {
    name,
    cluster: target.facts.name,
    workload: `${backlogBytes === undefined ? '' : `a backlog of ${sizeText(backlogBytes)}, `}${describeWorkload(workload)}`,
    rounds: measured.map((outcome) => roundOf(kind, workload, outcome)),
    warnings: [
      ...warningsOf(kind, workload, measured),
      ...warmUpWarnings(warmUp),
      ...warnings,
      ...stealWarnings(stealShare),
    ],
    warmUp,
    latency: latencies.length > 0 ? mergeLatencies(latencies) : undefined,
    verified: totalOf(checks),
    isPaired,
    stealShare,
    diskWait: target.diskWaitWith(workload.topicConfigs),
    published,
    shardCount,
  };
}
