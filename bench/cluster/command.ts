/** `npm run bench -- cluster`: alternates between three-node clusters of Millrace and of the peer. */
import { hostname } from 'node:os';
import { nonDefaultOptions, type Options, readOptions, usualWarmSeconds } from '../options.ts';
import type { Figures } from '../report.ts';
import { measuredRounds, sidesOf } from '../rounds.ts';
import { type Measure, runSteps, type Step } from '../steps.ts';
import { BenchCluster } from './cluster.ts';
import { catchUp, controllerFailover, leaderFailover } from './failover.ts';
import { clusterLatencyRound, inFlight, memoryRound, produceRound, usualConnections } from './load.ts';

type RunRound = (cluster: BenchCluster, name: string, options: Options) => Promise<Figures>;

const batches = {
  '64k': { recordBytes: 100, batchBytes: 65_536 },
  '1m': { recordBytes: 1000, batchBytes: 1_000_000 },
} as const;

const produce =
  (batch: keyof typeof batches, partitions: number): RunRound =>
  (cluster, _name, options) =>
    produceRound(cluster, { ...batches[batch], partitions }, options);

/** Only sustained loads warm up a node. The other workloads restart or kill nodes, or end within seconds. */
const isLoad = (workload: string): boolean => /produce|latency/.test(workload);

const workloads: Readonly<Record<string, RunRound>> = {
  'cluster-produce-64k': produce('64k', 6),
  'cluster-produce-64k partitions=1': produce('64k', 1),
  'cluster-produce-1m': produce('1m', 6),
  'cluster-produce-1m partitions=1': produce('1m', 1),
  'cluster-latency rate=1000': clusterLatencyRound,
  'cluster-memory': memoryRound,
  'cluster-catch-up': catchUp,
  'cluster-failover controller': controllerFailover,
  'cluster-failover leader': leaderFailover,
};

const usage = `usage: npm run bench -- cluster [options]   three nodes each, three replicas, acks=all
  --only TEXT         what has TEXT in its name, of
${Object.keys(workloads)
  .map((name) => `                        ${name}\n`)
  .join(
    '',
  )}  and the options of the suite: --rounds --seconds --warm --warm-up --no-ours --no-peer --log-root --property --results --json
`;

export async function clusterCommand(args: readonly string[]): Promise<void> {
  const asked = readOptions(['--warm', String(usualWarmSeconds), ...args], hostname());
  if (asked === null) process.stdout.write(usage);
  else await runSteps(clusterSteps(asked));
}

export function clusterSteps(asked: Options): Step[] {
  return Object.entries(workloads)
    .filter(([workload]) => workload.includes(asked.only))
    .map(([workload, round]) => ({
      name: [workload, ...nonDefaultOptions(asked)].join(' '),
      options: isLoad(workload) ? asked : { ...asked, warmSeconds: 0 },
      measure: onClusters(round),
    }));
}

/** Runs a scenario on three nodes of each broker. */
export function onClusters(round: RunRound): Measure {
  return async (options, progress) => {
    await using stack = new AsyncDisposableStack();
    const clusters: BenchCluster[] = [];
    for (const { name } of sidesOf(options))
      clusters.push(stack.adopt(await BenchCluster.start(name, options), (cluster) => cluster.stop()));
    const rounds = await measuredRounds(clusters, options, progress, (cluster, number) =>
      round(cluster, `round${number}`, options),
    );
    return { ...rounds, details: { shape: { connections: usualConnections, inFlight, replicas: 3 } } };
  };
}
