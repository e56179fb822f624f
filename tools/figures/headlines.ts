/** The few lines of figures on the first page, in each of its languages. */
import { ratio } from '../../bench/figures.ts';
import { manyPartitions, noResults } from './render.ts';
import { isCold, newestRuns, type Run } from './runs.ts';
import { newestShardRuns } from './shards.ts';

export type Language = 'english' | 'chinese';
type Texts = Readonly<Record<Language, string>>;

/** Ratios to Apache Kafka, shown where there is one. What holds for every load comes first, and then throughput. */
const headlines: readonly (readonly [workload: string, figure: string, texts: Texts])[] = [
  [
    'produce-64k',
    'broker CPU s/GB',
    {
      english: 'the processor time for each GB that is produced in batches of 64 KB',
      chinese: '以 64 KB 批次写入每 GB 数据所用的 CPU 时间',
    },
  ],
  ['memory', 'after load MB', { english: 'the memory after load', chinese: '负载过后的内存占用' }],
  ['start', 'warm ms', { english: 'the time of a start', chinese: '启动时间' }],
  [
    'latency',
    'p99 us',
    {
      english: 'the time from producer to consumer, 99th percentile',
      chinese: '从生产者到消费者的延迟（第 99 百分位）',
    },
  ],
  ['produce-64k', 'MB/s', { english: 'the throughput with batches of 64 KB', chinese: '批次大小为 64 KB 时的吞吐量' }],
  ['produce-1m', 'MB/s', { english: 'the throughput with batches of 1 MB', chinese: '批次大小为 1 MB 时的吞吐量' }],
  [
    'produce-1',
    'requests/s',
    { english: 'the requests a second with one record each', chinese: '每个请求只含一条消息时的每秒请求数' },
  ],
  [
    'cluster-produce-64k',
    'MB/s',
    { english: 'the throughput of three nodes with three replicas', chinese: '三节点、三副本时的吞吐量' },
  ],
];

/** Where Apache Kafka's own clients take most of the machine: `1.0 to 1.2 ×`, from all that was measured. */
const javaClients = [
  ['java-produce', 'records/s'],
  ['java-fetch', 'records/s'],
] as const;

const fourShards: Texts = {
  english: 'the CPU time for each GB that is produced at 50 MB/s, with four shards kept in use',
  chinese: '固定使用四个分片、以 50 MB/s 写入时每 GB 数据所用的 CPU 时间',
};

interface Sentences {
  ratio(times: string, text: string): string;
  readonly to: string;
  readonly javaClients: string;
  partitions(madeS: string, startedS: string, gb: string): string;
}

const sentences: Readonly<Record<Language, Sentences>> = {
  english: {
    ratio: (times, text) => `${times} × ${text}`,
    to: ' to ',
    javaClients: "the throughput where Apache Kafka's own Java clients are the limit",
    partitions: (madeS, startedS, gb) =>
      `2,000,000 partitions on one node: made in ${madeS} s, served ${startedS} s after a start, in ${gb} GB`,
  },
  chinese: {
    ratio: (times, text) => `${text}：${times} 倍`,
    to: ' 至 ',
    javaClients: '瓶颈在 Apache Kafka 自带的 Java 客户端时的吞吐量',
    partitions: (madeS, startedS, gb) =>
      `单节点 2,000,000 个分区：创建用时 ${madeS} s，重启后 ${startedS} s 恢复服务，占用内存 ${gb} GB`,
  },
};

/** Ratios to Apache Kafka, rounded, and what one node holds. */
export function renderHeadlines(runs: readonly Run[], language: Language = 'english'): string {
  const newest = newestRuns(runs);
  const words = sentences[language];
  const lines = headlines.flatMap(([workload, figure, texts]) => {
    const times = ratioTo(newest.get(workload), figure);
    return times === null ? [] : [words.ratio(rounded(times), texts[language])];
  });
  const withJava = javaClients
    .map(([workload, figure]) => ratioTo(newest.get(workload), figure))
    .filter((times) => times !== null)
    .map((times) => times.toFixed(1))
    .sort();
  if (withJava.length > 0) lines.push(words.ratio([...new Set(withJava)].join(words.to), words.javaClients));
  const sharded = ratioTo(newestShardRuns(runs)?.get('fixed-load produce shards=4'), 'broker CPU s/GB');
  if (sharded !== null) lines.push(words.ratio(rounded(sharded), fourShards[language]));
  const many = newest.get(manyPartitions)?.summary.ours;
  if (many !== undefined) {
    const [made, started] = ['create s', 'start s'].map((figure) => many[figure]!.median.toFixed(0));
    lines.push(words.partitions(made!, started!, (many['idle MB']!.median / 1000).toFixed(1)));
  }
  return lines.length === 0 ? noResults : lines.map((line) => `- ${line}`).join('\n');
}

/** Null for what was measured beside a cold Apache Kafka. */
function ratioTo(run: Run | undefined, figure: string): number | null {
  if (run === undefined || isCold(run)) return null;
  const [ours, peer] = [run.summary.ours?.[figure], run.summary.peer?.[figure]];
  return ours === undefined || peer === undefined ? null : ratio(ours, peer).median;
}

function rounded(value: number): string {
  return value >= 10 ? value.toFixed(0) : value.toPrecision(value >= 1 ? 2 : 1);
}
