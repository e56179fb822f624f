/** The runs behind the published figures. Each is one command, and has one file in results/published. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readReport } from '../harness/results/read-report.ts';
import type { BenchReport } from '../harness/results/report.ts';

export const publishedDirectory = join(import.meta.dirname, '../../results/published');

export interface PublishedRun {
  readonly name: string;
  /** The estimated duration on two idle cores. */
  readonly minutes: number;
  /** A script in bench/ with its options. What follows ` -- ` is a call of `millrace bench`. */
  readonly command: string;
  /** The minimum warm-up of the peer. */
  readonly warmSeconds: number;
  /** Feature runs are compared with a program other than Apache Kafka, and are only measured on request. */
  readonly isFeature?: boolean;
}

/** Warm-up in seconds. Three JVMs that share two cores need longer to compile their hot code. */
const [singleNodeWarmUpSeconds, clusterWarmUpSeconds] = [60, 180];
const shortRounds = '--rounds 5 --seconds 3 --warm-up 1 --no-sink';

function run(name: string, minutes: number, warmSeconds: number, command: string): PublishedRun {
  return { name, minutes, warmSeconds, command };
}

export const publishedRuns: readonly PublishedRun[] = [
  run('fleet', 22, clusterWarmUpSeconds, 'main.ts against -- fleet --rate 300,3000 --slo p99=50ms'),
  run('produce', 2, singleNodeWarmUpSeconds, 'main.ts against -- produce --seconds 2'),
  run('backlog', 3, singleNodeWarmUpSeconds, 'main.ts against -- backlog'),
  run('latency', 3, singleNodeWarmUpSeconds, 'main.ts against -- latency --rate 2000'),
  run('replicated', 8, clusterWarmUpSeconds, 'main.ts against -- claims --only streams'),
  run('neighbours', 11, singleNodeWarmUpSeconds, 'main.ts against --nodes 1 -- neighbours --seconds 3'),
  run('single-records', 4, singleNodeWarmUpSeconds, `main.ts --workload produce-1 ${shortRounds}`),
  run('java-producer', 4, singleNodeWarmUpSeconds, `main.ts --workload java-produce ${shortRounds}`),
  run('connections', 8, singleNodeWarmUpSeconds, 'claims/main.ts --on disk --only connections-5000'),
  run('failover', 3, 0, 'main.ts cluster --only failover --rounds 5 --first-rounds 0'),
  run('start', 1, 0, 'main.ts --workload start --rounds 5'),
  run('partitions-1', 1, 0, 'main.ts against --no-peer -- partitions 2000000 --in-use 7000'),
  run('partitions-3', 5, 0, 'main.ts against --no-peer --nodes 3 -- partitions 2000000 --in-use 7000'),
  { ...run('queue', 5, 15, 'queue/main.ts'), isFeature: true },
  { ...run('mirror', 7, 30, 'mirror/main.ts'), isFeature: true },
];

/** The stored report of each run that has one. */
export function readPublished(directory = publishedDirectory): Map<string, BenchReport> {
  const files = publishedRuns.map(({ name }) => ({ name, path: join(directory, `${name}.json`) }));
  return new Map(files.filter(({ path }) => existsSync(path)).map(({ name, path }) => [name, readReport(path)]));
}

/** Only reports with the same origin share a table. */
export function originOf({ commit, generators }: Pick<BenchReport, 'commit' | 'generators'>): string {
  return `${commit} on ${generators.join('; ')}`;
}
