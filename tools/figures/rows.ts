/** The rows of the results page. */

export interface ResultRow {
  /** Selects a figure by its published run, the prefix of its measurement's name, and its own name. */
  readonly run: string;
  readonly measurement: string;
  readonly figure: string;
  readonly english: string;
  /** Every comparison with Apache Kafka needs a Chinese label, because the README shows whichever is worst. */
  readonly chinese: string;
  /** Seven rows are, which leaves the README's eighth for the worst result. */
  readonly isHeadline?: boolean;
  /** For a search: the latency that it had to meet. */
  readonly maxP99Ms?: number;
  /** The closest figure that Confluent has published. The page explains how its conditions differ. */
  readonly confluentSeconds?: number;
}

type Labelled = readonly [key: string, english: string, chinese?: string | undefined, more?: Partial<ResultRow>];

function rows(run: string, [measurement, english, chinese]: Labelled, ...figures: Labelled[]): ResultRow[] {
  return figures.map(([figure, ownEnglish, ownChinese, more]) => {
    return {
      run,
      measurement,
      figure,
      english: `${english}: ${ownEnglish}`,
      chinese: chinese === undefined ? '' : `${chinese}：${ownChinese}`,
      ...more,
    };
  });
}

const having = ([key, english, chinese]: Labelled, more: Partial<ResultRow>): Labelled => [key, english, chinese, more];
const headline = (figure: Labelled): Labelled => having(figure, { isHeadline: true });
const rate = (figure: string): Labelled => [figure, 'throughput', '吞吐量'];
const cpu = (figure: string): Labelled => [figure, 'CPU time', 'CPU 时间'];
const memory = (figure: string): Labelled => [figure, 'memory', '内存'];
const produceP99 = (figure: string): Labelled => [figure, 'produce p99', '生产 p99'];
const p50: Labelled = ['p50 ms', 'end-to-end p50', '端到端 p50'];
const p99: Labelled = ['p99 ms', 'end-to-end p99', '端到端 p99'];
const cores = cpu('broker CPU cores');
const grown: Labelled[] = [['create s', 'creation', '创建'], memory('memory of all nodes MB')];
const shutdown: Labelled = ['controlled shutdown of all nodes s', 'controlled shutdown', '受控关闭'];
const restart: Labelled = ['restart, until the partitions in use are served s', 'restart of all nodes', '重启全部节点'];

export const kafkaRows: readonly ResultRow[] = [
  rows(
    'keyed',
    [
      'Keyed records at 5,000 ',
      'Keyed 1 kB records, 100 partitions, 3 replicas, 5,000/s',
      '1 kB 带键消息，100 个分区，3 副本，每秒 5,000 条',
    ],
    // Cores would be equal for two brokers that both saturate the machine.
    headline(cpu('broker CPU µs/record')),
    p50,
    p99,
  ),
  rows(
    'keyed',
    [
      'Keyed records at the highest',
      'Keyed 1 kB records, 100 partitions, 3 replicas, saturated',
      '1 kB 带键消息，100 个分区，3 副本，满负载',
    ],
    headline(rate('MB/s')),
  ),
  rows(
    'durable',
    [
      'Durable keyed records at the highest',
      'Durable keyed records (`flush.messages=1`), 3 replicas, saturated',
      '持久化的带键消息（`flush.messages=1`），3 副本，满负载',
    ],
    headline(rate('MB/s')),
  ),
  rows(
    'durable',
    [
      'Durable keyed records at 5,000 ',
      'Durable keyed records (`flush.messages=1`), 3 replicas, 5,000/s',
      '持久化的带键消息（`flush.messages=1`），3 副本，每秒 5,000 条',
    ],
    cpu('broker CPU µs/record'),
    p50,
    p99,
  ),
  rows(
    'fleet',
    ['Fleet at 300 ', 'Fleet, 300 records/s', 'Fleet，每秒 300 条'],
    cores,
    headline(p99),
    headline(memory('broker memory MB')),
  ),
  rows('fleet', ['Fleet at 3,000 ', 'Fleet, 3,000 records/s', 'Fleet，每秒 3,000 条'], cores, p99),
  rows(
    'fleet',
    ['Highest rate', 'Fleet, p99 within 50 ms', 'Fleet，p99 不超过 50 ms'],
    having(rate('records/s'), { maxP99Ms: 50 }),
  ),
  rows(
    'produce',
    ['Produce', 'Produce, 128 KiB batches', '生产，128 KiB 批次'],
    rate('produced MB/s'),
    cpu('broker CPU for producing s/GB'),
  ),
  rows('single-records', ['produce-1', 'Produce, single records', '生产，单条消息'], rate('requests/s')),
  rows('java-producer', ['java-produce', 'Java producer', 'Java 生产者'], rate('records/s')),
  rows('replicated', ['Four producers', 'Produce and consume, 3 replicas', '生产并消费，3 副本'], rate('MB/s')),
  rows('backlog', ['Backlog', 'Draining a backlog', '消费积压'], rate('consumed MB/s'), produceP99('produce p99 ms')),
  rows('latency', ['Latency', 'Latency, 2,000 records/s', '延迟，每秒 2,000 条'], p50, p99),
  rows('neighbours', ['A small topic', 'A small topic alone', '单独的小主题'], p99),
  rows('neighbours', ['Beside bulk', 'A small topic beside bulk producers', '与批量生产者共存的小主题'], p99),
  rows('neighbours', ['Beside a reconnect', 'A small topic beside a reconnect storm', '重连风暴中的小主题'], p99),
  rows('neighbours', ['Beside a consumer', 'A small topic beside cold reads', '与冷数据读取共存的小主题'], p99),
  rows(
    'neighbours',
    ['Beside Metadata', 'A small topic beside Metadata requests', '与 Metadata 请求共存的小主题'],
    p99,
  ),
  rows(
    'neighbours',
    ['Beside ListOffsets', 'A small topic beside ListOffsets requests', '与 ListOffsets 请求共存的小主题'],
    p99,
  ),
  rows(
    'neighbours',
    ['Beside short-lived', 'A small topic beside short-lived producers', '与短生命周期生产者共存的小主题'],
    p99,
  ),
  rows('neighbours', ['Beside compaction', 'A small topic beside compaction', '与日志压实共存的小主题'], p99),
  rows('connections', ['claim connections-5000', '5,000 clients', '5,000 个客户端'], produceP99('p99 us')),
  rows(
    'failover',
    ['cluster-failover leader', 'Leader process killed', 'leader 进程被终止'],
    headline(['leader killed, produced ms', 'until a write succeeds', '直到写入成功']),
  ),
  rows(
    'failover',
    ['cluster-failover controller', 'Controller killed', '控制器被终止'],
    ['controller killed, topic made ms', 'until a topic is created', '直到主题创建成功'],
  ),
  rows('start', ['start', 'Startup', '启动'], ['warm ms', 'until the first response', '直到首次响应']),
  rows(
    'partitions-1',
    ['Life cycle', '2,000,000 partitions, 1 replica', '2,000,000 个分区，1 副本'],
    ...grown,
    shutdown,
    restart,
    [
      'recovery after kill -9, until the partitions in use are served s',
      'recovery after kill -9',
      'kill -9 后恢复',
      { confluentSeconds: 37 },
    ],
  ),
  rows(
    'partitions-3',
    ['Life cycle', '2,000,000 partitions, 3 replicas', '2,000,000 个分区，3 副本'],
    ...grown,
    having(shutdown, { confluentSeconds: 32 }),
    headline(restart),
    ['kill -9 of a node, until its partitions in use are served s', 'failover', '故障转移'],
    ['its restart, until it leads and serves again s', 'rejoin', '重新加入'],
  ),
].flat();

export const queueRows: readonly ResultRow[] = rows(
  'queue',
  ['job-queue', 'Jobs'],
  ['concurrency 1 jobs/s', 'processed at concurrency 1'],
  ['concurrency 10 jobs/s', 'processed at concurrency 10'],
  ['processed jobs/s', 'processed at concurrency 100'],
  ['added jobs/s', 'added'],
  ['p50 us', 'from `add` to the handler, p50'],
  ['p99 us', 'from `add` to the handler, p99'],
);

export const mirrorRows: readonly ResultRow[] = [
  ...rows(
    'mirror',
    ['mirror-copying', '6 partitions'],
    rate('MB/s'),
    cpu('CPU s/GB'),
    ['source CPU s/GB', 'CPU time of the source'],
    p50,
    p99,
  ),
  ...rows(
    'mirror',
    ['mirror-partitions', '100,000 partitions'],
    ['start s', 'until all are `MIRRORING`'],
    memory('memory MB'),
    ['idle CPU %', 'idle CPU time, of one core'],
    p99,
    ['promote s', '`mirror promote`'],
  ),
];

const perRequest = cpu('broker CPU µs/request');
const inAll = cpu('broker CPU ms');
const elapsed: Labelled = ['elapsed ms', 'elapsed'];
const codecs = { lz4: 'LZ4', zstd: 'zstd', snappy: 'snappy', gzip: 'gzip' };
const bySize = (codec: string, name: string): [string, string][] =>
  ['small', 'large'].map((size) => [`${codec}-${size}`, `${name}, ${size} batches`]);

export const everydayRows: readonly ResultRow[] = [
  rows('everyday', ['produce-lz4', 'Produce, LZ4'], perRequest),
  rows('everyday', ['log-append-time', 'Produce, `LogAppendTime`'], perRequest),
  ...Object.entries(codecs)
    .flatMap(([codec, name]) => bySize(codec, name))
    .map(([load, label]) => rows('everyday', [`recompress-${load}`, `Recompression to ${label}`], perRequest)),
  rows('everyday', ['fetch-small', 'Fetch of old records, 50 × 40 KB'], perRequest),
  rows('everyday', ['fetch-large', 'Fetch of old records, 4 × 1 MiB'], perRequest),
  rows('everyday', ['large-records', 'A record of 10 MB'], perRequest),
  ...Object.entries({ none: 'uncompressed', ...codecs })
    .flatMap(([codec, name]) => bySize(codec, name))
    .map(([load, label]) => rows('everyday', [`compact-${load}`, `Compaction, ${label}`], inAll, elapsed)),
  rows('everyday', ['compact-offsets', 'Compaction of `__consumer_offsets`'], inAll, elapsed),
  rows('everyday', ['retention', 'Retention of 10,000 segments'], inAll),
  rows('everyday', ['reassignment', 'Reassignment of 500 MB'], inAll),
  rows('everyday', ['tls-catch-up', 'A follower catches up with TLS'], inAll),
  rows('everyday', ['coordinator-load', 'Loading a million offsets'], inAll),
  rows('everyday', ['tls-acls', 'Metadata and Produce with 10,000 ACLs'], perRequest),
  rows('everyday', ['share-group', 'Share group'], cpu('broker CPU us/record')),
].flat();

const byShards = (load: string, label: string, ...figures: Labelled[]): ResultRow[] => [
  ...rows('scaling', [`${load}-one`, `${label}, 1 shard`], ...figures),
  ...rows('scaling', [`${load}-several`, `${label}, 4 shards`], ...figures),
];

export const scalingRows: readonly ResultRow[] = [
  ...byShards('produce', 'Produce to 16 partitions', perRequest),
  ...byShards('list-offsets', 'List 50 end offsets', perRequest),
  ...byShards('commit-offsets', 'Commit 100 offsets', perRequest),
  ...byShards('transaction', 'Transaction over 10 partitions', perRequest),
  ...byShards('mixed', 'A node of a mixed cluster', cpu('broker CPU µs/record')),
];
