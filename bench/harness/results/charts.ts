/** The charts of a report. */

import { Histogram } from '../load/histogram.ts';
import { unitOf } from './figures.ts';
import { type Chart, type Line, lineChart } from './line-chart.ts';
import { ratioChart } from './ratio-chart.ts';
import type { BenchReport, Measurement } from './report.ts';
import { scalingCharts } from './scaling.ts';
import { summaryOf } from './summary.ts';
import { type Table, tablesOf } from './tables.ts';

/** A series whose largest partition count is this many times its smallest has logarithmic axes. */
const logarithmicFrom = 30;
const maxTimelinePoints = 1000;

export interface RenderedChart {
  readonly title: string;
  readonly svg: string;
}

export function renderCharts(report: BenchReport, tables: readonly Table[] = tablesOf(report)): RenderedChart[] {
  const ratios = tables
    .filter(({ verdicts }) => verdicts.length > 0)
    .map((table) => {
      const title = `${table.title}: ${table.head[1]} against ${table.head[2]}`;
      return { title, svg: ratioChart(title, table) };
    });
  const charts = [byPercentile(report), overThroughput(report), ...overPartitions(report), ...overTime(report)];
  const render = (chart: Chart): RenderedChart[] => {
    const svg = lineChart(chart);
    return svg === null ? [] : [{ title: chart.title, svg }];
  };
  return [...scalingCharts(report).flatMap(render), ...ratios, ...charts.flatMap(render)];
}

function seriesName(report: BenchReport, cluster: string, name: string): string {
  return report.clusters.length > 1 ? `${name}, ${cluster}` : name;
}

function isSecondCluster({ clusters }: BenchReport, cluster: string): boolean {
  return clusters.findIndex(({ name }) => name === cluster) % 2 === 1;
}

/** The horizontal axis is 1 / (1 - share), which gives each further nine the same width. */
function byPercentile(report: BenchReport): Chart {
  const measured = report.measurements.filter(({ latency, isTrial }) => latency?.endToEnd.length && isTrial !== true);
  const names = [...new Set(measured.map(({ name }) => name))];
  const lines = measured.map((measurement): Line => {
    const histogram = Histogram.of(measurement.latency!.endToEnd);
    const oneIn = Array.from({ length: 101 }, (_, step) => 10 ** (step / 20)).filter((each) => each <= histogram.count);
    return {
      name: seriesName(report, measurement.cluster, measurement.name),
      color: names.indexOf(measurement.name),
      points: oneIn.map((each) => [each, histogram.percentileMs(100 - 100 / each)]),
      isDashed: isSecondCluster(report, measurement.cluster),
    };
  });
  const tickText = (oneIn: number): string => `${Number((100 - 100 / oneIn).toFixed(3))}%`;
  return {
    title: 'End-to-end latency by percentile',
    x: { label: 'percentile', isLogarithmic: true, tickText },
    y: { label: 'ms', isLogarithmic: true },
    lines,
  };
}

function overThroughput(report: BenchReport): Chart {
  const measured = report.measurements.filter(({ latency }) => latency?.endToEnd.length);
  const lines = [...Map.groupBy(measured, ({ cluster }) => cluster)].flatMap(([cluster, own]) => {
    // Repeated measurements of one workload differ in something other than the rate.
    if (own.length > 1 && own.every(({ workload }) => workload === own[0].workload)) return [];
    const summaries = own.map(summaryOf).sort((a, b) => a['records/s'] - b['records/s']);
    return ['p50', 'p99', 'p99.9'].map((name, color): Line => {
      const points = summaries.map((each) => [each['records/s'], each[`${name} ms`]] as const);
      return { name: seriesName(report, cluster, name), points, color, isDashed: isSecondCluster(report, cluster) };
    });
  });
  const y = { label: 'ms', isLogarithmic: true };
  return { title: 'End-to-end latency over throughput', x: { label: 'records/s' }, y, lines };
}

/** One chart for each series and unit. */
function overPartitions(report: BenchReport): Chart[] {
  const measured = report.measurements.filter(({ partitionCount }) => partitionCount !== undefined);
  return [...Map.groupBy(measured, ({ name }) => name)].flatMap(([name, series]) => {
    const counts = [...new Set(series.map(({ partitionCount }) => partitionCount!))].sort((a, b) => a - b);
    if (counts.length < 2) return [];
    const isLogarithmic = counts.at(-1)! >= logarithmicFrom * counts[0];
    const x = { label: 'partitions', ...(isLogarithmic ? { isLogarithmic, ticks: counts } : {}) };
    const figures = new Set(series.flatMap((each) => Object.keys(summaryOf(each))));
    return [...Map.groupBy(figures, unitOf)].map(([unit, own]): Chart => {
      const lines = own.flatMap((figure, color) => seriesLines(report, series, figure, color));
      return {
        title: `${name} (${unit})`,
        x,
        y: { label: unit, isLogarithmic: isLogarithmic || unit === 'ms' },
        lines,
      };
    });
  });
}

function seriesLines(report: BenchReport, series: readonly Measurement[], figure: string, color: number): Line[] {
  return [...Map.groupBy(series, ({ cluster }) => cluster)].map(([cluster, own]) => ({
    name: seriesName(report, cluster, withoutUnit(figure)),
    points: own.map((each) => [each.partitionCount!, summaryOf(each)[figure]] as const).sort((a, b) => a[0] - b[0]),
    color,
    isDashed: isSecondCluster(report, cluster),
  }));
}

function overTime({ timelines }: BenchReport): Chart[] {
  return timelines.flatMap(({ name, samples, phases }) => {
    const figures = new Set(samples.flatMap((sample) => Object.keys(sample.figures)));
    return [...Map.groupBy(figures, unitOf)].map(([unit, own]): Chart => {
      const lines = own.map((figure) => {
        const points = samples.map((each) => [each.seconds, each.figures[figure] ?? Number.NaN] as const);
        return { name: withoutUnit(figure), points: peaksOf(points) };
      });
      const y = { label: unit, isLogarithmic: unit === 'ms' };
      return { title: `${name} (${unit})`, x: { label: 'seconds' }, y, lines, phases };
    });
  });
}

/** Downsamples a long run, keeping the peaks. */
function peaksOf(points: Line['points']): Line['points'] {
  const size = Math.ceil(points.length / maxTimelinePoints);
  const groups = Map.groupBy(points, (_, index) => Math.floor(index / size));
  return [...groups.values()].map((group) =>
    group.reduce((peak, each) => (each[1] > peak[1] || Number.isNaN(peak[1]) ? each : peak)),
  );
}

function withoutUnit(figure: string): string {
  return figure.replace(/ \S+$/, '');
}
