/** A report as tables, for the terminal and for the page. */
import { countText } from '../../../../operations/count-text.ts';
import { printable } from '../../context.ts';
import { lowerIsBetter, show, spread, unitOf } from './figures.ts';
import type { BenchReport, Measurement } from './report.ts';
import { keyOf, summaryOf, totalOf, valuesOf } from './summary.ts';
import { defaultSignificance, judge, type Significance, type Verdict } from './verdict.ts';

export interface Table {
  readonly title: string;
  readonly notes: readonly string[];
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** On each figure of the first of two clusters. */
  readonly verdicts: readonly Verdict[];
}

const verdictTexts = { better: 'better', worse: 'worse', same: 'within noise', unclear: 'too few rounds' } as const;

export function tablesOf(report: BenchReport, significance = defaultSignificance): Table[] {
  const listed = report.measurements.filter(({ isTrial }) => isTrial !== true);
  return [...Map.groupBy(listed, ({ name }) => name)].map(([title, group]) => {
    const columns = group.toSorted((a, b) => (a.partitionCount ?? 0) - (b.partitionCount ?? 0));
    return tableOf(title, columns, report.clusters.length > 1, significance);
  });
}

function tableOf(title: string, columns: Measurement[], namesClusters: boolean, significance: Significance): Table {
  const summaries = columns.map(summaryOf);
  const figures = [...new Set(summaries.flatMap(Object.keys))];
  const [first, second] = columns;
  const isPair = columns.length === 2 && first.partitionCount === second.partitionCount;
  const verdicts: Verdict[] = [];
  const comparison = (figure: string): string[] => {
    const [own, other] = [valuesOf(first, figure), valuesOf(second, figure)];
    if (own.length === 0 || other.length === 0 || figure.startsWith('generator')) return ['', ''];
    const { verdict } = judge(other, own, lowerIsBetter(figure), significance);
    verdicts.push(verdict);
    return [`${show(summaries[0][figure] / summaries[1][figure])}×`, verdictTexts[verdict]];
  };
  const rows = figures.map((figure) => [
    labelOf(figure),
    ...columns.map((column, index) => cellOf(column, figure, summaries[index][figure])),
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
    notes: [...new Set(columns.map(({ workload }) => workload)), ...published],
    head: [corner, ...heads, ...(isPair ? ['ratio', 'the first is'] : [])],
    rows,
    verdicts,
  };
}

/** `p99 ms` becomes `p99 (ms)`. */
export function labelOf(figure: string): string {
  const at = figure.lastIndexOf(' ');
  return at < 0 || figure.endsWith('/s') ? figure : `${figure.slice(0, at)} (${unitOf(figure)})`;
}

/** A rate has half of the distance between its quartiles after it. */
function cellOf(measurement: Measurement, figure: string, value: number | undefined): string {
  if (typeof value !== 'number') return '';
  const { low, high, rounds } = spread(valuesOf(measurement, figure));
  const hasSpread = rounds > 1 && figure.endsWith('records/s') && value > 0;
  return hasSpread ? `${show(value)} ±${Math.round((50 * (high - low)) / value)}%` : show(value);
}

/** What was measured, and from where. */
export function factsOf({ clusters, generators, measurements, version, commit, startedAt }: BenchReport): string[] {
  const { records, lost, duplicates, reordered } = totalOf(measurements.map(({ verified }) => verified));
  const order = reordered === undefined ? '' : `, ${show(reordered)} out of order`;
  const checked = `${countText(records, 'record')} checked: ${show(lost)} lost, ${show(duplicates)} duplicated${order}`;
  return [
    ...clusters.map(
      ({ name, brokers, setup }) => `Cluster: ${name}, ${countText(brokers, 'broker')}${setup ? `, ${setup}` : ''}`,
    ),
    ...generators.map((generator) => `Generator: ${generator}`),
    `Run: Millrace ${version}${commit ? ` (${commit})` : ''}, ${startedAt}`,
    ...(records > 0 ? [checked] : []),
  ];
}

/** Equal warnings of several measurements are listed once. */
export function warningsOf({ measurements, warnings, clusters }: BenchReport): string[] {
  const listed = measurements.filter(({ isTrial }) => isTrial !== true);
  const all = listed.flatMap((each) => {
    const place = clusters.length > 1 ? `${keyOf(each)} on ${each.cluster}` : keyOf(each);
    return each.warnings.map((text) => ({ place, text }));
  });
  const byText = [...Map.groupBy(all, ({ text }) => text)];
  return [...byText.map(([text, own]) => `${own.map(({ place }) => place).join('; ')}: ${text}`), ...warnings];
}

export function reportLines(report: BenchReport, significance?: Significance): string[] {
  const tables = tablesOf(report, significance).flatMap(({ title, notes, head, rows }) => [
    title,
    ...notes.map((note) => `  ${note}`),
    ...alignColumns([head, ...rows]).map((line) => `  ${line}`.trimEnd()),
    '',
  ]);
  const warnings = warningsOf(report).map((text) => `Warning: ${text}`);
  return [...tables, ...factsOf(report), ...warnings, ...report.failures.map((text) => `Failed: ${text}`)].map(
    printable,
  );
}

/** Aligns the first column to the left and the others to the right. */
export function alignColumns(rows: readonly (readonly string[])[]): string[] {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)));
  return rows.map((row) =>
    row.map((text, column) => (column === 0 ? text.padEnd(widths[0]) : text.padStart(widths[column]))).join('  '),
  );
}
