/** Runs one round: creates topics, produces, reads every record back and deletes the topics. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { BenchTarget } from '../cluster/target.ts';
import { storedRecordBytes } from '../load/batches.ts';
import type { Generator } from '../load/generator.ts';
import type { Phase, ThreadOutcome } from '../load/thread-round.ts';
import type { LoadPartition, Workload } from '../load/workload.ts';
import type { Figures } from '../results/report.ts';
import { RoundTopics } from './round-topics.ts';

const lossTimeoutMs = 10_000;

export interface RoundPlan {
  readonly workload: Workload & { readonly replicas: number };
  /** Whether the consumers run at the same time as the producers, rather than after them. */
  readonly isConcurrent: boolean;
  readonly seconds: number;
  /**
   * At a fixed rate, latencies are not recorded during this initial period. Defaults to a tenth of the round, up to a
   * second.
   */
  readonly leadInSeconds?: number;
  /** The round ends when it has produced this much. The default is a share of the disk budget. */
  readonly maxBytes?: number | undefined;
  /** This much is written first. The round then lasts until the consumers have caught up, or up to `maxBytes`. */
  readonly backlogBytes?: number | undefined;
  /** Topics that outlive the round. By default it creates and deletes its own. */
  readonly topics?: RoundTopics | undefined;
  /** Other work, which runs from the first record until its signal is aborted after the last one. */
  readonly beside?: ((signal: AbortSignal) => Promise<Figures>) | undefined;
  readonly isWarmUp?: boolean;
  /** Called when the topics and connections are ready, just before the first record. */
  readonly beforeLoad?: () => void;
  /** The wall clock time at which the load starts. */
  readonly startAtMs?: number | undefined;
}

export interface RoundContext {
  readonly generator: Generator;
  readonly signal: AbortSignal;
  /** Reports a wait or a phase. */
  tell(activity: string): void;
}

export interface TimedPhase extends Phase {
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly generatorCpuSeconds: number;
  /** Only known for the benchmark's own nodes. */
  readonly brokerCpuSeconds: number | null;
  readonly brokerMemoryMb: number | null;
}

export interface LoadOutcome extends Omit<ThreadOutcome, 'partitions'> {
  readonly produce: TimedPhase;
  readonly consume: TimedPhase;
  /** Without acks=all: the time from the last acknowledgement until all in-sync replicas had all records. */
  readonly replicationSeconds: number;
  /** Null unless there was a backlog and the consumers caught up with it. */
  readonly drain: Phase | null;
  readonly besideFigures: Figures;
  readonly threads: number;
  /** How long the brokers had load, including the writing of a backlog. */
  readonly loadSeconds: number;
}

/** Throws CommandError, KafkaError or NoResponse. The topics of a round that fails are left to the caller. */
export async function runRound(context: RoundContext, target: BenchTarget, plan: RoundPlan): Promise<LoadOutcome> {
  const { generator, signal, tell } = context;
  const { workload, isConcurrent, seconds, backlogBytes, topics = new RoundTopics(target) } = plan;
  const maxBytes = plan.maxBytes ?? target.disk.roundBytes / workload.replicas;
  const durationMs = backlogBytes === undefined ? 1000 * seconds : Number.POSITIVE_INFINITY;
  // A single record may travel in a batch of its own, which has a header.
  const bytesPerSecond = (workload.rate ?? Number.POSITIVE_INFINITY) * (storedRecordBytes(workload) + 61);
  const neededBytes = Math.min(maxBytes, (durationMs / 1000) * bytesPerSecond);
  await topics.prepare(context, plan, neededBytes);
  const { partitions } = topics;
  const hasLeadIn = workload.rate !== null && backlogBytes === undefined;
  const leadInMs = hasLeadIn ? 1000 * (plan.leadInSeconds ?? Math.min(1, neededBytes / bytesPerSecond / 10)) : 0;
  const times = { durationMs, leadInMs, graceMs: 1000 * Math.max(1, seconds), lossTimeoutMs };
  const { bootstrap, properties } = target;
  signal.throwIfAborted();
  const sizes = { maxBytes, backlogBytes, earlierRecords: topics.records / partitions.length };
  await generator.prepare({ ...times, ...sizes, bootstrap, properties, workload, partitions, isConcurrent });
  const preparedAtMs = Date.now();
  if (backlogBytes !== undefined) {
    tell('writing the backlog');
    await generator.fill();
  }
  if (plan.startAtMs !== undefined) {
    tell('waiting for the start time');
    await sleep(Math.max(0, plan.startAtMs - Date.now()), undefined, { signal });
  }
  tell(isConcurrent ? 'running' : 'producing');
  plan.beforeLoad?.();
  const ended = new AbortController();
  const [produce, drain, besideFigures] = await Promise.all([
    timed(target, () => generator.produce()).finally(() => ended.abort()),
    backlogBytes === undefined ? null : generator.drained().finally(() => generator.end()),
    plan.beside?.(ended.signal) ?? {},
  ]);
  const isReplicated = isConcurrent || workload.acks === -1 || (workload.acks === 1 && workload.replicas === 1);
  const replicationSeconds = isReplicated ? 0 : await untilReplicated(target, partitions, produce.records, signal);
  tell('consuming');
  const consume = await timed(target, () => generator.consume());
  const { partitions: advanced, ...outcome } = await generator.finish();
  topics.partitions = advanced;
  topics.bytes += outcome.sentBytes;
  topics.records += produce.records;
  if (plan.topics === undefined) await topics.delete();
  const isShortened = plan.maxBytes === undefined && outcome.isShortened;
  const loadSeconds = (consume.endedAtMs - preparedAtMs) / 1000;
  const threads = generator.threadCount;
  return { ...outcome, isShortened, produce, consume, replicationSeconds, drain, besideFigures, threads, loadSeconds };
}

async function timed({ local }: BenchTarget, run: () => Promise<Phase>): Promise<TimedPhase> {
  const [startedAtMs, usage, before] = [Date.now(), process.cpuUsage(), local?.cpuSeconds() ?? null];
  const phase = await run();
  const { user, system } = process.cpuUsage(usage);
  const brokerCpuSeconds = before === null ? null : local!.cpuSeconds()! - before;
  return {
    ...phase,
    startedAtMs,
    endedAtMs: Date.now(),
    generatorCpuSeconds: (user + system) / 1e6,
    brokerCpuSeconds,
    brokerMemoryMb: local?.residentMb() ?? null,
  };
}

/** Returns the seconds until the high watermarks covered all records, or stopped advancing. */
async function untilReplicated(
  { client }: BenchTarget,
  partitions: readonly LoadPartition[],
  records: number,
  signal: AbortSignal,
): Promise<number> {
  const requests = partitions.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }));
  const wanted = partitions.reduce((sum, { startOffset }) => sum + startOffset, records);
  const startMs = performance.now();
  let [reached, reachedMs] = [0, startMs];
  while (performance.now() - reachedMs < lossTimeoutMs) {
    const total = (await client.admin.offsets(requests)).reduce((sum, { offset }) => sum + offset, 0);
    if (total > reached) [reached, reachedMs] = [total, performance.now()];
    if (total >= wanted) break;
    await sleep(5, undefined, { signal });
  }
  return (reachedMs - startMs) / 1000;
}
