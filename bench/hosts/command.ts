/** `npm run bench -- hosts`: the keyed load at its highest rate, on three emulated hosts with several cores each. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, hostname, tmpdir, totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import { CommandSignals } from '#cli/kit/stop-signals.ts';
import { concatenated } from '../harness/results/combine.ts';
import type { BenchReport } from '../harness/results/report.ts';
import { limitOf } from '../harness/results/scaling.ts';
import { reportLines } from '../harness/results/tables.ts';
import { keyedWorkload } from '../harness/scenarios/keyed.ts';
import { runRound } from '../harness/scenarios/round.ts';
import { RoundTopics } from '../harness/scenarios/round-topics.ts';
import { Runner } from '../harness/scenarios/runner.ts';
import { roundWithHostLoad, shardProperties } from '../harness/scenarios/scaling.ts';
import { type OwnCluster, Session } from '../harness/session.ts';
import { isInMemory } from '../memory-disk.ts';
import { type Options, readCount, readOptions, takeOptions } from '../options.ts';
import { writeApacheHome } from '../peer/apache.ts';
import { logRoot } from '../peer/node-properties.ts';
import { withLogRoot } from '../steps.ts';
import { SlowCores } from './slow-cores.ts';

const usage = `usage: npm run bench -- hosts [options]   needs root and the cpu controller of cgroup v1; about eleven minutes for each number of cores
  --cores N,…         the cores of each emulated host (4,8)
  --total PERCENT     of one real core, which all emulated cores add up to (120); the clients have the rest
  --out FILE          the report, for \`millrace bench report\` (results/hosts.json)
  --warm S            the minimum warm-up of Apache Kafka, at full speed (210)
  --warm-up S         that of Millrace (210)
  --rounds N (6) --seconds S (10) --partitions N (96) --max-time S --no-ours --no-peer --property k=v   as in the suite
  --log-root DIR      a directory in memory
`;
const defaults = '--rounds 6 --seconds 10 --warm 210 --warm-up 210 --partitions 96 --ballast-gb 0'.split(' ');
const nodeCount = 3;
const clientThreads = 2;

export async function hostsCommand(args: readonly string[]): Promise<void> {
  const { values, rest } = takeOptions(args, ['cores', 'total', 'out']);
  const asked = readOptions([...defaults, ...rest], hostname());
  if (asked === null) return void process.stdout.write(usage);
  const counts = [...new Set((values.cores ?? '4,8').split(',').map((text) => readCount('--cores', text)))];
  const realCores = readCount('--total', values.total ?? '120') / 100;
  if (realCores >= availableParallelism()) throw new Error('--total leaves no CPU time for the clients');
  if (!asked.ours && !asked.peer) throw new Error('--no-ours and --no-peer leave nothing to measure');
  const { out = 'results/hosts.json' } = values;
  mkdirSync(dirname(out), { recursive: true });
  using signals = new CommandSignals();
  await withLogRoot(asked, async (options) => {
    const root = logRoot(options.logRoot);
    if (!isInMemory(root))
      throw new Error(`emulated hosts would share the disk of ${root}: name a --log-root in memory`);
    const files: { path: string; report: BenchReport }[] = [];
    for (const [step, cores] of counts.entries()) {
      const hosts = { cores, share: realCores / nodeCount / cores, step, stepCount: counts.length };
      const report = await measureHosts(hosts, options, signals.signal);
      files.push({ path: `${cores} cores`, report });
      writeFileSync(out, `${JSON.stringify(concatenated(files))}\n`);
      if (report.failures.length === 0) continue;
      process.exitCode = signals.status || 1;
      break;
    }
    process.stdout.write(`\n${reportLines(concatenated(files)).join('\n')}\n`);
    process.stderr.write(`Wrote ${out}\n`);
  });
}

interface Hosts {
  readonly cores: number;
  /** The speed of an emulated core, as a share of a real one. */
  readonly share: number;
  readonly step: number;
  readonly stepCount: number;
}

async function measureHosts(hosts: Hosts, options: Options, signal: AbortSignal): Promise<BenchReport> {
  const { cores, share } = hosts;
  using slowCores = new SlowCores(cores, share);
  using stack = new DisposableStack();
  const home = stack.adopt(mkdtempSync(join(tmpdir(), 'millrace-bench-kafka-')), (path) =>
    rmSync(path, { recursive: true }),
  );
  if (options.peer) writeApacheHome(home, apacheFlags(hosts));
  const clusters: OwnCluster[] = [
    ...(options.ours ? [{ name: 'Millrace', properties: shardProperties(Math.max(1, cores - 1)) }] : []),
    ...(options.peer ? [{ name: 'Apache Kafka', home, properties: apacheThreads(cores) }] : []),
  ];
  const nodes = { nodes: nodeCount, directory: logRoot(options.logRoot), nodeProperties: options.properties };
  const load = { topicPrefix: 'millrace-bench', maxDiskBytes: Math.floor(totalmem() / 2), threads: clientThreads };
  const session = new Session({ clusters, ...nodes, ...load, isSecured: false, isConfirmed: true }, process, signal);
  const { rounds, seconds, maxSeconds, warmSeconds, warmUpSeconds } = options;
  const warmUps = { warmUpSeconds: options.ours ? warmUpSeconds : warmSeconds, secondWarmUpSeconds: warmSeconds };
  session.monitor.expectSteps(hosts.stepCount, hosts.step);
  const report = await session.run(async () => {
    await new Runner(session, { rounds, seconds, maxSeconds, ...warmUps }).add({
      name: `Hosts with ${cores} cores of ${(100 * share).toPrecision(2)}% each (emulated, logs in memory)`,
      kind: 'end-to-end',
      workload: { ...keyedWorkload({ partitions: options.partitions, threads: clientThreads }), rate: null },
      round: slowRound(slowCores),
    });
    for (const each of session.measurements.filter((measurement) => limitOf(measurement) === 'cores')) {
      session.warnings.push(`${each.name}: the real cores limited ${each.cluster}. Lower --total.`);
    }
  });
  // The advice to use a disk does not apply, and the name says where the logs were.
  return { ...report, warnings: report.warnings.filter((text) => !text.includes('--dir')) };
}

/** The JVM's goal for pauses grows as the cores slow down, or it would shrink its young generation to meet it. */
function apacheFlags({ cores, share }: Hosts): string[] {
  return ['-Xmx1G', '-Xms1G', `-XX:ActiveProcessorCount=${cores}`, `-XX:MaxGCPauseMillis=${Math.round(20 / share)}`];
}

/** Apache Kafka's defaults suit four cores. An operator would raise them on a larger host. */
function apacheThreads(cores: number): Record<string, string> {
  return {
    'num.network.threads': `${Math.max(3, Math.floor((3 * cores) / 4))}`,
    'num.replica.fetchers': `${Math.max(1, Math.floor(cores / 4))}`,
  };
}

/**
 * Warm-ups, the creation and deletion of topics, and their first records run at full speed. That work would take many
 * times as long on the slow cores, and much of a round.
 */
function slowRound(slowCores: SlowCores): typeof runRound {
  return async (context, target, plan) => {
    if (plan.isWarmUp) return roundWithHostLoad(context, target, plan);
    const local = target.local!;
    const topics = new RoundTopics(target);
    const roomBytes = Math.floor(target.disk.roundBytes / nodeCount);
    const leadIn = await runRound(context, target, { ...plan, topics, seconds: 1, maxBytes: roomBytes / 10 });
    if (leadIn.lost + leadIn.duplicates + leadIn.reordered > 0)
      throw new Error('a lead-in read other records than it wrote');
    const maxBytes = roomBytes - topics.bytes;
    const beforeLoad = () => slowCores.limit(local.ids.map((id) => local.pidOf(id)!));
    const outcome = await roundWithHostLoad(context, target, { ...plan, topics, maxBytes, beforeLoad }).finally(() =>
      slowCores.release(),
    );
    await topics.delete();
    return outcome;
  };
}
