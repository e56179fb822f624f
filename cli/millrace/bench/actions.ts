/** The actions of the `millrace bench` subcommands. Each throws CommandError. */

import type { Command } from 'commander';
import type { TargetFlags, TimingFlags, WorkloadFlags } from '#bench/harness/flags.ts';
import { stressTest } from '#bench/harness/partitions/stress-test.ts';
import { compared, concatenated, merged } from '#bench/harness/results/combine.ts';
import { readReport } from '#bench/harness/results/read-report.ts';
import { tablesOf } from '#bench/harness/results/tables.ts';
import { verdictText } from '#bench/harness/results/verdict.ts';
import { defaultBacklog, measureBacklog } from '#bench/harness/scenarios/backlog.ts';
import { claimsMatching, measureClaims } from '#bench/harness/scenarios/claims.ts';
import { type FleetFlags, fleetWorkload, measureFleet } from '#bench/harness/scenarios/fleet.ts';
import { durableWorkload, keyedWorkload, measureKeyed } from '#bench/harness/scenarios/keyed.ts';
import { latencyStepCount, measureLatency } from '#bench/harness/scenarios/latency.ts';
import { measureNeighbours, type NeighbourFlags } from '#bench/harness/scenarios/neighbours.ts';
import { readWorkloadFile } from '#bench/harness/scenarios/openmessaging.ts';
import { Runner, type Timing } from '#bench/harness/scenarios/runner.ts';
import { measureScaling, type ScalingFlags, scalingNodes, scalingPlanOf } from '#bench/harness/scenarios/scaling.ts';
import { Session, type SessionOptions } from '#bench/harness/session.ts';
import { type NodeDefaults, sessionOptionsOf, workloadOf } from '#bench/harness/settings.ts';
import { CommandError } from '#features/common/command-error.ts';
import { printable } from '#features/common/text/printable.ts';
import { CommandSignals, HangUpSignal } from '../../kit/stop-signals.ts';
import type { CommonOptions, Context } from '../context.ts';
import { defaultTiming, fleetTiming, neighbourTiming } from './options.ts';
import { baseFor, present } from './output.ts';

type LoadFlags = TargetFlags & TimingFlags & WorkloadFlags;

/** A workload file's duration is split into rounds of about this length, so that its topics do not fill the disks. */
const workloadFileRoundSeconds = 30;
/** Used if no counts are given. Apache Kafka recommends at most 4,000 partitions per broker. */
const defaultPartitionCounts = { local: 100_000, remote: 4000 };

export async function run(context: Context, command: Command): Promise<void> {
  const flags = command.optsWithGlobals<LoadFlags>();
  if (flags.workload !== undefined) return runFile(context, command, flags.workload);
  const workload = workloadOf(flags);
  if (flags.startAt !== undefined) {
    throw new CommandError('--start-at needs `produce`, `consume`, `latency --rate` or --workload');
  }
  await inSession(context, command, { nodes: 1 }, async (session) => {
    const runner = new Runner(session, timingOf(flags));
    session.monitor.expectSteps(1 + latencyStepCount(workload, flags.slo, session.targets.length));
    await runner.add({ name: 'Highest throughput', kind: 'throughput', workload: { ...workload, rate: null } });
    await measureLatency(runner, workload, flags.slo);
  });
}

export async function throughput(context: Context, command: Command, kind: 'produce' | 'consume'): Promise<void> {
  const flags = command.optsWithGlobals<LoadFlags>();
  const workload = workloadOf(flags);
  if (kind === 'consume' && workload.rate !== null) {
    throw new CommandError('`consume` reads as fast as it can; `latency --rate` consumes at a fixed rate');
  }
  await inSession(context, command, { nodes: 1 }, async (session) => {
    await new Runner(session, timingOf(flags)).add({
      name: kind === 'produce' ? 'Produce' : 'Consume',
      kind,
      workload,
    });
  });
}

export async function latency(context: Context, command: Command): Promise<void> {
  const flags = command.optsWithGlobals<LoadFlags>();
  const workload = workloadOf(flags);
  if (flags.startAt !== undefined && workload.rate === null) throw new CommandError('--start-at needs --rate');
  await inSession(context, command, { nodes: 1 }, (session) => {
    session.monitor.expectSteps(latencyStepCount(workload, flags.slo, session.targets.length));
    return measureLatency(new Runner(session, timingOf(flags)), workload, flags.slo);
  });
}

export async function keyed(context: Context, command: Command): Promise<void> {
  const flags = command.optsWithGlobals<LoadFlags>();
  const workload = keyedWorkload(flags);
  await inSession(context, command, { nodes: 3 }, (session) =>
    measureKeyed(new Runner(session, timingOf(flags)), workload),
  );
}

export async function durable(context: Context, command: Command): Promise<void> {
  const flags = command.optsWithGlobals<LoadFlags>();
  const workload = durableWorkload(flags);
  await inSession(context, command, { nodes: 3 }, (session) =>
    measureKeyed(new Runner(session, timingOf(flags)), workload, 'Durable keyed records'),
  );
}

export async function scaling(context: Context, command: Command): Promise<void> {
  const flags = command.optsWithGlobals<ScalingFlags>();
  if (hasServer(command) || flags.against !== undefined) {
    throw new CommandError('`scaling` starts its own nodes, so it takes no --server, MILLRACE_SERVER or --against');
  }
  const plan = scalingPlanOf(flags);
  await inSession(context, command, { nodes: scalingNodes, adjust: plan.adjust }, (session) =>
    measureScaling(session, timingOf(flags), plan),
  );
}

export async function fleet(context: Context, command: Command): Promise<void> {
  const flags = command.optsWithGlobals<FleetFlags>();
  const workload = fleetWorkload(flags);
  await inSession(context, command, { nodes: 3, isSecured: true }, (session) => {
    return measureFleet(new Runner(session, timingOf(flags, fleetTiming)), workload, flags);
  });
}

export async function neighbours(context: Context, command: Command): Promise<void> {
  const flags = command.optsWithGlobals<TimingFlags & NeighbourFlags>();
  await inSession(context, command, { nodes: 3, isSecured: true }, (session) => {
    return measureNeighbours(new Runner(session, timingOf(flags, neighbourTiming)), flags);
  });
}

export async function backlog(context: Context, command: Command): Promise<void> {
  const flags = command.optsWithGlobals<LoadFlags & { backlog?: number }>();
  const workload = workloadOf(flags, { rate: defaultBacklog.rate });
  await inSession(context, command, { nodes: 1 }, (session) => {
    return measureBacklog(
      new Runner(session, timingOf(flags)),
      'Backlog',
      workload,
      flags.backlog ?? defaultBacklog.bytes,
    );
  });
}

export async function claims(context: Context, command: Command): Promise<void> {
  const flags = command.optsWithGlobals<TargetFlags & TimingFlags & { only?: string; list?: boolean }>();
  const chosen = claimsMatching(flags.only ?? '');
  if (flags.list === true) {
    const rows = chosen.map(({ id, name, published }) => ({ name: id, workload: name, published: published ?? null }));
    return context.print(rows, flags.format);
  }
  await inSession(context, command, { nodes: 3 }, (session) =>
    measureClaims(new Runner(session, timingOf(flags)), chosen),
  );
}

export async function partitions(context: Context, command: Command, given: readonly number[]): Promise<void> {
  type Flags = {
    steps: number;
    replicas?: number;
    inUse?: number;
    written?: boolean;
    reassign?: number;
    maxLatency?: number;
  };
  const { steps, replicas = null, inUse, written, reassign = 0, maxLatency } = command.opts<Flags>();
  if (reassign > 0 && hasServer(command)) throw new CommandError('--reassign cannot be used with --server');
  // Otherwise a node that has rejoined would wait up to five minutes for its leadership.
  const balanced = { 'leader.imbalance.check.interval.seconds': '2' };
  // Otherwise each step would wait five minutes for the written partitions to fall asleep.
  const properties = written === true ? { ...balanced, 'millrace.partition.idle.ms': '20000' } : balanced;
  await inSession(context, command, { nodes: 1, properties }, (session) => {
    const place = session.targets.every(({ local }) => local !== null) ? 'local' : 'remote';
    const counts = given.length > 0 ? given : [defaultPartitionCounts[place]];
    return stressTest(session, {
      counts,
      steps,
      replicas,
      inUse,
      written,
      reassigned: reassign,
      maxLatencyMs: maxLatency,
    });
  });
}

export function compare(context: Context, command: Command, paths: readonly [string, string]): void {
  type Flags = CommonOptions & { alpha: number; threshold: number; fail?: boolean; out?: string };
  const { alpha, threshold, fail, out, format } = command.optsWithGlobals<Flags>();
  const [before, after] = paths.map((path) => ({ path, report: readReport(path) }));
  const comparison = compared(before, after);
  const significance = { alpha, threshold: threshold / 100 };
  present(context, comparison, { format, base: baseFor(out ?? false), significance });
  if (fail !== true) return;
  const suspects = tablesOf(comparison, significance).flatMap(({ title, verdicts }) =>
    verdicts.filter(({ mayBeWorse }) => mayBeWorse).map((each) => `${title}: ${each.figure} is ${verdictText(each)}`),
  );
  for (const suspect of suspects) context.streams.stderr.write(`Possible regression: ${printable(suspect)}\n`);
  if (suspects.length > 0 || after.report.failures.length > 0) context.status = 1;
}

export function report(context: Context, command: Command, paths: readonly string[]): void {
  type Flags = CommonOptions & { merge?: boolean; out?: string; charts?: string };
  const { merge, out, charts, format } = command.optsWithGlobals<Flags>();
  const files = paths.map((path) => ({ path, report: readReport(path) }));
  present(context, merge === true ? merged(files) : concatenated(files), {
    format,
    base: baseFor(out ?? false),
    charts,
  });
}

async function runFile(context: Context, command: Command, path: string): Promise<void> {
  const flags = command.optsWithGlobals<LoadFlags>();
  const file = readWorkloadFile(path, (flags.payload ?? flags.payloadLines) !== undefined);
  const workload = workloadOf(flags, file.workload);
  const rounds = Math.max(1, Math.round(file.seconds / workloadFileRoundSeconds));
  const defaults = { rounds, seconds: Math.max(1, file.seconds / rounds), warmUpSeconds: file.warmUpSeconds };
  await inSession(context, command, { nodes: 1 }, async (session) => {
    if (file.backlogBytes > 0) {
      const once = timingOf(flags, { ...defaultTiming, rounds: 1, warmUpSeconds: 0 });
      return measureBacklog(new Runner(session, once), file.name, workload, file.backlogBytes);
    }
    const runner = new Runner(session, timingOf(flags, defaults));
    if (flags.slo === undefined) return void (await runner.add({ name: file.name, kind: 'end-to-end', workload }));
    session.monitor.expectSteps(latencyStepCount(workload, flags.slo, session.targets.length));
    await measureLatency(runner, workload, flags.slo);
  });
}

function timingOf(flags: TimingFlags, defaults = defaultTiming): Timing {
  const { seconds, rounds, maxTime, warmUp, againstWarmUp, startAt } = flags;
  return {
    seconds: seconds ?? defaults.seconds,
    rounds: rounds ?? defaults.rounds,
    maxSeconds: maxTime,
    warmUpSeconds: warmUp ?? defaults.warmUpSeconds,
    secondWarmUpSeconds: againstWarmUp,
    startAtMs: startAt,
  };
}

function hasServer(command: Command): boolean {
  return command.getOptionValueSourceWithGlobals('server') !== 'default';
}

async function inSession(
  context: Context,
  command: Command,
  defaults: NodeDefaults & { readonly adjust?: (options: SessionOptions) => SessionOptions },
  work: (session: Session) => Promise<void>,
): Promise<void> {
  const flags = command.optsWithGlobals<TargetFlags & TimingFlags>();
  // The variable belongs to the server, and a broker that the benchmark starts needs no file.
  if (!hasServer(command) && command.getOptionValueSourceWithGlobals('commandConfig') === 'env') {
    Object.assign(flags, { commandConfig: undefined });
  }
  const asked = sessionOptionsOf({ flags, hasServer: hasServer(command), defaults }, context.streams.stderr);
  const options = defaults.adjust?.(asked) ?? asked;
  const base = baseFor(flags.out);
  using signals = new CommandSignals();
  using hangUp = new HangUpSignal();
  const session = new Session(options, context.streams, AbortSignal.any([signals.signal, hangUp.signal]));
  const results = await session.run(() => work(session));
  if (results.measurements.length > 0) present(context, results, { format: flags.format, base });
  else for (const failure of results.failures) session.monitor.note(failure);
  context.status = signals.status || (results.failures.length > 0 ? 1 : 0);
}
