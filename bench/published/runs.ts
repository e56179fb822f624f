/** The runs behind the published figures. Each is one command, and has one file in results/published. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readReport } from '../harness/results/read-report.ts';
import type { BenchReport } from '../harness/results/report.ts';

export const publishedDirectory = join(import.meta.dirname, '../../results/published');

export interface PublishedRun {
  readonly name: string;
  /** The estimated duration on two 2 GHz cores, if it uses all its time for rounds. */
  readonly minutes: number;
  /** A script in bench/ with its options. What follows ` -- ` is a call of `millrace bench`. */
  readonly command: string;
  /** The minimum warm-up of the peer. */
  readonly warmSeconds: number;
  /** How long the rounds of each measurement may go on while their ratios are imprecise. */
  readonly maxSeconds: number;
  /** It has a table of its own, and runs only if it is named. */
  readonly isOnRequest?: true;
}

/** Warm-up in seconds. Three JVMs that share two cores need longer to compile their hot code. */
const [oneNode, threeNodes] = [60, 180];
/** The minimum is even, so that each side goes first equally often. */
const rounds = '--rounds 6';
const shortRounds = `${rounds} --seconds 2 --warm-up 1 --no-sink`;

function run(name: string, minutes: number, warmSeconds: number, maxSeconds: number, command: string): PublishedRun {
  return { name, minutes, warmSeconds, maxSeconds, command };
}

export const publishedRuns: readonly PublishedRun[] = [
  run('keyed', 12, threeNodes, 150, `main.ts against -- keyed ${rounds}`),
  run('durable', 11, threeNodes, 120, `main.ts against -- durable ${rounds}`),
  run('fleet', 18, threeNodes, 150, `main.ts against -- fleet --rate 300,3000 --slo p99=50ms --seconds 5 ${rounds}`),
  run('produce', 4, oneNode, 120, `main.ts against -- produce --seconds 2 ${rounds}`),
  run('backlog', 4, oneNode, 90, `main.ts against -- backlog ${rounds}`),
  run('latency', 3, oneNode, 90, `main.ts against -- latency --rate 2000 --seconds 2 ${rounds}`),
  run('replicated', 8, threeNodes, 130, `main.ts against -- claims --only streams ${rounds}`),
  run('neighbours', 15, oneNode, 65, `main.ts against --nodes 1 -- neighbours --seconds 3 ${rounds}`),
  run('single-records', 3, oneNode, 60, `main.ts --workload produce-1 ${shortRounds}`),
  run('java-producer', 5, oneNode, 130, `main.ts --workload java-produce ${shortRounds}`),
  run('connections', 6, oneNode, 120, `claims/main.ts --on disk --only connections-5000 ${rounds}`),
  run('failover', 4, 0, 0, `main.ts cluster --only failover --first-rounds 0 ${rounds}`),
  run('start', 2, 0, 0, `main.ts --workload start ${rounds}`),
  run('partitions-1', 2, 0, 0, 'main.ts against --no-peer -- partitions 2000000 --in-use 7000'),
  run('partitions-3', 8, 0, 0, 'main.ts against --no-peer --nodes 3 -- partitions 2000000 --in-use 7000'),
  run('queue', 4, 15, 0, 'queue/main.ts --rounds 8'),
  run('mirror', 7, 30, 0, 'mirror/main.ts --rounds 8'),
  { ...run('everyday', 35, 8, 0, 'everyday/main.ts'), isOnRequest: true },
  { ...run('scaling', 10, 10, 0, 'scaling/main.ts'), isOnRequest: true },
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
