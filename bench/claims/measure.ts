/** How each claim is measured. */

import { compressionCodec } from '#engine/base/codec.ts';
import { runOnEachBroker } from '../brokers.ts';
import { onClusters } from '../cluster/command.ts';
import { controllerFailover, leaderFailover } from '../cluster/failover.ts';
import { portsOf, produceRound } from '../cluster/load.ts';
import { generatorRound } from '../generator.ts';
import { cpuSeconds } from '../harness/cluster/process-stats.ts';
import { claimsMatching } from '../harness/scenarios/claims.ts';
import { runLatency } from '../latency.ts';
import type { Load } from '../load/load.ts';
import { measuredRounds, sidesOf } from '../rounds.ts';
import type { Measure } from '../steps.ts';
import { runLoad } from '../throughput.ts';
import { measureTransactions, type TransactionWorkload } from '../transactions.ts';
import { growthRound } from './growth.ts';

/** Requests per second, over all connections. */
const requestRate = 5000;

const usualLoad = { isFetch: false, connections: 4, inFlight: 5, partitions: 6, acks: -1, topicConfigs: {}, rate: 0 };
const oneRecord = { recordBytes: 100, records: 1 };

const load =
  (batch: Load['batch'], more: Partial<Load> = {}): Measure =>
  (...args) =>
    runLoad({ ...usualLoad, batch, ...more }, ...args);
const connections = (count: number): Measure => load(oneRecord, { connections: count, rate: requestRate / count });
const codec = (name: keyof typeof compressionCodec): Measure =>
  load({ recordBytes: 100, batchBytes: 65_536, codec: compressionCodec[name] });
const latency =
  (rate: number): Measure =>
  (options, progress) =>
    runLatency({ ...options, rate }, progress);
const transactions = (workload: TransactionWorkload): Measure => measureTransactions.bind(null, workload);

/** The workloads of `millrace bench claims`. */
const workloadOf = (id: string) => claimsMatching(id)[0].workload;
const producers = (id: string): Measure =>
  onClusters((cluster, _, options) => produceRound(cluster, workloadOf(id), options));

const consumers = (id: string): Measure =>
  onClusters(async (cluster, _, options) => {
    const { consume, sentBytes } = await generatorRound(portsOf(cluster), workloadOf(id), false, options);
    return { 'records/s': consume.records / consume.seconds, 'MB/s': sentBytes / consume.seconds / 1e6 };
  });

const streams: Measure = (options, progress) =>
  runOnEachBroker({}, {}, options, progress, async ({ port, pid }) => {
    const before = cpuSeconds(pid);
    const { produce, consume, sentBytes } = await generatorRound([port], workloadOf('streams'), true, options);
    return {
      'produced MB/s': sentBytes / produce.seconds / 1e6,
      'consumed MB/s': sentBytes / consume.seconds / 1e6,
      'broker CPU s/GB': (cpuSeconds(pid) - before) / (sentBytes / 1e9),
    };
  });

/** Nodes that are killed in each round cannot be warmed up. */
function failoverMeasure(round: typeof controllerFailover): Measure {
  return (options, progress) => onClusters(round)({ ...options, firstRounds: 0, warmSeconds: 0 }, progress);
}

const growth: Measure = async (options, progress) => ({
  ...(await measuredRounds(sidesOf(options), { rounds: 1 }, progress, ({ name }) => growthRound(name, options))),
  details: {},
});

export const measures: Readonly<Record<string, Measure>> = {
  streams,
  'latency-500': latency(500),
  'latency-2000': latency(2000),
  'latency-10000': latency(10_000),
  'connections-4': connections(4),
  'connections-100': connections(100),
  'connections-1000': connections(1000),
  'connections-5000': connections(5000),
  'codec-gzip': codec('gzip'),
  'codec-snappy': codec('snappy'),
  'codec-lz4': codec('lz4'),
  'codec-zstd': codec('zstd'),
  flush: load(oneRecord, { connections: 20, topicConfigs: { 'flush.messages': '1' } }),
  transactions: transactions('transactions'),
  'transactions-100': transactions('transactions-100'),
  producer: producers('producer'),
  'producer-acks-1': producers('producer-acks-1'),
  'producer-acks-all': producers('producer-acks-all'),
  'producers-3': producers('producers-3'),
  consumer: consumers('consumer'),
  'consumers-3': consumers('consumers-3'),
  'controller-killed': failoverMeasure(controllerFailover),
  'leader-killed': failoverMeasure(leaderFailover),
  growth,
};
