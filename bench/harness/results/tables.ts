/** A report as tables, for the terminal and for the page. */

import { countText } from '#features/common/text/count-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { diskWaitsLine } from './disk-waits.ts';
import { formatNumber, spread, unitOf } from './figures.ts';
import type { BenchReport, Measurement } from './report.ts';
import { scalingConclusions, scalingRows } from './scaling.ts';
import { keyOf, summaryOf, totalOf, valuesOf } from './summary.ts';
import {
  defaultSignificance,
  type FigureVerdict,
  judgeFigure,
  type Significance,
  verdictText,
  verdictTexts,
} from './verdict.ts';

export interface Table {
  readonly title: string;
  readonly notes: readonly string[];
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** One verdict per figure, comparing the first cluster with the second. */
  readonly verdicts: readonly FigureVerdict[];
}

export function tablesOf(report: BenchReport, significance = defaultSignificance): Table[] {
  const listed = report.measurements.filter(({ isTrial }) => isTrial !== true);
  return [...Map.groupBy(listed, ({ name }) => name)].map(([title, group]) => {
    const columns = group.toSorted((a, b) => (a.partitionCount ?? 0) - (b.partitionCount ?? 0));
    return tableOf(title, columns, report.clusters.length > 1, significance);
  });
}

function tableOf(title: string, columns: Measurement[], namesClusters: boolean, significance: Significance): Table {
  const summaries = columns.map(summaryOf);
  // The rate is the outcome of a search, so it comes first.
  const figures = [...new Set([...(columns[0].isSearched ? ['records/s'] : []), ...summaries.flatMap(Object.keys)])];
  const [first, second] = columns;
  const isPair = columns.length > 1 && columns.every((each) => each.partitionCount === first.partitionCount);
  const verdicts = isPair ? figures.flatMap((figure) => judgeFigure(first, second, figure, significance) ?? []) : [];
  const comparison = (figure: string): string[] => {
    const found = verdicts.find((each) => each.figure === figure);
    if (found === undefined) return ['', ''];
    const { paired, ratio, verdict } = found;
    const interval = paired === undefined ? '' : ` (${formatNumber(paired.low)}–${formatNumber(paired.high)})`;
    return [`${formatNumber(paired?.ratio ?? ratio)}×${interval}`, verdictTexts[verdict]];
  };
  // Columns after the second have no verdict, and show their ratio to the first instead.
  const multipleOf = (figure: string, index: number): string => {
    const multiple = summaries[index][figure] / summaries[0][figure];
    return isPair && index > 1 && Number.isFinite(multiple) ? ` (${formatNumber(multiple)}×)` : '';
  };
  const rows = figures.map((figure) => [
    labelOf(figure),
    ...columns.map((column, index) => cellOf(column, figure, summaries[index][figure]) + multipleOf(figure, index)),
    ...(isPair ? comparison(figure) : []),
  ]);
  const heads = columns.map(({ cluster, partitionCount }) => {
    if (partitionCount === undefined) return cluster;
    return `${namesClusters ? `${cluster}, ` : ''}${partitionCount.toLocaleString('en')}`;
  });
  const corner = first.partitionCount === undefined ? '' : 'partitions';
  const published = first.published === undefined ? [] : [`Published by ${first.published}`];
  return {
    title,
    notes: [...new Set(columns.map(({ workload }) => workload)), ...published].filter((note) => note !== ''),
    head: [corner, ...heads, ...(isPair ? [columns.length > 2 ? 'ratio to the second' : 'ratio', 'the first is'] : [])],
    rows,
    verdicts,
  };
}

/** `p99 ms` becomes `p99 (ms)`. */
export function labelOf(figure: string): string {
  const at = figure.lastIndexOf(' ');
  return at < 0 || figure.endsWith('/s') ? figure : `${figure.slice(0, at)} (${unitOf(figure)})`;
}

/** A rate is followed by half of its interquartile range. */
function cellOf(measurement: Measurement, figure: string, value: number | undefined): string {
  if (typeof value !== 'number') return '';
  const { low, high, rounds } = spread(valuesOf(measurement, figure));
  const hasSpread = rounds > 1 && figure.endsWith('records/s') && value > 0;
  return hasSpread ? `${formatNumber(value)} ±${Math.round((50 * (high - low)) / value)}%` : formatNumber(value);
}

/** Summarizes a table's main figures in a phrase, always including those that are worse. */
export function findingsOf({ rows, verdicts }: Table): string {
  const isMain = (label: string, index: number): boolean =>
    index === 0 || /^(p99 |consumed records|broker (CPU \(cores|memory))/.test(label);
  if (verdicts.length === 0) {
    return rows
      .filter(([label], index) => isMain(label, index))
      .map(([label, ...cells]) => `${label} ${cells.join(' / ')}`)
      .join('; ');
  }
  const shown = verdicts.filter(({ figure, verdict }, index) => verdict === 'worse' || isMain(labelOf(figure), index));
  return shown.map((each) => `${labelOf(each.figure)} ${verdictText(each)}`).join('; ');
}

/** Counts the verdicts on the first cluster. Null if nothing was compared. */
export function overallVerdict(tables: readonly Table[]): string | null {
  const judged = tables.filter(({ verdicts }) => verdicts.length > 0);
  if (judged.length === 0) return null;
  const all = judged.flatMap(({ verdicts }) => verdicts);
  const counts = Object.entries(verdictTexts).map(
    ([kind, text]) => `${all.filter(({ verdict }) => verdict === kind).length} ${text}`,
  );
  const [, first, second] = judged[0].head;
  return `${first} against ${second}, in ${countText(all.length, 'figure')}: ${counts.join(', ')}.`;
}

/** What was measured, and from where. */
export function factsOf({ clusters, generators, measurements, version, commit, startedAt }: BenchReport): string[] {
  const { records, lost, duplicates, reordered } = totalOf(measurements.map(({ verified }) => verified));
  const order = reordered ? `, ${formatNumber(reordered)} out of order` : '';
  const checked = `${countText(records, 'record')} checked: ${formatNumber(lost)} lost, ${formatNumber(duplicates)} duplicated${order}`;
  return [
    ...clusters.map(
      ({ name, brokers, setup }) =>
        `Cluster: ${name}${brokers > 0 ? `, ${countText(brokers, 'broker')}` : ''}${setup ? `, ${setup}` : ''}`,
    ),
    diskWaitsLine({ clusters, measurements }),
    ...generators.map((generator) => `Generator: ${generator}`),
    `Run: Millrace ${version}${commit ? ` (${commit})` : ''}, ${startedAt}`,
    ...(records > 0 ? [checked] : []),
  ];
}

/** A number that stands alone, unlike the one in `p99`. */
const numberInText = /(?<![\w.,])(\d+(?:,\d{3})*(?:\.\d+)?)/;

/** A warning of several measurements is listed once, with the range of its numbers. */
export function warningsOf({ measurements, warnings, clusters }: BenchReport): string[] {
  const listed = measurements.filter(({ isTrial }) => isTrial !== true);
  const all = listed.flatMap((each) => {
    const place = clusters.length > 1 ? `${keyOf(each)} on ${each.cluster}` : keyOf(each);
    // The numbers are at the odd indexes.
    return each.warnings.map((text) => ({ place, parts: text.split(numberInText) }));
  });
  const alike = Map.groupBy(all, ({ parts }) => JSON.stringify(parts.filter((_, index) => index % 2 === 0)));
  const merged = [...alike.values()].map((own) => {
    const text = own[0].parts.map((_, index) => rangeOf(own.map(({ parts }) => parts[index]))).join('');
    return `${[...new Set(own.map(({ place }) => place))].join('; ')}: ${text}`;
  });
  return [...merged, ...new Set(warnings)];
}

function rangeOf(texts: readonly string[]): string {
  const numberOf = (text: string): number => Number(text.replaceAll(',', ''));
  const sorted = [...new Set(texts)].sort((a, b) => numberOf(a) - numberOf(b));
  return sorted.length === 1 ? sorted[0] : `${sorted[0]} to ${sorted.at(-1)}`;
}

export function reportLines(report: BenchReport, significance?: Significance): string[] {
  const all = tablesOf(report, significance);
  const verdict = overallVerdict(all);
  const tables = all.flatMap(({ title, notes, head, rows }) => [
    title,
    ...notes.map((note) => `  ${note}`),
    ...alignColumns([head, ...rows]).map((line) => `  ${line}`.trimEnd()),
    '',
  ]);
  const warnings = warningsOf(report).map((text) => `Warning: ${text}`);
  const scaling = scalingRows(report);
  const chart = scaling.length === 0 ? [] : alignColumns(scaling).map((line) => `  ${line}`.trimEnd());
  return [
    ...tables,
    ...(chart.length === 0 ? [] : ['Throughput and CPU time over shards', ...chart, ...scalingConclusions(report), '']),
    ...(verdict === null ? [] : [verdict]),
    ...factsOf(report),
    ...warnings,
    ...report.failures.map((text) => `Failed: ${text}`),
  ].map(printable);
}

/** Aligns the first column to the left and the others to the right. */
function alignColumns(rows: readonly (readonly string[])[]): string[] {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)));
  return rows.map((row) =>
    row.map((text, column) => (column === 0 ? text.padEnd(widths[0]) : text.padStart(widths[column]))).join('  '),
  );
}
