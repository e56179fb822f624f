/** The tables of the results page, with the interval of each verdict and the conditions of each run. */
import { formatNumber } from '#bench/harness/results/figures.ts';
import type { BenchReport } from '#bench/harness/results/report.ts';
import { intervalText } from '#bench/harness/results/verdict.ts';
import { labelOf, tableLines, valuesOf, verdictOf, words } from './cells.ts';
import { type Reports, type Result, reportsOf, resultsOf, warmUpOf } from './results.ts';
import type { ResultTable } from './rows.ts';

/** Such a warning is spelled out in its row, and the others are marked with a dagger. */
const blamesGenerator = (warning: string): boolean => /\bthe generator\b/i.test(warning);
const marked = (warning: string): string => (blamesGenerator(warning) ? warning : `† ${warning}`);

/** The verdict, and whatever qualifies it. */
function remarksOf(result: Result): string {
  const { values, behind, warnings } = result;
  const remarks = [
    ...(values[1] === undefined ? [] : [verdictOf(result, 'english')]),
    ...behind.map((cluster) => `${cluster} did not sustain the rate`),
    ...(warnings.some(blamesGenerator) ? ['limited by the generator'] : []),
  ];
  return `${remarks.join('; ')}${warnings.every(blamesGenerator) ? '' : ' †'}`;
}

function cellsOf(result: Result): string[] {
  const { nodeCpuSeconds } = result;
  const [ours, peer] = valuesOf(result, 'english');
  const cpu = nodeCpuSeconds.length === 0 ? '' : ` (CPU ${nodeCpuSeconds.map(formatNumber).join(' + ')})`;
  return [labelOf(result, 'english'), ours + cpu, peer, remarksOf(result)];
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
  return [
    `- \`${run}\`: ${report.clusters[0].setup}; ${range} ${range === '1' ? 'round' : 'rounds'}${warmUp}.`,
    ...new Set(results.flatMap(({ warnings }) => warnings.map((text) => `  - ${marked(text)}`))),
  ];
}

/** Throws if the runs come from several commits. */
export function renderResults({ rows, peer }: Omit<ResultTable, 'marker'>, all: Reports): string {
  const reports = reportsOf(rows, all);
  const results = resultsOf(rows, reports);
  const head = [words.english.workload, 'Millrace', peer, words.english.verdict];
  // The intervals and notes of pooled percentiles would repeat those of the rounds' p99.
  if (rows.every(({ isPooled }) => isPooled)) return tableLines(head, results.map(cellsOf)).join('\n');
  const intervalOf = ({ row, judged }: Result) => (judged === null || row.isPooled ? null : intervalText(judged));
  const cells = results.map((each) => [...cellsOf(each), intervalOf(each) ?? '']);
  const byRun = Map.groupBy(results, ({ row }) => row.run);
  const notes = [...reports].flatMap(([run, report]) => notesOf(run, report, byRun.get(run)!));
  return [...tableLines([...head, '99% interval'], cells), ...originLines(reports), ...notes].join('\n').trimEnd();
}
