/** Derives figures and warnings from the rounds of a workload. */
import { availableParallelism } from 'node:os';
import { crc32 } from 'node:zlib';
import { countText } from '#features/common/text/count-text.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import { Histogram } from '../load/histogram.ts';
import type { Workload } from '../load/workload.ts';
import { formatNumber, spread } from '../results/figures.ts';
import {
  costlyGeneratorWarning,
  type Figures,
  type Measurement,
  type Round,
  saturatedGeneratorWarning,
} from '../results/report.ts';
import { latencyFigures } from '../results/summary.ts';
import type { LoadOutcome, TimedPhase } from './round.ts';

/**
 * - `produce`, `consume` and `throughput` consume after producing, and report the first phase, the second or both.
 * - `end-to-end` runs producers and consumers concurrently, and reports latencies if the rate is fixed.
 * - `backlog` also runs them concurrently, but the consumers start with a lag.
 */
export type ScenarioKind = 'produce' | 'consume' | 'throughput' | 'end-to-end' | 'backlog';

/** A generator thread that is busy for more than this share of the time may be the bottleneck. */
const maxUtilization = 0.9;
/** The kernel and CPU steal take the rest of a machine that is this busy. */
const busyMachineShare = 0.6;
/** The share of a fixed rate that counts as sustained. */
export const sustainedShare = 0.95;
export const unsustainedWarning = 'the rate was not sustained, so a backlog grew.';
/** A produce latency above both of these is reported as a stall. */
const stall = { minMs: 1000, timesP10: 20 };

export function roundOf(kind: ScenarioKind, workload: Workload, outcome: LoadOutcome): Round {
  const { startedAtMs, endedAtMs } = kind === 'consume' ? outcome.consume : outcome.produce;
  const { valueBytes, sentBytes, throttleMs, produce } = outcome;
  const figures = {
    ...figuresOf(kind, workload, outcome),
    ...(workload.compression !== 'none' && sentBytes > 0 && { 'compression ratio ×': valueBytes / sentBytes }),
    ...(throttleMs > 0 && { 'max throttle time ms': throttleMs }),
    ...(produce.brokerMemoryMb !== null && { 'broker memory MB': produce.brokerMemoryMb }),
    ...outcome.besideFigures,
  };
  return { startedAtMs, endedAtMs, figures };
}

/** End-to-end latencies are meaningful only at a fixed rate and without a backlog. */
export function latencyOf(kind: ScenarioKind, { rate }: Workload, outcome: LoadOutcome): Measurement['latency'] {
  if (kind === 'consume' || (kind === 'end-to-end' && rate === null)) return undefined;
  return { endToEnd: kind === 'end-to-end' ? outcome.endToEndLatency : [], produce: outcome.produceLatency };
}

/** The warm-up watches the trend of the first figure, or at a fixed rate that of the brokers' CPU time. */
function figuresOf(kind: ScenarioKind, workload: Workload, outcome: LoadOutcome): Figures {
  const { produce, consume } = outcome;
  // The lines of a payload file differ in size.
  const recordBytes = (outcome.valueBytes * workload.subscriptions) / Math.max(1, consume.records + outcome.lost);
  const latency = latencyOf(kind, workload, outcome);
  const percentiles = latency && latencyFigures(latency);
  const rates = (prefix: string, records: number, seconds: number): Figures => {
    const rate = records === 0 ? 0 : records / seconds;
    return { [`${prefix}records/s`]: rate, [`${prefix}MB/s`]: (rate * recordBytes) / 1e6 };
  };
  const costs = (name: string, { records, brokerCpuSeconds }: TimedPhase): Figures => {
    if (brokerCpuSeconds === null || records === 0) return {};
    return { [`broker CPU for ${name} s/GB`]: brokerCpuSeconds / ((records * recordBytes) / 1e9) };
  };
  const minSeconds = workload.rate === null ? 0 : outcome.plannedSeconds;
  if (kind === 'end-to-end') {
    const delivered = rates('', consume.records / workload.subscriptions, Math.max(minSeconds, consume.seconds));
    return { ...percentiles, ...delivered, ...brokerCpuOf(produce, workload) };
  }
  const seconds = Math.max(minSeconds, produce.seconds + outcome.replicationSeconds);
  if (kind === 'backlog') {
    const drain = outcome.drain ?? consume;
    return {
      ...rates('consumed ', drain.records, drain.seconds),
      'time to catch up s': drain.seconds,
      ...rates('produced ', produce.records, seconds),
      ...percentiles,
      ...costs('draining', { ...produce, records: drain.records }),
    };
  }
  const produced = {
    ...rates('produced ', produce.records, seconds),
    'sent MB/s': produce.records === 0 ? 0 : outcome.sentBytes / seconds / 1e6,
    ...percentiles,
    ...costs('producing', produce),
  };
  const consumed = { ...rates('consumed ', consume.records, consume.seconds), ...costs('consuming', consume) };
  if (kind === 'consume') return consumed;
  if (kind === 'throughput') return { ...produced, ...consumed };
  return { ...produced, 'generator CPU ns/record': (1e9 * produce.generatorCpuSeconds) / Math.max(1, produce.records) };
}

/** The CPU time of all brokers. Cores are only comparable at a fixed rate. */
function brokerCpuOf({ brokerCpuSeconds, records, startedAtMs, endedAtMs }: TimedPhase, { rate }: Workload): Figures {
  if (brokerCpuSeconds === null || records === 0) return {};
  return {
    ...(rate !== null && { 'broker CPU cores': (1000 * brokerCpuSeconds) / Math.max(1, endedAtMs - startedAtMs) }),
    'broker CPU µs/record': (1e6 * brokerCpuSeconds) / records,
  };
}

/** Whether the cluster kept up with a fixed rate. A round that ends in a short stall has still kept up. */
export function isSustained(outcomes: readonly LoadOutcome[]): boolean {
  const shares = outcomes.map(({ plannedSeconds, produce }) => plannedSeconds / produce.seconds);
  // When the disk limit ends a round, lingering records stay unsent, so tolerate a few.
  const isSent = ({ unsent, isShortened, produce }: LoadOutcome): boolean =>
    unsent <= (isShortened ? (1 - sustainedShare) * produce.records : 0);
  return outcomes.every(isSent) && spread(shares).median >= sustainedShare;
}

export function warningsOf(kind: ScenarioKind, workload: Workload, outcomes: readonly LoadOutcome[]): string[] {
  const warnings = workload.rate === null ? busyWarnings(kind, workload, outcomes) : rateWarnings(kind, outcomes);
  if (outcomes.some(({ isShortened }) => isShortened)) {
    warnings.push('rounds ended early, at the disk limit or at two million unread batches. Raise --max-disk.');
  }
  const retried = outcomes.reduce((sum, { retriedBatches }) => sum + retriedBatches, 0);
  if (retried > 0) warnings.push(`${formatNumber(retried)} of the batches had to be retried.`);
  const throttleMs = Math.max(...outcomes.map((each) => each.throttleMs));
  if (throttleMs > 0)
    warnings.push(`a quota throttled the clients, for up to ${formatNumber(throttleMs)} ms at a time.`);
  const latency = Histogram.of(...outcomes.map(({ produceLatency }) => produceLatency));
  if (latency.percentileMs(100) > Math.max(stall.minMs, stall.timesP10 * latency.percentileMs(10))) {
    warnings.push(
      `producing stalled: a record waited ${formatNumber(latency.percentileMs(100))} ms for its acknowledgement.`,
    );
  }
  if (outcomes.some(({ sessionlessFetches }) => sessionlessFetches > 0)) {
    warnings.push('the brokers declined some fetch sessions, so consumers sent full fetches.');
  }
  if (kind === 'backlog' && outcomes.some(({ drain }) => drain === null)) {
    warnings.push('the consumers only caught up after the producers had stopped at their size limit.');
  }
  if (workload.payload.bytes !== undefined && workload.compression !== 'none') {
    warnings.push('every record has the same value, which compresses far better than real data. Use --payload-lines.');
  }
  return warnings;
}

function busyWarnings(kind: ScenarioKind, workload: Workload, outcomes: readonly LoadOutcome[]): string[] {
  const isBusy = (phase: 'produce' | 'consume'): boolean =>
    spread(outcomes.map((each) => each[phase].utilization)).median > maxUtilization;
  const phases = { produce: ['produce'], consume: ['consume'], throughput: ['produce', 'consume'] } as const;
  const measured = kind === 'end-to-end' || kind === 'backlog' ? phases.produce : phases[kind];
  const busy = measured.filter(isBusy);
  if (busy.length === 0)
    return measured.some((phase) => takesMostCores(outcomes.map((each) => each[phase])))
      ? [costlyGeneratorWarning]
      : [];
  const rate = kind === 'end-to-end' ? 'the rate' : `the ${busy.join(' and the ')} rate`;
  // Each thread needs a partition, a producer and a consumer of its own.
  const counts = {
    partitions: workload.topics * workload.partitions,
    producers: workload.producers,
    consumers: workload.consumers,
  };
  const scarce = Object.entries(counts).flatMap(([name, count]) => (count <= outcomes[0].threads ? [`--${name}`] : []));
  return [`${saturatedGeneratorWarning} ${rate}. Add ${[...scarce, '--threads'].join(' and ')}, or generator hosts.`];
}

/** A generator that is not saturated still limits the rate if it takes most cores of a busy machine from the brokers. */
function takesMostCores(phases: readonly TimedPhase[]): boolean {
  const isCostly = ({ generatorCpuSeconds: own, brokerCpuSeconds: brokers, seconds }: TimedPhase): boolean =>
    brokers !== null && own > brokers && own + brokers > busyMachineShare * availableParallelism() * seconds;
  return phases.filter(isCostly).length > phases.length / 2;
}

function rateWarnings(kind: ScenarioKind, outcomes: readonly LoadOutcome[]): string[] {
  const isBusy = spread(outcomes.map(({ produce }) => produce.utilization)).median > maxUtilization;
  const cause = isBusy ? ' The generator was saturated, and may have been the limit.' : '';
  const warnings = isSustained(outcomes) ? [] : [`${unsustainedWarning}${cause}`];
  const delayMs = Histogram.of(...outcomes.map((each) => each.generatorDelay)).percentileMs(99);
  const latencyMs = Histogram.of(...outcomes.map((each) => each.endToEndLatency)).percentileMs(99);
  if (kind === 'end-to-end' && delayMs > Math.max(0.5, latencyMs / 2)) {
    warnings.push(`the generator itself sent late by ${formatNumber(delayMs)} ms at p99, which the latencies include.`);
  }
  return warnings;
}

export function describeWorkload(workload: Workload & { readonly replicas: number }): string {
  const { recordBytes, batchBytes, lingerMs, compression, acks, topics, subscriptions, rate } = workload;
  const parts = [
    rate !== null && `${formatNumber(rate)} records/s`,
    `${sizeText(recordBytes)} per record${workload.isKeyed ? ' with keys' : ''}`,
    describePayload(workload),
    batchBytes === 0
      ? `one record per ${workload.isKeyed ? 'batch' : 'request'}`
      : `batches up to ${sizeText(batchBytes)}`,
    lingerMs > 0 && `linger ${lingerMs} ms`,
    compression !== 'none' && compression,
    `acks=${acks === -1 ? 'all' : acks}`,
    !workload.isIdempotent && 'not idempotent',
    `${topics > 1 ? `${topics} topics × ` : ''}${countText(workload.partitions, 'partition')}`,
    countText(workload.replicas, 'replica'),
    countText(workload.producers, 'producer'),
    workload.hasGroups
      ? `${countText(subscriptions, 'consumer group')} per topic`
      : `${subscriptions > 1 ? `${subscriptions} subscriptions × ` : ''}${countText(workload.consumers, 'consumer')}`,
    workload.hasSessions && !workload.hasGroups && 'fetch sessions',
    ...Object.entries(workload.topicConfigs).map(([key, value]) => `${key}=${value}`),
  ];
  return parts.filter((part) => part !== false).join(', ');
}

/** The default payload is mentioned only where it matters. Payload files are identified by checksum. */
function describePayload({ payload: { randomShare, bytes, lines, isJson }, compression }: Workload): string | false {
  const values = lines ?? (bytes && [bytes]);
  if (values !== undefined) {
    const checksum = values.reduce((crc, value) => crc32(value, crc), 0).toString(16);
    return `${countText(values.length, 'value')} from a file (CRC ${checksum})`;
  }
  if (randomShare !== null) return `${formatNumber(100 * randomShare)}% random bytes`;
  return isJson === true ? 'JSON' : compression !== 'none' && 'text';
}
