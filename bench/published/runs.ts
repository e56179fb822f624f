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
  /** It runs only if it is named. */
  readonly isOnRequest?: true;
  /** It emulates hosts, with the logs in memory. It takes no `--disk`, and writes its report to `--out`. */
  readonly isEmulated?: true;
}

/** Warm-up in seconds. Three JVMs that share two cores need longer to compile their hot code. */
const [oneNode, threeNodes] = [60, 210];
/** The minimum is even, so that each side goes first equally often. */
const rounds = '--rounds 6';
const shortRounds = `${rounds} --seconds 2 --warm-up 1 --no-sink`;
/**
 * Fixed rates that Apache Kafka sustains on two cores, with a margin. It falls behind at 5,000 keyed records/s, and at
 * about 60 new TLS connections/s. It syncs about 800 durable batches/s, and at these rates each record is a batch.
 */
const rates = { keyed: 500, durable: 200, fleet: 300, reconnects: 25 };
const threeNodesAlone = 'main.ts against --no-peer --nodes 3 --';
const written = '--in-use 2000 --written --steps 1';

function run(name: string, minutes: number, warmSeconds: number, maxSeconds: number, command: string): PublishedRun {
  return { name, minutes, warmSeconds, maxSeconds, command };
}

export const publishedRuns: readonly PublishedRun[] = [
  run('keyed', 11, threeNodes, 90, `main.ts against -- keyed --rate ${rates.keyed} ${rounds}`),
  run('durable', 10, threeNodes, 80, `main.ts against -- durable --rate ${rates.durable} ${rounds}`),
  run('fleet', 10, threeNodes, 0, `main.ts against -- fleet --rate ${rates.fleet} --seconds 5 --rounds 8`),
  run('produce', 4, oneNode, 90, `main.ts against -- produce --seconds 2 ${rounds}`),
  run('backlog', 4, oneNode, 90, `main.ts against -- backlog ${rounds}`),
  run('latency', 3, oneNode, 60, `main.ts against -- latency --rate 2000 --seconds 2 ${rounds}`),
  run(
    'neighbours',
    15,
    oneNode,
    55,
    `main.ts against --nodes 1 -- neighbours --reconnect-rate ${rates.reconnects} --seconds 3 ${rounds}`,
  ),
  run('single-records', 3, oneNode, 0, `main.ts --workload produce-1 ${shortRounds}`),
  run('java-producer', 4, oneNode, 0, `main.ts --workload java-produce ${shortRounds}`),
  run('connections', 12, oneNode, 0, 'claims/main.ts --on disk --only connections-5000 --seconds 4 --rounds 8'),
  run('failover', 4, 0, 0, `main.ts cluster --only failover --first-rounds 0 ${rounds}`),
  run('start', 2, 0, 0, `main.ts --workload start ${rounds}`),
  run('partitions-1', 1, 0, 0, 'main.ts against --no-peer -- partitions 2000000 --in-use 7000'),
  run('partitions-3', 8, 0, 0, `${threeNodesAlone} partitions 2000000 --in-use 7000`),
  run('queue', 8, 15, 0, 'queue/main.ts --rounds 8'),
  run('mirror', 7, 30, 0, 'mirror/main.ts --rounds 8'),
  { ...run('partitions-written', 25, 0, 0, `${threeNodesAlone} partitions 200000 ${written}`), isOnRequest: true },
  {
    ...run('partitions-compared', 25, 0, 0, `main.ts against --nodes 3 -- partitions 6000 ${written}`),
    isOnRequest: true,
  },
  { ...run('everyday', 45, 15, 0, 'everyday/main.ts'), isOnRequest: true },
  { ...run('scaling', 13, 15, 0, 'scaling/main.ts'), isOnRequest: true },
  { ...run('hosts', 33, threeNodes, 0, 'main.ts hosts --cores 2,4,8'), isOnRequest: true, isEmulated: true },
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
