/** The results of `millrace bench scaling`: charts over the number of shards, and what limited the rate. */
import { formatNumber } from './figures.ts';
import type { Chart } from './line-chart.ts';
import {
  type BenchReport,
  costlyGeneratorWarning,
  type Measurement,
  otherProgramsWarning,
  saturatedGeneratorWarning,
} from './report.ts';
import { summaryOf } from './summary.ts';

export const busyCoresFigure = 'generator and brokers, share of all cores %';
/** The kernel's own threads and CPU steal take the rest of a host that is this busy. */
const fullHostPercent = 80;
const barWidth = 20;
const charted = [
  { figure: 'MB/s', title: 'Throughput over shards', unit: 'MB/s' },
  { figure: 'broker CPU µs/record', title: 'CPU time of the brokers over shards', unit: 'µs/record' },
];

function stepsOf({ measurements }: BenchReport): Measurement[] {
  return measurements
    .filter(({ shardCount }) => shardCount !== undefined)
    .sort((a, b) => a.shardCount! - b.shardCount!);
}

const byCluster = (steps: readonly Measurement[]) => [...Map.groupBy(steps, ({ cluster }) => cluster)];

/** CPU time is only known on Linux. */
const figureOf = (step: Measurement, figure: string): number => summaryOf(step)[figure] ?? Number.NaN;

/** What limited the rate, if it was not the brokers. */
export function limitOf(step: Measurement): 'clients' | 'cores' | 'other programs' | null {
  const blamesClients = (text: string) => text.startsWith(saturatedGeneratorWarning) || text === costlyGeneratorWarning;
  if (step.warnings.some(blamesClients)) return 'clients';
  if (figureOf(step, busyCoresFigure) >= fullHostPercent) return 'cores';
  return step.warnings.some((text) => text.startsWith(otherProgramsWarning)) ? 'other programs' : null;
}

export function scalingCharts(report: BenchReport): Chart[] {
  const steps = stepsOf(report);
  if (steps.length === 0) return [];
  const ticks = [...new Set(steps.map(({ shardCount }) => shardCount!))];
  return charted.map(({ figure, title, unit }) => ({
    title,
    x: { label: 'shards of each Millrace node', isLogarithmic: true, ticks },
    y: { label: unit },
    lines: byCluster(steps).map(([name, own]) => ({
      name,
      points: own.map((step) => [step.shardCount!, figureOf(step, figure)] as const),
    })),
  }));
}

/** A bar chart for the terminal, as rows of cells below a head. Empty for other benchmarks. */
export function scalingRows(report: BenchReport): string[][] {
  const steps = stepsOf(report);
  if (steps.length === 0) return [];
  const cellsOf = (step: Measurement, figure: string): string[] => {
    const max = Math.max(0, ...steps.map((each) => figureOf(each, figure)).filter(Number.isFinite));
    const value = figureOf(step, figure);
    const length = value > 0 ? Math.max(1, Math.round((barWidth * value) / max)) : 0;
    return [formatNumber(value), '█'.repeat(length).padEnd(barWidth)];
  };
  const rows = byCluster(steps).flatMap(([cluster, own]) =>
    own.map((step) => [
      cluster,
      `${step.shardCount}`,
      ...charted.flatMap(({ figure }) => cellsOf(step, figure)),
      limitOf(step) ?? '',
    ]),
  );
  return [['', 'shards', 'MB/s', '', 'CPU µs/record', '', 'limited by'], ...rows];
}

/** Says at which steps the rate was not that of the brokers. */
export function scalingConclusions(report: BenchReport): string[] {
  return byCluster(stepsOf(report)).flatMap(([cluster, own]) => {
    const limited = Map.groupBy(own, limitOf);
    const place = (limit: 'clients' | 'cores'): string => {
      const counts = limited.get(limit)!.map(({ shardCount }) => `${shardCount}`);
      const unit = counts.join() === '1' ? 'shard' : 'shards';
      return `${cluster} at ${new Intl.ListFormat('en-GB').format(counts)} ${unit}`;
    };
    return [
      ...(limited.has('clients')
        ? [`The clients were the limit for ${place('clients')}, so the brokers may be faster.`]
        : []),
      ...(limited.has('cores')
        ? [`The host's cores were the limit for ${place('cores')}, so more shards cannot help here.`]
        : []),
    ];
  });
}
