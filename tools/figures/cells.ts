/** The cells that the results page and the READMEs share, so that they cannot disagree. */
import { formatNumber, lowerIsBetter, unitOf } from '#bench/harness/results/figures.ts';
import { type FigureVerdict, factorText } from '#bench/harness/results/verdict.ts';
import type { Result, TableResult } from './results.ts';
import { apacheKafka, type Language } from './rows.ts';

export const words = {
  english: {
    workload: 'workload',
    verdict: 'Millrace is',
    better: 'better',
    worse: 'worse',
    by: (factor: string, verdict: string) => `${factor} ${verdict}`,
    same: 'equal',
    unclear: 'inconclusive',
    once: 'measured once',
    uncompared: 'not compared',
    missing: 'not measured',
    confluent: 'published by Confluent',
    worst: '**Our worst row.** ',
    colon: ': ',
    records: (amount: string) => `, ${amount} records/s`,
    connections: (amount: string) => `, ${amount} connections/s`,
    inUse: (amount: string) => `, ${amount} in use`,
    withRecords: (amount: string) => `, only ${amount} with records`,
    pooled: 'pooled',
  },
  chinese: {
    workload: '负载',
    verdict: 'Millrace 的表现',
    better: '领先',
    worse: '落后',
    by: (factor: string, verdict: string) => `${verdict} ${factor}`,
    same: '持平',
    unclear: '无法判定',
    once: '仅测量一次',
    uncompared: '未作比较',
    missing: '未测量',
    confluent: 'Confluent 公布的数据',
    worst: '**最差的一项。** ',
    colon: '：',
    records: (amount: string) => `，每秒 ${amount} 条`,
    connections: (amount: string) => `，每秒 ${amount} 个连接`,
    inUse: (amount: string) => `，${amount} 个在使用`,
    withRecords: (amount: string) => `，仅 ${amount} 个有消息`,
    pooled: '各轮合并',
  },
};

export function labelOf({ row, condition }: Result, language: Language): string {
  const setting = condition === null ? '' : words[language][condition.kind](condition.amount);
  return `${row.workload[language]}${setting}${words[language].colon}${row.quantity[language]}`;
}

/** Millrace's value and the peer's, with their unit. All latencies are in milliseconds. */
export function valuesOf({ row, values }: Result, language: Language): string[] {
  const { missing, confluent } = words[language];
  const stored = unitOf(row.figure).replace(/^us\//, 'µs/');
  const [unit, divisor] = stored === 'µs' ? ['ms', 1000] : [stored, 1];
  const [ours, peer] = [values[0], values[1]].map((each) =>
    each === undefined ? missing : `${formatNumber(each / divisor)} ${unit}`,
  );
  return [ours, row.confluentSeconds === undefined ? peer : `${row.confluentSeconds} s (${confluent})`];
}

/** For a table whose head names Apache Kafka, although some of its rows have another peer. */
export function withPeer(value: string, { peer }: TableResult): string {
  return peer === apacheKafka ? value : `${value} (${peer})`;
}

/** The quotient of a row's two values. Below 1, Millrace's value is the worse one. */
export function quotientOf({ figure, ratio }: FigureVerdict): number {
  return lowerIsBetter(figure) ? 1 / ratio : ratio;
}

/** The pairs of rounds decide whether there is a difference. Its factor is the quotient, which a reader can check. */
export function verdictOf({ judged, rounds }: Result, language: Language): string {
  if (judged === null) return words[language].uncompared;
  // A single round decides nothing, so even a tenfold difference would otherwise be called inconclusive.
  if (rounds === 1) return words[language].once;
  if (judged.verdict === 'same' || judged.verdict === 'unclear') return words[language][judged.verdict];
  const word = words[language][judged.verdict];
  return Number.isFinite(Math.log(judged.ratio)) ? words[language].by(`${factorText(judged.ratio)}×`, word) : word;
}

/** Such a warning is spelled out in its row of the results page, and the others are marked with a dagger. */
export const blamesGenerator = (warning: string): boolean => /\bthe generator\b/i.test(warning);

export const daggerOf = ({ warnings }: Result): string => (warnings.every(blamesGenerator) ? '' : ' †');

/** The second and third columns hold numbers. */
export function tableLines(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const alignments = head.map((_, column) => (column === 1 || column === 2 ? '---:' : '---'));
  return [head, alignments, ...rows].map((cells) => `| ${cells.join(' | ')} |`);
}
