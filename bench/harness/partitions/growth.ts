/** Grows a cluster in steps, until the target count or a limit. */
import { setTimeout as sleep } from 'node:timers/promises';
import { KnownCluster } from '#client/cluster.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { encodeMetadataRequest } from '#engine/protocol/generated/metadata-request.js';
import { Writer } from '#engine/protocol/writer.ts';
import { clientSettings } from '#features/common/connect.ts';
import { countText } from '#features/common/text/count-text.ts';
import { noiseFields } from '../cluster/host-noise.ts';
import type { BenchTarget } from '../cluster/target.ts';
import { formatNumber } from '../results/figures.ts';
import type { Figures } from '../results/report.ts';
import { isExpected, type Session } from '../session.ts';
import type { Bystander } from './bystander.ts';
import { nodeCpuMeter } from './node-cpu.ts';
import type { PartitionSet } from './partition-set.ts';

/** The bystander is observed for this long after each step too, while the brokers finish their work. */
const settleMs = 500;
const maxMetadataBytes = 2 ** 30;

export interface StressRun {
  readonly session: Session;
  readonly target: BenchTarget;
  readonly partitions: PartitionSet;
  readonly bystander: Bystander;
  /** A human-readable description of the setup. */
  readonly description: string;
}

export interface GrowthResult {
  /** The time that all creations took, and each node's CPU time during them. */
  readonly creation: Figures;
  readonly maxBystanderMs: number;
}

/** Adds a measurement for each count. Returns null if a limit was reached. */
export async function grow(
  stage: StressRun,
  counts: readonly number[],
  maxLatencyMs: number,
): Promise<GrowthResult | null> {
  const { session, target, partitions, bystander } = stage;
  const name = `Growth to ${countText(counts.at(-1)!, 'partition')}`;
  const cluster = target.facts.name;
  let [createSeconds, maxBystanderMs] = [0, 0];
  const cpu: Record<string, number> = {};
  try {
    for (const partitionCount of counts) {
      session.monitor.step(name, `${cluster}, creating up to ${formatNumber(partitionCount)}`);
      const [startedAtMs, noise] = [Date.now(), session.watchHost()];
      const { latency, verified } = await bystander.during(async () => {
        const [cpuSoFar, startMs] = [nodeCpuMeter(target.local), performance.now()];
        await partitions.growTo(partitionCount);
        createSeconds += (performance.now() - startMs) / 1000;
        for (const [figure, seconds] of Object.entries(cpuSoFar('create s')))
          cpu[figure] = (cpu[figure] ?? 0) + seconds;
        await sleep(settleMs, undefined, { signal: session.signal });
      });
      const memoryMb = target.local?.residentMb() ?? null;
      const figures = {
        'creation so far s': createSeconds,
        'metadata of all topics ms': await metadataMs(target),
        'bystander p99 ms': latency.percentileMs(99),
        'bystander max ms': latency.percentileMs(100),
        ...(memoryMb === null ? {} : { 'memory MB': memoryMb }),
      };
      const rounds = [{ startedAtMs, endedAtMs: Date.now(), figures }];
      const workload = stage.description;
      session.measurements.push({ name, cluster, workload, rounds, ...noiseFields(noise()), verified, partitionCount });
      session.showResults();
      maxBystanderMs = Math.max(maxBystanderMs, figures['bystander max ms']);
      if (figures['bystander p99 ms'] > maxLatencyMs && partitionCount < counts.at(-1)!) {
        return limitReached(
          stage,
          `the bystander's p99 latency exceeded --max-latency (${formatNumber(maxLatencyMs)} ms)`,
        );
      }
    }
  } catch (error) {
    // A rejection by an external cluster is a test result, but on the benchmark's own nodes it is a failure.
    if (!isExpected(error) || session.signal.aborted || target.local !== null) throw error;
    // The bystander's round may still be open.
    await session.generator[Symbol.asyncDispose]();
    return limitReached(stage, error.message);
  }
  return { creation: { 'create s': createSeconds, ...cpu }, maxBystanderMs };
}

function limitReached({ session, target, partitions }: StressRun, reason: string): null {
  session.warnings.push(
    `${target.facts.name} reached a limit after ${countText(partitions.count, 'partition')}: ${reason}`,
  );
  return null;
}

/**
 * The time until the whole response has arrived. Decoding is skipped, because it would take longer than the broker's
 * work.
 */
async function metadataMs({ bootstrap, properties }: BenchTarget): Promise<number> {
  await using cluster = new KnownCluster({
    ...clientSettings(properties),
    bootstrap,
    maxResponseBytes: maxMetadataBytes,
  });
  const broker = await cluster.anyNode();
  const version = broker.versionOf(apiKey.Metadata);
  const writer = new Writer();
  encodeMetadataRequest(writer, { topics: null }, version);
  const startMs = performance.now();
  await broker.connection.exchange(apiKey.Metadata, version, writer.toBytes());
  return performance.now() - startMs;
}
