/** Finds the result of each row in the stored reports, and refuses results that cannot be published together. */
import { nodeCpuPrefix } from '#bench/harness/partitions/node-cpu.ts';
import type { BenchReport, Figures, Measurement } from '#bench/harness/results/report.ts';
import { latencyFigures, summaryOf } from '#bench/harness/results/summary.ts';
import { defaultSignificance, type FigureVerdict, judgeFigure } from '#bench/harness/results/verdict.ts';
import { unsustainedWarning } from '#bench/harness/scenarios/figures.ts';
import { originOf, publishedRuns } from '#bench/published/runs.ts';
import { anyRate, type ResultRow, type ResultTable, resultTables } from './rows.ts';

export type Reports = ReadonlyMap<string, BenchReport>;

/** The end of a warning that gives advice on running the benchmark. */
const advice = / (Try|Add|Raise) .*/;
const rateInName = /([\d,.]+) (records|connections)\/s/;
const partitionsInUse = /^([\d,]+) of [\d,]+ partitions in use/;

/** A setting of the run, as its report states it. */
export interface Condition {
  readonly kind: 'records' | 'connections' | 'inUse' | 'withRecords';
  readonly amount: string;
}

export interface Result {
  readonly row: ResultRow;
  readonly condition: Condition | null;
  /** Millrace's, and the peer's. */
  readonly values: readonly (number | undefined)[];
  readonly rounds: number;
  /** The CPU seconds of each Millrace node, if the figure is the time of a step that has them. */
  readonly nodeCpuSeconds: readonly number[];
  /** Null if a value is missing, or if the comparison would be unfair to the peer. */
  readonly judged: FigureVerdict | null;
  readonly warnings: readonly string[];
  /** The clusters that fell behind the row's fixed rate. */
  readonly behind: readonly string[];
}

export interface TableResult extends Result {
  readonly peer: string;
}

export function resultsOfTable({ rows, peer }: Omit<ResultTable, 'marker'>, reports: Reports): TableResult[] {
  return resultsOf(rows, reportsOf(rows, reports)).map((result) => ({ ...result, peer }));
}

export function allResults(reports: Reports): TableResult[] {
  return resultTables.flatMap((table) => resultsOfTable(table, reports));
}

/** The reports of these rows. Throws if they come from different commits or machines. */
export function reportsOf(rows: readonly ResultRow[], all: Reports): Reports {
  const own = [...all].filter(([name]) => rows.some(({ run }) => run === name));
  const origins = [...Map.groupBy(own, ([, report]) => originOf(report))];
  if (origins.length <= 1) return new Map(own);
  const lines = origins.map(([origin, runs]) => `  ${runs.map(([name]) => name).join(', ')}: ${origin}`);
  const advice = 'Finish with `npm run bench -- figures --go-on`, or delete the older files in results/published.';
  throw new Error(['One table cannot mix commits or machines.', ...lines, advice].join('\n'));
}

/** A row without a stored result has no values, so that the tables show what is missing. */
export function resultsOf(rows: readonly ResultRow[], reports: Reports): Result[] {
  const missing = {
    condition: null,
    values: [],
    rounds: 0,
    nodeCpuSeconds: [],
    judged: null,
    warnings: [],
    behind: [],
  };
  return rows.map((row) => resultOf(row, reports.get(row.run)) ?? { ...missing, row });
}

/** Uses the first measurement's warm-up, because the cluster is already warm for the later ones. */
export function warmUpOf({ measurements }: BenchReport, name: string): number {
  return measurements.find(({ cluster }) => cluster === name)?.warmUp?.seconds ?? 0;
}

function resultOf(row: ResultRow, report: BenchReport | undefined): Result | null {
  const first = report?.measurements.find(({ name }) => name.replace(rateInName, anyRate).startsWith(row.measurement));
  if (report === undefined || first === undefined) return null;
  const listed = report.measurements.filter(({ name }) => name === first.name);
  const [ours, peer] = [0, 1].map((index) => listed.find(({ cluster }) => cluster === report.clusters[index]?.name));
  const summarize = row.pooledOf ? pooledFiguresOf : mediansOf;
  const { warmSeconds } = publishedRuns.find(({ name }) => name === row.run)!;
  const isCold = peer !== undefined && warmUpOf(report, peer.cluster) < warmSeconds;
  const warnings = [
    ...listed.flatMap(({ cluster, warnings }) => warnings.map((text) => `${cluster}: ${text.replace(advice, '')}`)),
    ...report.warnings.filter((text) => text.startsWith(first.name)),
    ...(isCold ? [`${peer.cluster} had less than its ${warmSeconds} s of warm-up, so there is no verdict.`] : []),
  ];
  const figures = Object.entries(ours === undefined ? {} : mediansOf(ours));
  // The latency of a peer that fell behind only reflects the length of a round. If only Millrace did, it has lost.
  const isComparable = ours !== undefined && peer !== undefined && !isCold && !isBehind(peer);
  return {
    row,
    condition: conditionOf(row, first),
    values: [ours, peer].map((each) => each && summarize(each)[row.figure]),
    rounds: first.rounds.length,
    nodeCpuSeconds: figures.filter(([name]) => name.startsWith(nodeCpuPrefix(row.figure))).map(([, value]) => value),
    judged: isComparable ? judgeFigure(ours, peer, row.figure, defaultSignificance, summarize) : null,
    warnings,
    behind: listed.filter(isBehind).map(({ cluster }) => cluster),
  };
}

/** Without its histograms, the summary of a measurement has the medians of the rounds' percentiles. */
function mediansOf(measurement: Measurement): Figures {
  return summaryOf({ ...measurement, latency: undefined });
}

function pooledFiguresOf({ latency, pooled = {} }: Measurement): Figures {
  return latency === undefined ? pooled : latencyFigures(latency);
}

function isBehind({ warnings }: Measurement): boolean {
  return warnings.some((text) => text.startsWith(unsustainedWarning));
}

function conditionOf({ isMostlyEmpty }: ResultRow, { name, workload }: Measurement): Condition | null {
  const [rate, inUse] = [rateInName.exec(name), partitionsInUse.exec(workload)];
  if (rate !== null) return { kind: rate[2] as Condition['kind'], amount: rate[1] };
  return inUse && { kind: isMostlyEmpty ? 'withRecords' : 'inUse', amount: inUse[1] };
}
