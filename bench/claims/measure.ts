/** How each claim is measured, and about how long that takes. */
import { controllerFailover, leaderFailover } from '../cluster/failover.ts';
import { produceRound } from '../cluster/load.ts';
import { latencyRound } from '../latency.ts';
import type { Load } from '../load/load.ts';
import { loadRounds } from '../load-rounds.ts';
import { loadOf, parsePoint } from '../matrix/points.ts';
import type { Options } from '../options.ts';
import { warmingSeconds } from '../plan.ts';
import type { Progress } from '../progress.ts';
import type { Figures, Rounds } from '../report.ts';
import { measuredRounds } from '../rounds.ts';
import { namesOf, type SharedBrokers } from '../shared-brokers.ts';
import type { Target } from '../target.ts';
import { type TransactionWorkload, transactionRound } from '../transactions.ts';
import { consumerRounds } from './consumers.ts';
import { growthRound } from './growth.ts';
import { streamsRound } from './streams.ts';

interface Measure {
  /** Seconds that one round of one broker takes besides its load. */
  readonly besideSeconds: number;
  /** The number of rounds of a claim that starts or kills nodes. No load warms these. */
  readonly rounds?: number;
  run(stage: SharedBrokers, options: Options, progress: Progress): Promise<Rounds>;
}

/** Requests a second, over all connections together. */
const requestRate = 5000;

/** An estimate, for the fresh brokers of one side. */
const startSeconds = 5;

function load(of: Load): Measure {
  const run: Measure['run'] = async (stage, options, progress) =>
    loadRounds(await stage.nodes(options, progress), of, options, progress);
  return { besideSeconds: 0.4, run };
}

function ofNode(measure: (target: Target, name: string, options: Options) => Promise<Figures>): Measure {
  const run: Measure['run'] = async (stage, options, progress) => {
    const targets = (await stage.nodes(options, progress)).map(({ target }) => target);
    // Each name is used only once, because deleting a topic may take a moment.
    const name = `claim${Date.now()}`;
    return measuredRounds(targets, options, progress, (target, round) => measure(target, `${name}-${round}`, options));
  };
  return { besideSeconds: 1, run };
}

function connections(count: number): Measure {
  const { batch } = loadOf(parsePoint('batch=1'));
  const rate = requestRate / count;
  return load({ ...loadOf(parsePoint('batch=1')), batch, connections: count, inFlight: 5, rate });
}

const latency = (rate: number): Measure =>
  ofNode(async (target, name, options) => {
    const { p50, p99, p999, max } = await latencyRound(target, name, { ...options, rate });
    return { 'p50 us': p50, 'p99 us': p99, 'p99.9 us': p999, 'max us': max };
  });

const transactions = (workload: TransactionWorkload): Measure =>
  ofNode((target, name, options) => transactionRound(target, workload, name, options));

const codec = (name: string): Measure => load(loadOf(parsePoint(`codec=${name}`)));

/** As in LinkedIn's test, a producer has a connection to each node and sends batches of 8 KB. */
function producers(count: number, replicas: number, acks: number): Measure {
  const shape = { recordBytes: 100, batchBytes: 8192 };
  const produce = { shape, partitions: 6, replicas, acks, connections: 3 * count };
  const run: Measure['run'] = async (stage, options, progress) => {
    const name = `claim${Date.now()}`;
    return measuredRounds(await stage.threeNodes(options), options, progress, (cluster, round) =>
      produceRound(cluster, produce, `${name}-${round}`, options),
    );
  };
  return { besideSeconds: 1.5, run };
}

const consumers = (count: number): Measure => ({
  besideSeconds: 3,
  run: async (stage, options, progress) => consumerRounds(await stage.threeNodes(options), count, options, progress),
});

function killed(run: typeof controllerFailover): Measure {
  return {
    besideSeconds: 8,
    rounds: 3,
    run: async (stage, options, progress) => {
      const name = `claim${Date.now()}`;
      const clusters = await stage.threeNodes(options);
      return measuredRounds(clusters, options, progress, (cluster, round) => run(cluster, `${name}-${round}`));
    },
  };
}

const growth: Measure = {
  besideSeconds: 25,
  rounds: 1,
  run: async (stage, options, progress) => {
    await stage.stop();
    const both = namesOf(options).map((name) => ({ name }));
    return measuredRounds(both, options, progress, ({ name }) => growthRound(name, options));
  },
};

const measures: Readonly<Record<string, Measure>> = {
  streams: ofNode(streamsRound),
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
  flush: load(loadOf(parsePoint('batch=1 flush=1 connections=20'))),
  transactions: transactions('transactions'),
  'transactions-100': transactions('transactions-100'),
  producer: producers(1, 1, 1),
  'producer-acks-1': producers(1, 3, 1),
  'producer-acks-all': producers(1, 3, -1),
  'producers-3': producers(3, 3, 1),
  consumer: consumers(1),
  'consumers-3': consumers(3),
  'controller-killed': killed(controllerFailover),
  'leader-killed': killed(leaderFailover),
  growth,
};

export function measureClaim(
  name: string,
  stage: SharedBrokers,
  options: Options,
  progress: Progress,
): Promise<Rounds> {
  const measure = measures[name];
  return measure.run(stage, timesOf(measure, options), progress);
}

/** An estimate. */
export function secondsOf(name: string, options: Options): number {
  const measure = measures[name];
  const times = timesOf(measure, options);
  const each = (measure.rounds === undefined ? options.seconds + options.warmUpSeconds : 0) + measure.besideSeconds;
  const starting = times.warmSeconds > 0 ? startSeconds : 0;
  return namesOf(options).length * (starting + warmingSeconds(times, each) + times.rounds * each);
}

function timesOf({ rounds }: Measure, options: Options): Options {
  if (rounds === undefined) return options;
  return { ...options, rounds: Math.min(rounds, options.rounds), firstRounds: 0, warmSeconds: 0 };
}
