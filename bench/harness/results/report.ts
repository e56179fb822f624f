/** The results of a run, as they are written to JSON. Figures are named with their unit last: `p99 ms`. */

import type { Buckets } from '../load/histogram.ts';

export type Figures = Readonly<Record<string, number>>;

/** When a broker's acknowledgements wait for its disk. */
export const diskWaits = ['never', 'acks=all', 'always'] as const;
export type DiskWait = (typeof diskWaits)[number];

export interface Round {
  /** Wall clock times, which show whether the rounds of several hosts overlapped. */
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly figures: Figures;
}

export interface Verification {
  readonly records: number;
  readonly lost: number;
  readonly duplicates: number;
  /** Absent from the results of releases that did not verify the order. */
  readonly reordered?: number | undefined;
}

export interface TimelineSample {
  /** Since the run started. */
  readonly seconds: number;
  readonly figures: Figures;
}

/** A step of a run, which lasts until the next one. */
export interface TimelinePhase {
  /** When it began, on the clock of its timeline. */
  readonly seconds: number;
  readonly name: string;
}

export interface Timeline {
  readonly name: string;
  readonly samples: readonly TimelineSample[];
  /** Absent from the results of releases that did not record them. */
  readonly phases?: readonly TimelinePhase[] | undefined;
}

/** One workload on one cluster. */
export interface Measurement {
  readonly name: string;
  /** The name of one of the report's clusters. */
  readonly cluster: string;
  /** A human-readable description of the workload. */
  readonly workload: string;
  readonly rounds: readonly Round[];
  readonly warnings: readonly string[];
  readonly warmUp?: { readonly seconds: number; readonly isSteady: boolean } | undefined;
  /** Over all measured rounds. */
  readonly latency?: { readonly endToEnd: Buckets; readonly produce: Buckets } | undefined;
  /** Percentiles over all measured rounds, from a benchmark without `latency`. Only the results page shows them. */
  readonly pooled?: Figures | undefined;
  /** Over all rounds, including the warm-up. */
  readonly verified?: Verification | undefined;
  /** Measurements with the same name and different counts form a series. */
  readonly partitionCount?: number | undefined;
  /** The step of `millrace bench scaling`. Apache Kafka has it too, although it has no shards. */
  readonly shardCount?: number | undefined;
  /** A rate that the search for an SLO tried. It is charted, but not listed. */
  readonly isTrial?: boolean | undefined;
  /** Whether the rate was found by the SLO search, and therefore differs between clusters. */
  readonly isSearched?: boolean | undefined;
  /** Whether each round ran next to the other cluster's round with the same index. */
  readonly isPaired?: boolean | undefined;
  /** The share of the machine's CPU time that its hypervisor withheld. Only known on Linux. */
  readonly stealShare?: number | undefined;
  /** With the workload's topic configs. If it is absent, that of the cluster applies. */
  readonly diskWait?: DiskWait | undefined;
  /** Published results for this workload. */
  readonly published?: string | undefined;
}

export interface MeasuredCluster {
  readonly name: string;
  readonly clusterId: string;
  /** The broker count, or 0 if it was not recorded. */
  readonly brokers: number;
  /** For the benchmark's own nodes: their security, file system and overrides. */
  readonly setup?: string | undefined;
  /** For topics without configs. Absent if it is unknown. */
  readonly diskWait?: DiskWait | undefined;
}

export interface BenchReport {
  readonly format: 1;
  /** The Millrace version. */
  readonly version: string;
  /** Only known in a checkout. */
  readonly commit?: string | undefined;
  readonly startedAt: string;
  /** A description of each host that generated load. */
  readonly generators: readonly string[];
  readonly clusters: readonly MeasuredCluster[];
  readonly measurements: readonly Measurement[];
  readonly timelines: readonly Timeline[];
  readonly warnings: readonly string[];
  /** Why the run failed or did not finish. */
  readonly failures: readonly string[];
}

export function warmUpWarnings(warmUp: Measurement['warmUp']): string[] {
  return warmUp?.isSteady === false ? ['the warm-up ended before its trend did. Try a longer warm-up.'] : [];
}

/** When the generator shares the brokers' cores and costs more than they do, it hides most of their difference. */
export const costlyGeneratorWarning = 'the generator used more CPU time than the brokers, so it limited the rate.';

/** How the warning about the CPU time of other programs begins. */
export const otherProgramsWarning = 'other programs used';

/** How the warning about a saturated generator thread begins. */
export const saturatedGeneratorWarning = 'the generator, not the cluster, limited';
