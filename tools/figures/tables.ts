/** The published tables. The README has some of the results page's rows, with the verdicts of `millrace bench`. */

import { formatNumber, lowerIsBetter, unitOf } from '#bench/harness/results/figures.ts';
import type { BenchReport } from '#bench/harness/results/report.ts';
import { summaryOf } from '#bench/harness/results/summary.ts';
import { type FigureVerdict, judgeFigure, verdictText } from '#bench/harness/results/verdict.ts';
import { originOf, publishedRuns } from '#bench/published/runs.ts';
import { countText } from '#features/common/text/count-text.ts';
import { kafkaRows, type ResultRow } from './rows.ts';

type Language = 'english' | 'chinese';
type Reports = ReadonlyMap<string, BenchReport>;

const chineseVerdicts = { better: '领先', worse: '落后', same: '在噪声范围内', unclear: '无法判定' };
const words = {
  english: {
    workload: 'workload',
    verdict: 'Millrace is',
    missing: 'not measured',
    commit: 'Commit',
    mark: '† The run had warnings, which the results page lists.',
  },
  chinese: {
    workload: '负载',
    verdict: 'Millrace 的表现',
    missing: '未测量',
    commit: '提交',
    mark: '† 该次运行有警告，详见结果页面。',
  },
};

interface Result {
  readonly row: ResultRow;
  readonly values: readonly (number | undefined)[];
  readonly judged: FigureVerdict | null;
  readonly warnings: readonly string[];
}

/** The reports of these rows that come from the same commit and machine as the newest of them. */
function currentOf(rows: readonly ResultRow[], all: Reports): Reports {
  const own = [...all].filter(([name]) => rows.some(({ run }) => run === name));
  const [newest] = own.map(([, report]) => report).sort((a, b) => b.startedAt.localeCompare(a.startedAt));
  return new Map(own.filter(([, report]) => originOf(report) === originOf(newest)));
}

function resultOf(row: ResultRow, reports: Reports): Result {
  const report = reports.get(row.run);
  const listed = report?.measurements.filter(({ name, isTrial }) => !isTrial && name.startsWith(row.measurement)) ?? [];
  const [ours, peer] = [0, 1].map((index) => listed.find(({ cluster }) => cluster === report?.clusters[index]?.name));
  const { warmSeconds } = publishedRuns.find(({ name }) => name === row.run)!;
  const isCold = peer !== undefined && warmUpOf(report!, peer.cluster) < warmSeconds;
  const warnings = [
    ...listed.flatMap(({ cluster, warnings }) => warnings.map((text) => `${cluster}: ${text}`)),
    ...(report?.warnings.filter((text) => text.startsWith(row.measurement)) ?? []),
    ...(isCold ? [`${peer.cluster} had less than its ${warmSeconds} s of warm-up, so there is no verdict.`] : []),
  ];
  const judged = ours && peer ? judgeFigure(ours, peer, row.figure) : null;
  const values = [ours, peer].map((each) => each && summaryOf(each)[row.figure]);
  return { row, values, judged: judged && isCold ? { ...judged, verdict: 'unclear' } : judged, warnings };
}

/** Uses the first measurement's warm-up, because the cluster is already warm for the later ones. */
function warmUpOf({ measurements }: BenchReport, name: string): number {
  return measurements.find(({ cluster }) => cluster === name)?.warmUp?.seconds ?? 0;
}

function tableOf(results: readonly Result[], reports: Reports, peer: string, language: Language): string[] {
  const { workload, verdict, missing, commit } = words[language];
  const lines = results.map(({ row, values, judged, warnings }) => {
    const english = judged === null ? '' : verdictText(judged);
    const text =
      judged !== null && language === 'chinese' ? english.replace(/[a-z].*/, chineseVerdicts[judged.verdict]) : english;
    const cells = values.every((value) => value === undefined)
      ? ['', '', missing]
      : [
          ...values.map((value) => (value === undefined ? missing : formatNumber(value))),
          `${text}${warnings.length > 0 ? ' †' : ''}`,
        ];
    return `| ${[`${row[language]} (${unitOf(row.figure)})`, ...cells].join(' | ')} |`;
  });
  const [report] = reports.values();
  const origin =
    report === undefined
      ? []
      : ['', `${commit} ${report.commit}, ${report.startedAt.slice(0, 10)}: ${report.generators.join('; ')}.`];
  return [`| ${workload} | Millrace | ${peer} | ${verdict} |`, '| --- | ---: | ---: | --- |', ...lines, ...origin];
}

/** The table, and the conditions and warnings (†) of each run in it. */
export function renderResults(rows: readonly ResultRow[], all: Reports, peer: string): string {
  const reports = currentOf(rows, all);
  const results = rows.map((row) => resultOf(row, reports));
  const notes = [...reports].flatMap(([run, report]) => {
    const warmUps = report.clusters.map(({ name }) => Math.round(warmUpOf(report, name)));
    const warmUp = warmUps.some((seconds) => seconds > 0) ? ` after ${warmUps.join(' s and ')} s of warm-up` : '';
    const warnings = new Set(results.flatMap(({ row, warnings }) => (row.run === run ? warnings : [])));
    const rounds = countText(report.measurements[0].rounds.length, 'round');
    return [
      `- \`${run}\`: ${report.clusters[0].setup}; ${rounds}${warmUp}.`,
      ...[...warnings].map((text) => `  - † ${text}`),
    ];
  });
  return [...tableOf(results, reports, peer, 'english'), '', ...notes].join('\n').trimEnd();
}

/** The fleet rows, the other headline rows that were measured, and Millrace's worst row. */
export function renderHeadlines(all: Reports, language: Language): string {
  const reports = currentOf(kafkaRows, all);
  const results = kafkaRows.map((row) => resultOf(row, reports));
  const advantageOf = ({ judged }: Result): number => judged!.ratio ** (lowerIsBetter(judged!.figure) ? -1 : 1);
  const [worst] = results.filter(({ judged }) => judged !== null).sort((a, b) => advantageOf(a) - advantageOf(b));
  const shown = results.filter(
    (each) => each === worst || (each.row.isHeadline && (each.row.run === 'fleet' || reports.has(each.row.run))),
  );
  const mark = shown.some(({ warnings }) => warnings.length > 0) ? [words[language].mark] : [];
  return [...tableOf(shown, reports, 'Apache Kafka', language), ...mark].join('\n');
}
