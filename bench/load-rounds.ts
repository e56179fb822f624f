/**
 * Runs the rounds of a produce or fetch load, alternating between brokers. Each round has a new topic and connections.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Broker } from './brokers.ts';
import { LatencyPool } from './latency-pool.ts';
import { type Batch, batchOf } from './load/batches.ts';
import { type FrameSet, fetchFrames, produceFrames } from './load/frames.ts';
import type { Load } from './load/load.ts';
import { type Round, runClient } from './load/run-client.ts';
import type { Topic } from './load/topic.ts';
import { createTopic, deleteTopic, fillTopic } from './load/topics.ts';
import type { Options } from './options.ts';
import { logRoot } from './peer/node-properties.ts';
import type { Progress } from './progress.ts';
import type { Figures, Rounds } from './report.ts';
import { type Measurable, measuredRounds, mergeRounds } from './rounds.ts';
import { startSink } from './sink/sink.ts';
import type { Target } from './target.ts';

const fetchedPartitionBytes = 1024 * 1024;
/** With more partitions than this, the retained data would not fit in memory. */
const maxWithUsedPages = 100;
/** The topic is filled with enough data for this many full responses, spread across its partitions. */
const filledResponses = 288;

export async function loadRounds(
  brokers: readonly Broker[],
  load: Load,
  options: Options,
  progress: Progress,
): Promise<Rounds> {
  const batch = await batchOf(load.batch, 0);
  const brokerPlaces = brokers.map(
    (broker): LoadTarget => ({
      name: broker.target.name,
      run: (round) => brokerRound(broker, load, batch, `bench${round}`, options),
    }),
  );
  const kinds = options.bothSinks ? [false, true] : [options.sinkStores];
  const sinks = kinds.map(
    (sinkStores): LoadTarget => ({ name: 'sink', run: () => sinkRound(load, batch, { ...options, sinkStores }) }),
  );
  const pool = new LatencyPool();
  const measure = async (place: LoadTarget, round: number): Promise<Figures> => {
    const result = await place.run(round);
    if (load.rate > 0 && place.name !== 'sink') pool.add(place.name, round, result.latencyBuckets);
    return figures(result, load, batch);
  };
  const places = [...brokerPlaces, ...(options.sink ? sinks : [])];
  const measured = { ...(await measuredRounds(places, options, progress, measure)), pooled: pool.p99As('p99 us') };
  if (!options.bothSinks) return measured;
  // The last two sides are the plain sink and the one that stores.
  const [rounds, withStoringSink] = [-1, -2].map((other) => mergeRounds(measured.bySide.toSpliced(other, 1)).rounds);
  return { ...measured, rounds, withStoringSink };
}

/** A target of the load, named as in the results. */
interface LoadTarget extends Measurable {
  readonly run: (round: number) => Promise<Round>;
}

async function brokerRound(broker: Broker, load: Load, batch: Batch, name: string, options: Options): Promise<Round> {
  const { target, files } = broker;
  const topic = await createTopic(target.port, name, load.partitions, load.topicConfigs);
  try {
    if (load.isFetch) await fillTopic(target.port, topic, batch, batchCountFor(load, batch));
    return await run(target, await framesOf(load, batch, topic), load, options);
  } finally {
    await deleteTopic(target.port, topic);
    await untilGone(files.data, name);
  }
}

async function sinkRound(load: Load, batch: Batch, options: Options): Promise<Round> {
  const topic: Topic = { name: 'bench', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: load.partitions };
  const frames = await framesOf(load, batch, topic);
  const storedIn = options.sinkStores ? mkdtempSync(join(logRoot(options.logRoot), 'sink-')) : null;
  const sink = await startSink(frames, storedIn, options.freshPages);
  try {
    return await run(sink, frames, load, storedIn === null ? { ...options, maxGb: Number.POSITIVE_INFINITY } : options);
  } finally {
    await sink.stop();
    if (storedIn !== null) rmSync(storedIn, { recursive: true });
  }
}

function batchCountFor(load: Load, batch: Batch): number {
  const responses = Math.max(4, Math.floor(filledResponses / load.partitions));
  return responses * Math.max(1, Math.floor(fetchedPartitionBytes / batch.bytes.length));
}

function framesOf(load: Load, batch: Batch, topic: Topic): Promise<FrameSet> {
  const { connections } = load;
  if (!load.isFetch) return produceFrames({ topic, connections, shape: load.batch, acks: load.acks });
  const batches = batchCountFor(load, batch);
  return fetchFrames({ topic, connections, partitionBytes: fetchedPartitionBytes, batch, batches });
}

function run(target: Target, frames: FrameSet, load: Load, options: Options): Promise<Round> {
  // A load with bounded memory usage is limited only by time. A fixed-rate load ends by itself.
  const isKept = options.freshPages || options.isOnDisk || load.partitions > maxWithUsedPages;
  const isEndless = load.isFetch || !isKept || load.rate > 0 || !Number.isFinite(options.maxGb);
  return runClient(target, frames, {
    connections: load.connections,
    threads: Math.min(options.threads, load.connections),
    inFlight: load.inFlight,
    warmUpMs: options.warmUpSeconds * 1000,
    durationMs: options.seconds * 1000,
    maxBytes: isEndless ? Number.MAX_SAFE_INTEGER : options.maxGb * 1e9,
    acks: load.isFetch ? 1 : load.acks,
    gather: options.gather,
    rate: load.rate,
  });
}

function figures(round: Round, load: Load, batch: Batch): Figures {
  const { p50, p99, p999, max } = round.latencyUs;
  const requests = { 'requests/s': round.requests / round.seconds };
  if (load.rate > 0) {
    return {
      'p50 us': p50,
      'p99 us': p99,
      'p99.9 us': p999,
      'max us': max,
      ...requests,
      'broker CPU s/s': round.brokerCpuSeconds / round.allSeconds,
    };
  }
  const bytes = load.isFetch ? round.bytesReceived : round.bytesSent;
  const allBytes = load.isFetch ? round.allBytesReceived : round.allBytesSent;
  const common = {
    'MB/s': bytes / round.seconds / 1e6,
    ...requests,
    'broker CPU s/GB': round.brokerCpuSeconds / (allBytes / 1e9),
    'client CPU s/GB': round.clientCpuSeconds / (allBytes / 1e9),
    // With acks=0 there are no responses, and therefore no latencies.
    ...(load.acks === 0 && !load.isFetch ? {} : { 'p50 us': p50, 'p99 us': p99 }),
  };
  return load.isFetch ? common : { ...common, 'records/s': (round.requests * batch.records) / round.seconds };
}

/** Waits, with a timeout, until the topic's files are deleted and their memory is free for the next round. */
export async function untilGone(data: string, topic: string): Promise<void> {
  for (let i = 0; i < 200; i++) {
    if (!readdirSync(data).some((name) => name.startsWith(`${topic}-`))) return;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}
