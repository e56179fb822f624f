/** Measures a cluster's produce throughput, latency and memory, by default with three replicas and acks=all. */

import { generatorRound } from '../generator.ts';
import { residentMb } from '../harness/cluster/process-stats.ts';
import { Histogram } from '../harness/load/histogram.ts';
import type { Workload } from '../harness/load/workload.ts';
import { latencyRound } from '../latency.ts';
import type { Options } from '../options.ts';
import type { Figures } from '../report.ts';
import { type BenchCluster, clusterNodes } from './cluster.ts';

export const usualConnections = 6;
export const inFlight = 5;

export const portsOf = ({ nodes }: BenchCluster): number[] => nodes.map(({ port }) => port);

export async function produceRound(cluster: BenchCluster, load: Partial<Workload>, options: Options): Promise<Figures> {
  // A producer has a connection to each leader.
  const producers = Math.ceil(usualConnections / Math.min(load.partitions ?? clusterNodes, clusterNodes));
  const outcome = await generatorRound(portsOf(cluster), { producers, maxInFlight: inFlight, ...load }, false, options);
  const { produce, replicationSeconds, sentBytes } = outcome;
  const latency = Histogram.of(outcome.produceLatency);
  const seconds = produce.seconds + replicationSeconds;
  return {
    'MB/s': sentBytes / seconds / 1e6,
    'records/s': produce.records / seconds,
    ...(replicationSeconds > 0 ? { 'accepted records/s': produce.records / produce.seconds } : {}),
    'p50 us': 1000 * latency.percentileMs(50),
    'p99 us': 1000 * latency.percentileMs(99),
  };
}

export function clusterLatencyRound(cluster: BenchCluster, _name: string, options: Options): Promise<Figures> {
  return latencyRound(portsOf(cluster), { ...options, rate: 1000, acks: -1 });
}

/** Measures the combined memory of the three nodes. */
export async function memoryRound(cluster: BenchCluster, _name: string, options: Options): Promise<Figures> {
  const now = () => cluster.targets.reduce((sum, { pid }) => sum + residentMb(pid).now, 0);
  const before = now();
  await produceRound(cluster, { recordBytes: 100, batchBytes: 65_536, partitions: options.partitions }, options);
  const peak = cluster.targets.reduce((sum, { pid }) => sum + residentMb(pid).peak, 0);
  return { 'before MB': before, 'after load MB': now(), 'peak MB': peak };
}
