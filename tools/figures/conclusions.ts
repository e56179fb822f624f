/** The conclusions with which the results page begins. Each has its rows, and the verdicts for which it is true. */
import type { FigureVerdict } from '#bench/harness/results/verdict.ts';
import { labelOf, tableLines } from './cells.ts';
import { allResults, type Reports, type TableResult } from './results.ts';
import type { ResultRow } from './rows.ts';
import { detailedCells, detailedHead } from './tables.ts';

type Verdict = FigureVerdict['verdict'];
type Selector = (row: ResultRow) => boolean;

interface Conclusion {
  readonly title: string;
  readonly text: string;
  readonly has: Selector;
  /** The verdicts of its rows that agree with the text. Without them, the text compares nothing. */
  readonly verdicts?: readonly Verdict[];
  /** Those of its rows for which the text says that no difference was shown. */
  readonly showsNoDifference?: Selector;
}

const from =
  (run: string, quantity = /^/, measurement = /^/) =>
  (row: ResultRow): boolean =>
    row.run === run && quantity.test(row.quantity.english) && measurement.test(row.measurement);
const either =
  (...selectors: Selector[]) =>
  (row: ResultRow): boolean =>
    selectors.some((has) => has(row));

const findings: readonly Conclusion[] = [
  {
    title: 'Replicated records',
    text: 'Three nodes carry more keyed records than Apache Kafka, with less CPU time, and less memory than with its default heap.',
    has: from('keyed', /^/, /highest/),
    verdicts: ['better'],
  },
  {
    title: 'More cores',
    text: 'On emulated hosts, the lead shrinks from two cores to four, and none was shown on eight, because each shard adds cost. No real host with more than two was measured.',
    has: from('hosts', /throughput/),
    verdicts: ['better', 'same'],
  },
  {
    title: 'Large batches',
    text: 'Without replication, the kernel or the client is the limit, and both brokers are about equally fast.',
    has: either(from('produce', /throughput/), from('java-producer')),
    verdicts: ['same'],
  },
  {
    title: 'Durable writes',
    text: 'If every write must reach the disk, Millrace carries more, because partitions share their flushes.',
    has: from('durable', /^/, /highest/),
    verdicts: ['better'],
  },
  {
    title: 'Light loads',
    text: 'Three secured nodes with 50 producers have lower latency, and need less memory than with the default heap of Apache Kafka. On one node the median latency is lower, but no difference was shown in the p99.',
    has: either(from('latency'), from('fleet')),
    verdicts: ['better'],
    showsNoDifference: from('latency', /p99/),
  },
  {
    title: 'Neighbours',
    text: 'Reconnect storms, short-lived producers and offset lookups raise the p99 of a small topic less. No difference was shown beside bulk producers, cold reads, Metadata requests or compaction.',
    has: from('neighbours', /^/, /^Beside/),
    verdicts: ['better'],
    showsNoDifference: from('neighbours', /^/, /bulk|consumer|Metadata|compaction/),
  },
  {
    title: 'Failover',
    text: 'A killed process is replaced without a session timeout, provided that its host survives and closes its connections. A node also starts sooner.',
    has: either(from('failover'), from('start')),
    verdicts: ['better'],
  },
  {
    title: 'Partitions with records',
    text: 'In a single run with the same number on both brokers, Millrace failed over, rejoined and restarted sooner. Two thirds of its partitions were asleep, and reading all records took it longer.',
    has: from('partitions-compared', /failover|kill -9, all|restart, until all|reading/),
  },
  {
    title: 'Millions of partitions',
    text: 'Two million work if nearly all are empty, but a restart or a rejoin takes minutes. A tenth as many were tried with records. [The figures of Confluent](#confluents-figures) are from another machine and an earlier controller.',
    has: either(
      from('partitions-3', /shutdown|restart|failover of all|^rejoin/),
      from('partitions-written', /first records|restart, until all/),
    ),
  },
];

/** Its rows are whichever are decided against Millrace, from any table. */
const losses: Conclusion = {
  title: 'Where Millrace loses',
  text: 'These are all the rows of both pages that were decided against it. Its busiest thread also [does more of the work](#bottlenecks).',
  has: () => false,
};
const conclusions = [...findings, losses];

const findingOf = ({ row }: TableResult) => findings.find(({ has }) => has(row));

/** Undefined for the rows of the second page. */
export function conclusionOf(result: TableResult): Conclusion | undefined {
  return result.judged?.verdict === 'worse' ? losses : findingOf(result);
}

const noDifference: readonly Verdict[] = ['same', 'unclear'];

/** Names each row whose verdict makes the text of its conclusion untrue. */
export function contradictions(reports: Reports): string[] {
  return allResults(reports).flatMap((result) => {
    const { title, verdicts: usual, showsNoDifference } = findingOf(result) ?? losses;
    const verdicts = showsNoDifference?.(result.row) ? noDifference : usual;
    const verdict = result.judged?.verdict;
    if (verdicts === undefined || (verdict !== undefined && verdicts.includes(verdict))) return [];
    return [`"${title}" does not follow from "${labelOf(result, 'english')}", which is ${verdict ?? 'not compared'}`];
  });
}

export function renderConclusions(): string {
  const anchorOf = (title: string): string => title.toLowerCase().replaceAll(' ', '-');
  return conclusions.map(({ title, text }, at) => `${at + 1}. **[${title}](#${anchorOf(title)}).** ${text}`).join('\n');
}

/** A section with a table for each conclusion. */
export function renderEvidence(reports: Reports): string {
  const results = Map.groupBy(allResults(reports), conclusionOf);
  const sections = conclusions.map((conclusion) => {
    const rows = results.get(conclusion)?.map((result) => detailedCells(result));
    return [`### ${conclusion.title}`, '', ...(rows === undefined ? ['None.'] : tableLines(detailedHead(), rows))];
  });
  return sections.map((lines) => lines.join('\n')).join('\n\n');
}
