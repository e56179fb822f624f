/** The published tables. The results page has every detail, and the README a few of its rows in a short form. */

import { formatNumber, lowerIsBetter, unitOf } from '#bench/harness/results/figures.ts';
import { advantageOf, verdictText } from '#bench/harness/results/verdict.ts';
import { type Reports, type Result, reportsOf, resultsOf, warmUpOf } from './results.ts';
import { kafkaRows, type ResultRow } from './rows.ts';

type Language = 'english' | 'chinese';

const words = {
  english: {
    workload: 'workload',
    verdict: 'Millrace is',
    verdicts: { better: 'better', worse: 'worse', same: 'about the same' },
    undecided: { better: 'possibly better', worse: 'possibly worse' },
    missing: 'not measured',
    withheld: 'withheld: it contradicts a fixed rate',
    generator: 'limited by the generator',
    behind: 'did not sustain the rate',
    confluent: 'published by Confluent',
    commit: 'Commit',
    steal: 'CPU steal up to',
    mark: '† The run had warnings, which the results page lists.',
  },
  chinese: {
    workload: '负载',
    verdict: 'Millrace 的表现',
    verdicts: { better: '领先', worse: '落后', same: '基本持平' },
    undecided: { better: '可能领先', worse: '可能落后' },
    missing: '未测量',
    withheld: '与固定速率的结果矛盾，不予发布',
    generator: '受负载生成器限制',
    behind: '未能维持该速率',
    confluent: 'Confluent 公布的数据',
    commit: '提交',
    steal: 'CPU steal 最高',
    mark: '† 该次运行有警告，详见结果页面。',
  },
};

/** Such a warning is spelled out in its row, and the others are marked with a dagger. */
const blamesGenerator = (warning: string): boolean => /\bthe generator\b/i.test(warning);
const marked = (warning: string): string => (blamesGenerator(warning) ? warning : `† ${warning}`);
const hasDagger = ({ warnings }: Result): boolean => !warnings.every(blamesGenerator);

/** The last cell of a row: the verdict, if there is one, and whatever qualifies it. */
function remarksOf(result: Result, verdict: string | null, language: Language): string {
  const { generator, behind } = words[language];
  const remarks = [
    ...(verdict === null ? [] : [verdict]),
    ...result.behind.map((cluster) => `${cluster} ${behind}`),
    ...(result.warnings.some(blamesGenerator) ? [generator] : []),
  ];
  return `${remarks.join('; ')}${hasDagger(result) ? ' †' : ''}`;
}

/** Millrace's value and the peer's, each followed by `suffix`. */
function valuesOf({ row, values }: Result, suffix: string, language: Language): string[] {
  const { missing, confluent } = words[language];
  const [ours, peer] = [values[0], values[1]].map((each) =>
    each === undefined ? missing : formatNumber(each) + suffix,
  );
  return [ours, row.confluentSeconds === undefined ? peer : `${row.confluentSeconds}${suffix} (${confluent})`];
}

/** A row of the results page, with the verdict of `millrace bench` and its interval. */
function detailedCellsOf(result: Result): string[] {
  const { row, nodeCpuSeconds, judged, contradictions } = result;
  const label = `${row.english} (${unitOf(row.figure)})`;
  if (contradictions.length > 0) return [label, '', '', words.english.withheld];
  const [ours, peer] = valuesOf(result, '', 'english');
  const cpu = nodeCpuSeconds.length === 0 ? '' : ` (CPU ${nodeCpuSeconds.map(formatNumber).join(' + ')})`;
  return [label, ours + cpu, peer, remarksOf(result, judged && verdictText(judged), 'english')];
}

/**
 * A factor is the quotient of the row's two values, so that a reader can check it, and appears only if the rounds
 * prove the difference. If the results page's ratio is over a tenth off, the row shows both as a range. Without proof,
 * the less favourable of the two gives the direction.
 */
function shortVerdictOf(result: Result, language: Language): string | null {
  const { judged } = result;
  const { verdicts, undecided } = words[language];
  if (judged === null) return null;
  if (judged.verdict === 'same') return verdicts.same;
  if (judged.verdict === 'unclear') return undecided[lowestAdvantageOf(result) < 1 ? 'worse' : 'better'];
  const [quotient, ofRounds] = [judged.ratio, advantageOf(judged)].map((ratio) => Math.max(ratio, 1 / ratio));
  if (!Number.isFinite(quotient)) return verdicts[judged.verdict];
  const [low, high] = [quotient, ofRounds].sort((a, b) => a - b);
  const factors = Number.isFinite(high) && high > 1.1 * low ? [low, high] : [quotient];
  return `${factors.map(factorText).join('–')}× ${verdicts[judged.verdict]}`;
}

function factorText(factor: number): string {
  return factor < 10 ? factor.toFixed(factor < 1.1 ? 2 : 1) : formatNumber(Math.round(factor));
}

/** A row of the README: two values with their unit, and a few words. */
function shortCellsOf(result: Result, language: Language): string[] {
  const { row, contradictions } = result;
  if (contradictions.length > 0) return [row[language], '', '', words[language].withheld];
  const values = valuesOf(result, ` ${unitOf(row.figure)}`, language);
  return [row[language], ...values, remarksOf(result, shortVerdictOf(result, language), language)];
}

function tableOf(head: string[], rows: string[][], reports: Reports, language: Language): string[] {
  const { commit, steal } = words[language];
  const table = [head, ['---', '---:', '---:', '---'], ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  const [report] = reports.values();
  if (report === undefined) return table;
  const listed = [...reports.values()].flatMap(({ measurements }) => measurements.filter(({ isTrial }) => !isTrial));
  const stealPercent = Math.round(100 * Math.max(...listed.map(({ stealShare = 0 }) => stealShare)));
  const machine = [...report.generators, ...(stealPercent > 0 ? [`${steal} ${stealPercent}%`] : [])].join('; ');
  return [...table, '', `${commit} ${report.commit}, ${report.startedAt.slice(0, 10)}: ${machine}.`];
}

/** The table, and the conditions and warnings of each run in it. Throws if the runs come from several commits. */
export function renderResults(rows: readonly ResultRow[], all: Reports, peer: string): string {
  const reports = reportsOf(rows, all);
  const results = resultsOf(rows, reports);
  const notes = [...reports].flatMap(([run, report]) => {
    const warmUps = report.clusters.map(({ name }) => Math.round(warmUpOf(report, name)));
    const warmUp = warmUps.some((seconds) => seconds > 0) ? ` after ${warmUps.join(' s and ')} s of warm-up` : '';
    const own = results.filter(({ row }) => row.run === run);
    const counts = report.measurements.filter(({ isTrial }) => !isTrial).map(({ rounds }) => rounds.length);
    const range = [...new Set([Math.min(...counts), Math.max(...counts)])].join(' to ');
    const remarks = [
      ...new Set(own.flatMap(({ warnings, contradictions }) => [...warnings.map(marked), ...contradictions])),
    ];
    return [
      `- \`${run}\`: ${report.clusters[0].setup}; ${range} ${range === '1' ? 'round' : 'rounds'}${warmUp}.`,
      ...remarks.map((text) => `  - ${text}`),
    ];
  });
  const head = [words.english.workload, 'Millrace', peer, `${words.english.verdict} (99% interval)`];
  return [...tableOf(head, results.map(detailedCellsOf), reports, 'english'), '', ...notes].join('\n').trimEnd();
}

/** The lower of a row's ratio and the quotient of its two values. They differ most if a single round stalled. */
function lowestAdvantageOf({ judged }: Result): number {
  return Math.min(advantageOf(judged!), judged!.ratio ** (lowerIsBetter(judged!.figure) ? -1 : 1));
}

/** The headline rows, and Millrace's worst row. */
export function renderHeadlines(all: Reports, language: Language): string {
  const reports = reportsOf(kafkaRows, all);
  const results = resultsOf(kafkaRows, reports);
  const [worst] = results
    .filter(({ judged }) => judged !== null)
    .sort((a, b) => lowestAdvantageOf(a) - lowestAdvantageOf(b));
  const shown = results.filter((each) => each === worst || each.row.isHeadline);
  const mark = shown.some(hasDagger) ? [words[language].mark] : [];
  const head = [words[language].workload, 'Millrace', 'Apache Kafka', words[language].verdict];
  const rows = shown.map((each) => shortCellsOf(each, language));
  return [...tableOf(head, rows, reports, language), ...mark].join('\n');
}
