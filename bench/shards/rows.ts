/** The rows of the table: one round of each load, and its figures. */

import { pause } from '#features/common/pause.ts';
import { kcatPath } from '#test/support/clients/kcat.ts';
import { residentMb } from '../harness/cluster/process-stats.ts';
import { latencyRound } from '../latency.ts';
import { type BatchShape, batchOf } from '../load/batches.ts';
import { multiPartitionFrames } from '../load/frames.ts';
import { runClient } from '../load/run-client.ts';
import { outputOf } from '../load/run-program.ts';
import { checkRecordCount, fillTopic } from '../load/topics.ts';
import type { Figures } from '../report.ts';
import { type Side, withTopic } from './side.ts';
import { type CpuUsage, monitorCpu, monitorWakeUps } from './thread-cpu.ts';

export const rowNames = ['rest', 'produce', 'kcat', 'one-record', 'latency', 'saturated', 'rest-after'] as const;
export type RowName = (typeof rowNames)[number];

export const isLoad = (row: RowName): boolean => !row.startsWith('rest');

export interface RoundOptions {
  readonly seconds: number;
  /** Multiplies the fixed rates. */
  readonly rateFactor: number;
}

const partitions = 48;
const pacedConnections = 4;
const saturatingConnections = 32;
const maxSaturatingBytes = 1e9;
const inFlight = 5;
const acks = -1;
const fullBatch: BatchShape = { recordBytes: 1000, batchBytes: 16_384 };
const batchesPerRequest = 16;
const producedBytesPerSecond = 50e6;
const singleRecordsPerSecond = 2000;
const latencyRecordsPerSecond = 1000;
/** About 4 MB of each partition, and 200 MB in all. */
const filledBatches = 256;

export const rounds: Readonly<Record<RowName, (side: Side, options: RoundOptions) => Promise<Figures>>> = {
  rest: idleRound,
  produce: produceRound,
  kcat: kcatRound,
  'one-record': oneRecordRound,
  latency: endToEndRound,
  saturated: saturatedRound,
  'rest-after': idleRound,
};

/** `factor` converts CPU seconds to the unit. A JVM's main thread is idle, so only Millrace gets per-thread figures. */
function cpuFigures(side: Side, usage: CpuUsage, unit: string, factor: number): Figures {
  const total = { [`broker CPU ${unit}`]: usage.total * factor };
  if (side.column.name === 'peer') return total;
  return {
    ...total,
    [`busiest thread CPU ${unit}`]: usage.busiestThread * factor,
    [`main thread CPU ${unit}`]: usage.mainThread * factor,
  };
}

async function produceRound(side: Side, { seconds, rateFactor }: RoundOptions): Promise<Figures> {
  const requestBytes = batchesPerRequest * (await batchOf(fullBatch, 0)).bytes.length;
  const rate = (rateFactor * producedBytesPerSecond) / requestBytes;
  const { usage, requests } = await produce(side, fullBatch, batchesPerRequest, rate, seconds);
  return cpuFigures(side, usage, 's/GB', 1e9 / (requests * requestBytes));
}

/** Shards are only added under load, so this row shows what they cost in practice. */
async function saturatedRound(side: Side, { seconds }: RoundOptions): Promise<Figures> {
  const requestBytes = partitions * (await batchOf(fullBatch, 0)).bytes.length;
  const { usage, wakeUps, requests } = await produce(side, fullBatch, partitions, 0, seconds);
  return {
    ...cpuFigures(side, usage, 's/GB', 1e9 / (requests * requestBytes)),
    'broker wake-ups/request': wakeUps / requests,
  };
}

async function oneRecordRound(side: Side, { seconds, rateFactor }: RoundOptions): Promise<Figures> {
  const shape = { recordBytes: 100, records: 1 };
  const { usage, requests } = await produce(side, shape, 1, rateFactor * singleRecordsPerSecond, seconds);
  return cpuFigures(side, usage, 'us', 1e6 / requests);
}

/** `rate` is in requests per second over all connections. With 0, they send as fast as they can. */
function produce(side: Side, shape: BatchShape, batches: number, rate: number, seconds: number) {
  const connections = rate === 0 ? saturatingConnections : pacedConnections;
  return withTopic(side, partitions, async (topic) => {
    const batch = await batchOf(shape, 0);
    const frames = await multiPartitionFrames({ topic, connections, shape, acks }, batches);
    // The first write to a partition may create its files, which is not the cost of a steady load.
    await fillTopic(side.port, topic, batch, 1);
    const used = monitorCpu(side.pid);
    const woken = monitorWakeUps(side.pid);
    const { allRequests } = await runClient(side, frames, {
      connections,
      threads: 1,
      inFlight,
      warmUpMs: 0,
      durationMs: seconds * 1000,
      maxBytes: rate === 0 ? maxSaturatingBytes : Number.MAX_SAFE_INTEGER,
      acks,
      gather: 1,
      rate: rate / connections,
    });
    const [usage, wakeUps] = [used(), woken()];
    await checkRecordCount(side.port, topic, (partitions + allRequests * batches) * batch.records);
    return { usage, wakeUps, requests: allRequests };
  });
}

/** kcat reads the whole topic repeatedly until the time is up. */
function kcatRound(side: Side, { seconds }: RoundOptions): Promise<Figures> {
  return withTopic(side, partitions, async (topic) => {
    const batch = await batchOf(fullBatch, 0);
    const records = partitions * filledBatches * batch.records;
    await fillTopic(side.port, topic, batch, filledBatches);
    await checkRecordCount(side.port, topic, records);
    const read = ['-C', '-b', `127.0.0.1:${side.port}`, '-t', topic.name, '-o', 'beginning', '-e', '-q'];
    // librdkafka stops fetching for a second whenever its queue is full, which would add the broker's idle time.
    const queue = ['-X', 'queued.min.messages=10000000', '-X', 'queued.max.messages.kbytes=1000000'];
    const used = monitorCpu(side.pid);
    const endMs = performance.now() + seconds * 1000;
    let bytes = 0;
    do {
      const { length } = await outputOf(kcatPath()!, [...read, ...queue, '-c', String(records), '-f', '.']);
      if (length !== records) throw new Error(`kcat read ${length} records instead of ${records}`);
      bytes += partitions * filledBatches * batch.bytes.length;
    } while (performance.now() < endMs);
    return cpuFigures(side, used(), 's/GB', 1e9 / bytes);
  });
}

/** Each partition has one producer and one consumer connection. */
async function endToEndRound(side: Side, { seconds, rateFactor }: RoundOptions): Promise<Figures> {
  const rate = rateFactor * latencyRecordsPerSecond;
  const load = { partitions: pacedConnections, rate, acks, warmUpSeconds: Math.min(0.5, seconds), seconds };
  const figures = await latencyRound([side.port], load);
  return { 'p50 ms': figures['p50 us'] / 1000, 'p99 ms': figures['p99 us'] / 1000 };
}

/** The broker has the partitions of an empty topic and no connections. */
function idleRound(side: Side, { seconds }: RoundOptions): Promise<Figures> {
  return withTopic(side, partitions, async () => {
    await pause(Math.min(1, seconds) * 1000);
    const used = monitorCpu(side.pid);
    const startMs = performance.now();
    await pause(seconds * 1000);
    const percentPerSecond = 100_000 / (performance.now() - startMs);
    return { ...cpuFigures(side, used(), '%', percentPerSecond), 'RSS MB': residentMb(side.pid).now };
  });
}
