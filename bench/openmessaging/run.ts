/** One run of the OpenMessaging benchmark against fresh brokers of one program. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { bootstrapServers } from '#features/common/local-cluster/layout.ts';
import { endWithUs } from '../children.ts';
import { BenchCluster } from '../cluster/cluster.ts';
import { cpuSeconds } from '../harness/cluster/process-stats.ts';
import type { Options } from '../options.ts';
import type { Figures, WarmUpResult } from '../report.ts';
import { warmUpResultOf } from '../rounds.ts';
import { collect } from '../target.ts';
import type { Benchmark } from './installation.ts';
import { figuresOf, parseProgressLine } from './reports.ts';

export interface Trial {
  /** Names of files in the benchmark's `workloads/` and `driver-kafka/` directories. */
  readonly workload: string;
  readonly driver: string;
  readonly nodes: number;
  readonly warmMinutes: number;
  readonly minutes: number;
  /** Records per second, or null for the workload's own rate. */
  readonly rate: number | null;
}

const brokerProperties = {
  'log.retention.check.interval.ms': '100',
  // As in the benchmark's own deployment, because its batches are up to 1 MiB.
  'message.max.bytes': '10485760',
  'replica.fetch.max.bytes': '10485760',
  // Several minutes of records at full throughput would not fit in memory.
  'log.segment.bytes': String(32 * 2 ** 20),
  'log.retention.bytes': String(128 * 2 ** 20),
};

/** What Apache Kafka's documentation recommends beyond the flags of its start script. The nodes share the 6 GB. */
function recommendedFlags(nodes: number): string[] {
  const heap = `${Math.floor(6144 / nodes)}m`;
  const metaspace = ['-XX:MetaspaceSize=96m', '-XX:MinMetaspaceFreeRatio=50', '-XX:MaxMetaspaceFreeRatio=80'];
  return [`-Xmx${heap}`, `-Xms${heap}`, '-XX:G1HeapRegionSize=16M', ...metaspace];
}

/** Extra time for the benchmark's startup and shutdown. */
const spareMinutes = 5;

export async function runTrial(
  name: 'ours' | 'peer',
  trial: Trial,
  benchmark: Benchmark,
  options: Options,
): Promise<{ readonly figures: Figures; readonly warmth: WarmUpResult | null }> {
  await using ends = new AsyncDisposableStack();
  const directory = ends.adopt(mkdtempSync(join(tmpdir(), 'millrace-openmessaging-')), (path) =>
    rmSync(path, { recursive: true, force: true }),
  );
  const properties = { ...brokerProperties, ...options.properties };
  const settings = { logRoot: options.logRoot, properties, javaMemory: recommendedFlags(trial.nodes) };
  const cluster = await BenchCluster.start(name, settings, { brokers: trial.nodes, controllers: 0 });
  ends.defer(() => cluster.stop());
  const [driver, workload, report] = ['driver.yaml', 'workload.yaml', 'report.json'].map((file) =>
    join(directory, file),
  );
  writeFileSync(driver, driverText(trial, benchmark, bootstrapServers(cluster.nodes)));
  writeFileSync(workload, workloadText(trial, benchmark));
  const java = ['-Xms4G', '-Xmx4G', '-XX:+UseG1GC', '-Duser.language=en', '-cp', benchmark.classpath];
  const args = [...java, 'io.openmessaging.benchmark.Benchmark', '--drivers', driver, '--output', report, workload];
  const timeout = (trial.warmMinutes + trial.minutes + spareMinutes) * 60_000;
  const child = spawn('java', args, { cwd: benchmark.directory, stdio: ['ignore', 'pipe', 'pipe'], timeout });
  endWithUs(child, directory);
  const output = collect(child);
  const warming: Figures[] = [];
  /** Samples taken at the start of the measured phase and every ten seconds after that. */
  const marks: { readonly atMs: number; readonly cpu: number }[] = [];
  createInterface({ input: child.stderr }).on('line', (line) => {
    const period = parseProgressLine(line);
    if (period !== null && marks.length === 0) warming.push(period);
    else if (period !== null || line.includes('Starting benchmark traffic')) {
      marks.push({ atMs: performance.now(), cpu: cluster.targets.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0) });
    }
  });
  // The benchmark's client threads can keep its process alive after the result is written.
  const isWritten = (): boolean => existsSync(report) && readFileSync(report, 'utf8').endsWith('\n}');
  const looking = setInterval(() => isWritten() && child.kill('SIGKILL'), 500);
  await once(child, 'close').finally(() => clearInterval(looking));
  if (!isWritten()) throw new Error(`the benchmark wrote no result:\n${output().slice(-3000)}`);
  const [first, last] = [marks[0], marks.at(-1)!];
  const busyCores = (1000 * (last.cpu - first.cpu)) / (last.atMs - first.atMs);
  const warmth = warming.length === 0 ? null : warmUpResultOf(warming, trial.warmMinutes * 60);
  return { figures: figuresOf(JSON.parse(readFileSync(report, 'utf8')), busyCores), warmth };
}

function textOf({ directory }: Benchmark, folder: string, name: string): string {
  const path = join(directory, folder, `${name}.yaml`);
  if (!existsSync(path)) throw new Error(`there is no ${name}.yaml in ${join(directory, folder)}`);
  return readFileSync(path, 'utf8');
}

function driverText({ driver, nodes }: Trial, benchmark: Benchmark, bootstrap: string): string {
  return textOf(benchmark, 'driver-kafka', driver)
    .replace(/bootstrap\.servers=.*/, `bootstrap.servers=${bootstrap}`)
    .replace(/^replicationFactor:.*/m, `replicationFactor: ${Math.min(3, nodes)}`)
    .replace(/min\.insync\.replicas=.*/, `min.insync.replicas=${Math.min(2, nodes)}`);
}

function workloadText({ workload, minutes, warmMinutes, rate }: Trial, benchmark: Benchmark): string {
  const changes = Object.entries({
    testDurationMinutes: minutes,
    warmupDurationMinutes: warmMinutes,
    ...(rate === null ? {} : { producerRate: rate }),
  });
  const lines = textOf(benchmark, 'workloads', workload).split('\n');
  const kept = lines.filter((line) => changes.every(([key]) => !line.startsWith(`${key}:`)));
  return [...kept, ...changes.map(([key, value]) => `${key}: ${value}`), ''].join('\n');
}
