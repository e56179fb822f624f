/** The tables of the results pages, with the interval of each verdict and the conditions of each run. */
import { diskWaitsLine } from '#bench/harness/results/disk-waits.ts';
import { formatNumber } from '#bench/harness/results/figures.ts';
import type { BenchReport } from '#bench/harness/results/report.ts';
import { intervalText } from '#bench/harness/results/verdict.ts';
import { blamesGenerator, daggerOf, labelOf, tableLines, valuesOf, verdictOf, withPeer, words } from './cells.ts';
import { type Reports, type Result, reportsOf, resultsOfTable, type TableResult, warmUpOf } from './results.ts';
import { apacheKafka, type ResultTable } from './rows.ts';

const marked = (warning: string): string => (blamesGenerator(warning) ? warning : `† ${warning}`);

/** The verdict, and whatever qualifies it. */
function remarksOf(result: Result): string {
  const { values, behind, warnings } = result;
  const remarks = [
    ...(values[1] === undefined ? [] : [verdictOf(result, 'english')]),
    ...behind.map((cluster) => `${cluster} did not sustain the rate`),
    ...(warnings.some(blamesGenerator) ? ['limited by the generator'] : []),
  ];
  return `${remarks.join('; ')}${daggerOf(result)}`;
}

export function detailedHead(peer = apacheKafka): string[] {
  return [words.english.workload, 'Millrace', peer, words.english.verdict, '99% interval'];
}

/** `headPeer` is the one that the table's head names. The interval of a pooled p99 would be that of the rounds' p99. */
export function detailedCells(result: TableResult, headPeer = apacheKafka): string[] {
  const { row, judged, nodeCpuSeconds } = result;
  const [ours, peer] = valuesOf(result, 'english');
  const cpu = nodeCpuSeconds.length === 0 ? '' : ` (CPU ${nodeCpuSeconds.map(formatNumber).join(' + ')})`;
  const interval = judged === null || row.pooledOf ? null : intervalText(judged);
  const named = result.peer === headPeer ? peer : withPeer(peer, result);
  return [labelOf(result, 'english'), ours + cpu, named, remarksOf(result), interval ?? ''];
}

function originLines(reports: Reports): string[] {
  const [report] = reports.values();
  if (report === undefined) return [];
  const listed = [...reports.values()].flatMap(({ measurements }) => measurements.filter(({ isTrial }) => !isTrial));
  const stealPercent = Math.round(100 * Math.max(...listed.map(({ stealShare = 0 }) => stealShare)));
  const machine = [...report.generators, ...(stealPercent > 0 ? [`CPU steal up to ${stealPercent}%`] : [])].join('; ');
  return ['', `Commit ${report.commit}, ${report.startedAt.slice(0, 10)}: ${machine}.`, ''];
}

/** The conditions and warnings of a run, from the results of its rows. */
function notesOf(run: string, report: BenchReport, results: readonly Result[]): string[] {
  const counts = results.map(({ rounds }) => rounds).filter((rounds) => rounds > 0);
  if (counts.length === 0) return [];
  const warmUps = report.clusters.map(({ name }) => Math.round(warmUpOf(report, name)));
  const warmUp = warmUps.some((seconds) => seconds > 0) ? ` after ${warmUps.join(' s and ')} s of warm-up` : '';
  const range = [...new Set([Math.min(...counts), Math.max(...counts)])].join(' to ');
  const waits = report.measurements.some(({ diskWait }) => diskWait !== undefined) ? ` ${diskWaitsLine(report)}.` : '';
  return [
    `- \`${run}\`: ${report.clusters[0].setup}; ${range} ${range === '1' ? 'round' : 'rounds'}${warmUp}.${waits}`,
    ...new Set(results.flatMap(({ warnings }) => warnings.map((text) => `  - ${marked(text)}`))),
  ];
}

/** The rows that pass `isShown`, and the notes on the runs of all. Throws if those come from several commits. */
export function renderResults(
  table: Omit<ResultTable, 'marker'>,
  all: Reports,
  isShown: (result: TableResult) => boolean = () => true,
): string {
  const { rows, peer } = table;
  const results = resultsOfTable(table, all);
  const cells = results.filter(isShown).map((each) => detailedCells(each, peer));
  const lines = cells.length === 0 ? [] : tableLines(detailedHead(peer), cells);
  const reports = reportsOf(rows, all);
  const byRun = Map.groupBy(results, ({ row }) => row.run);
  const notes = [...reports].flatMap(([run, report]) => notesOf(run, report, byRun.get(run)!));
  return [...lines, ...originLines(reports), ...notes].join('\n').trim();
}
