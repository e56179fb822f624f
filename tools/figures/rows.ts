/** The rows of the results pages. The README shows the headlines, and whichever row is worst. */

export type Language = 'english' | 'chinese';
export type Label = Readonly<Record<Language, string>>;

/** Stands for the rate in the name of a measurement, because a row's label takes the rate from the stored report. */
export const anyRate = '<rate>';

export interface ResultRow {
  /** Selects a figure by its published run, the prefix of its measurement's name, and its own name. */
  readonly run: string;
  readonly measurement: string;
  readonly figure: string;
  readonly workload: Label;
  readonly quantity: Label;
  /** Its position in the README's table. Of a p99, the README shows the pooled row. */
  readonly headline?: number | undefined;
  /** This row has the same percentile as that one, but over the records of all rounds. Other rows are medians. */
  readonly pooledOf?: ResultRow;
  /** Only the partitions in use have records. */
  readonly isMostlyEmpty?: boolean;
  /** What a median p99 measures. Each such row also has a pooled one. */
  readonly latency?: Label;
  /** The closest figure that Confluent has published. The page explains how its conditions differ. */
  readonly confluentSeconds?: number;
}

type Labelled = readonly [key: string, english: string, chinese: string, more?: Partial<ResultRow>];

function rows(run: string, [measurement, english, chinese]: Labelled, ...figures: Labelled[]): ResultRow[] {
  const workload = { english, chinese };
  return figures.map(([figure, english, chinese, more]) => {
    return { run, measurement, figure, workload, quantity: { english, chinese }, ...more };
  });
}

function having([key, english, chinese, own]: Labelled, more: Partial<ResultRow>): Labelled {
  return [key, english, chinese, { ...own, ...more }];
}

function medianP99(figure: string, english: string, chinese: string): Labelled {
  const latency = { english, chinese };
  return [figure, `${english}, median of the rounds' p99`, `${chinese}，各轮 p99 的中位数`, { latency }];
}

const headline = (position: number, figure: Labelled): Labelled => having(figure, { headline: position });
const rate = (figure: string): Labelled => [figure, 'throughput', '吞吐量'];
const cpu = (figure: string): Labelled => [figure, 'CPU time', 'CPU 时间'];
const memory = (figure: string): Labelled => [figure, 'memory', '内存'];
const p50: Labelled = ['p50 ms', 'end-to-end p50', '端到端 p50'];
const p99 = medianP99('p99 ms', 'end-to-end latency', '端到端延迟');
const perRecord = cpu('broker CPU µs/record');
const brokerMemory: Labelled = [
  'broker memory MB',
  'total memory, with JVM heaps of 1 GB',
  '总内存，每个 JVM 的堆为 1 GB',
];
const produceP99 = medianP99('produce p99 ms', 'produce latency', '写入延迟');
const grown: Labelled[] = [['create s', 'creation', '创建'], memory('memory of all nodes MB')];
const shutdown: Labelled = ['controlled shutdown of all nodes s', 'controlled shutdown', '受控关闭'];
const restart: Labelled = [
  'restart, until the partitions in use are served s',
  'restart, until those are served',
  '重启，直到这些分区可用',
];
const keyed = ['Keyed 1 kB records, 100 partitions, 3 replicas', '1 kB 带键消息，100 个分区，3 副本'] as const;
const durable = [
  'Durable keyed records (`flush.messages=1`), 100 partitions, 3 replicas on one disk',
  '持久化的带键消息（`flush.messages=1`），100 个分区，3 副本共用一块磁盘',
] as const;

function beside(measurement: string, english: string, chinese: string): ResultRow[] {
  const label = [`A small topic beside ${english}`, `小主题，同时有${chinese}`] as const;
  return rows('neighbours', [`Beside ${measurement}`, ...label], p99);
}

/** CPU time is only compared at the highest rate. At a fixed rate, a slower broker saves some by batching more. */
const loadRows: readonly ResultRow[] = [
  rows('keyed', ['Keyed records at the highest', ...keyed], headline(1, rate('records/s')), perRecord, brokerMemory),
  rows('keyed', [`Keyed records at ${anyRate}`, ...keyed], p50, p99),
  rows(
    'produce',
    ['Produce', 'Produce, 128 KiB batches, 1 replica', '写入，128 KiB 批次，1 副本'],
    headline(4, rate('produced MB/s')),
    cpu('broker CPU for producing s/GB'),
  ),
  rows('durable', ['Durable keyed records at the highest', ...durable], headline(5, rate('MB/s')), perRecord),
  rows('durable', [`Durable keyed records at ${anyRate}`, ...durable], p50, p99),
  rows('single-records', ['produce-1', 'Produce, single records', '生产，单条消息'], rate('requests/s')),
  rows('java-producer', ['java-produce', 'Java producer', 'Java 生产者'], rate('records/s')),
  rows(
    'backlog',
    ['Backlog', 'Draining a cached backlog at full speed', '全速消费页缓存中的积压'],
    rate('consumed MB/s'),
    ['produce p50 ms', 'produce p50', '写入延迟 p50'],
    produceP99,
  ),
  rows('latency', [`Latency at ${anyRate}`, 'One node', '单节点'], p50, headline(6, p99)),
  rows(
    'connections',
    ['claim connections-5000', '5,000 clients', '5,000 个客户端'],
    medianP99('p99 us', 'produce latency', '写入延迟'),
  ),
  rows(
    'fleet',
    [
      `Fleet at ${anyRate}`,
      'Three nodes with TLS, 50 producers, 20 groups',
      '三个启用 TLS 的节点，50 个生产者，20 个消费者组',
    ],
    p50,
    p99,
    headline(7, brokerMemory),
  ),
  rows('neighbours', ['A small topic', 'A small topic alone', '单独的小主题'], p50, p99, produceP99),
  beside('bulk', 'bulk producers', '批量生产者'),
  beside('a reconnect', 'a reconnect storm with mutual TLS', '使用双向 TLS 的重连风暴'),
  beside('a consumer', 'cold reads', '冷数据读取'),
  beside('Metadata', 'Metadata requests', ' Metadata 请求'),
  beside('ListOffsets', 'ListOffsets requests for empty partitions', '针对空分区的 ListOffsets 请求'),
  beside('short-lived', 'short-lived producers with mutual TLS', '使用双向 TLS 的短生命周期生产者'),
  beside('compaction', 'compaction', '日志压实'),
  rows(
    'failover',
    [
      'cluster-failover leader',
      'Leader process killed, its host survives, session timeout of 9 s',
      'leader 进程被终止，主机仍在运行，会话超时 9 秒',
    ],
    headline(8, ['leader killed, produced ms', 'until a write succeeds', '直到写入成功']),
  ),
  rows(
    'failover',
    [
      'cluster-failover controller',
      'Controller process killed, its host survives, fetch timeout of 2 s',
      '控制器进程被终止，主机仍在运行，拉取超时 2 秒',
    ],
    ['controller killed, topic made ms', 'until a topic is created', '直到主题创建成功'],
  ),
  rows(
    'start',
    ['start', 'Startup with a warm compile cache', '使用已有的编译缓存启动'],
    ['warm ms', 'until the first response', '直到首次响应'],
  ),
].flat();

const emptyRows: readonly ResultRow[] = [
  rows(
    'partitions-1',
    ['Life cycle', '2,000,000 partitions, 1 replica', '2,000,000 个分区，1 副本'],
    ...grown,
    shutdown,
    restart,
    ['recovery after kill -9, until the partitions in use are served s', 'recovery after kill -9', 'kill -9 后恢复'],
  ),
  rows(
    'partitions-3',
    ['Life cycle', '2,000,000 partitions, 3 replicas', '2,000,000 个分区，3 副本'],
    ...grown,
    having(shutdown, { confluentSeconds: 32 }),
    headline(10, restart),
    ['kill -9 of a node, until its partitions in use are served s', 'failover of those in use', '使用中分区的故障转移'],
    [
      'kill -9 of a node, until it leads no partition s',
      'failover of all partitions',
      '全部分区的故障转移',
      { confluentSeconds: 37 },
    ],
    ['its restart, until it leads and serves again s', 'rejoin', '重新加入'],
    ['memory after the rejoin MB', 'memory after the rejoin', '重新加入后的内存'],
  ),
].flatMap((own) => own.map((row) => ({ ...row, isMostlyEmpty: true })));

const writtenFigures = (restartHeadline?: number): Labelled[] => [
  ['first records in all other partitions s', 'first records', '首批消息'],
  memory('memory of all nodes MB'),
  ['kill -9 of a node, until its partitions in use are served s', 'failover of those in use', '使用中分区的故障转移'],
  [
    'its restart, until it is in the ISRs of the partitions in use s',
    'rejoin after kill -9, those in use',
    'kill -9 后重新加入，使用中的分区',
  ],
  ['its restart, until it is in every ISR s', 'rejoin after kill -9, all', 'kill -9 后重新加入，全部分区'],
  [
    'its start after that, until it is in every ISR s',
    'rejoin after a clean stop, all',
    '正常停止后重新加入，全部分区',
  ],
  shutdown,
  [
    'restart, until the partitions in use are served s',
    'restart, until those in use are served',
    '重启，直到使用中的分区可用',
  ],
  [
    'restart, until all partitions are in sync s',
    'restart, until all are in sync',
    '重启，直到全部分区同步',
    { headline: restartHeadline },
  ],
  [
    'recovery after kill -9, until all partitions are in sync s',
    'kill -9 of all nodes, until all are in sync',
    '全部节点 kill -9 后，直到全部分区同步',
  ],
  ['reading every record back s', 'reading every record', '读取全部消息'],
];

const writtenRows: readonly ResultRow[] = [
  rows(
    'partitions-compared',
    ['Life cycle', '6,000 written partitions, 3 replicas', '6,000 个有消息的分区，3 副本'],
    ...writtenFigures(9),
  ),
  rows(
    'partitions-written',
    ['Life cycle', '200,000 written partitions, 3 replicas', '200,000 个有消息的分区，3 副本'],
    ...writtenFigures(),
  ),
].flat();

const queueRows: readonly ResultRow[] = rows(
  'queue',
  ['job-queue', 'Jobs', '任务'],
  ['concurrency 1 jobs/s', 'processed at concurrency 1', '并发度为 1 时的处理速率'],
  ['concurrency 10 jobs/s', 'processed at concurrency 10', '并发度为 10 时的处理速率'],
  ['processed jobs/s', 'processed at concurrency 100', '并发度为 100 时的处理速率'],
  ['added jobs/s', 'added, 1,000 at a time', '添加速率，每次 1,000 个'],
  ['p50 us', 'from `add` to the handler, p50', '从 `add` 到处理函数，p50'],
  medianP99('p99 us', 'from `add` to the handler', '从 `add` 到处理函数'),
);

const mirrorRows: readonly ResultRow[] = [
  rows(
    'mirror',
    ['mirror-copying', 'Mirroring 6 partitions', '镜像 6 个分区'],
    rate('MB/s'),
    cpu('CPU s/GB'),
    ['source CPU s/GB', 'CPU time of the source', '源集群的 CPU 时间'],
    p50,
    medianP99('p99 ms', 'end-to-end latency', '端到端延迟'),
  ),
  rows(
    'mirror',
    ['mirror-partitions', 'Mirroring 100,000 partitions', '镜像 100,000 个分区'],
    ['start s', 'until all are `MIRRORING`', '直到全部进入 `MIRRORING`'],
    memory('memory MB'),
    ['idle CPU %', 'idle CPU time, of one core', '空闲时占单个核心的 CPU 时间'],
    ['p99 ms', 'end-to-end p99', '端到端 p99'],
    ['promote s', '`mirror promote`', '`mirror promote`'],
  ),
].flat();

/** Equal CPU time does not mean equal speed, because the brokers use different numbers of threads. Both are shown. */
const ofRequests = [rate('requests/s'), cpu('broker CPU µs/request')];
const ofTask: Labelled[] = [['elapsed ms', 'elapsed time', '耗时'], cpu('broker CPU ms')];
const codecs: Labelled[] = ['LZ4', 'zstd', 'snappy', 'gzip'].map((name) => [name.toLowerCase(), name, name]);
const bySize = ([codec, english, chinese]: Labelled): Labelled[] => [
  [`${codec}-small`, `${english}, small batches`, `${chinese}，小批次`],
  [`${codec}-large`, `${english}, large batches`, `${chinese}，大批次`],
];
const everyday = (load: Labelled, ...figures: Labelled[]): ResultRow[] => rows('everyday', load, ...figures);

const everydayRows: readonly ResultRow[] = [
  everyday(['produce-lz4', 'Produce, LZ4', '生产，LZ4'], ...ofRequests),
  everyday(['log-append-time', 'Produce, `LogAppendTime`', '生产，`LogAppendTime`'], ...ofRequests),
  ...codecs.flatMap(bySize).map(([load, english, chinese]) => {
    return everyday([`recompress-${load}`, `Recompression to ${english}`, `重新压缩为 ${chinese}`], ...ofRequests);
  }),
  everyday(['fetch-small', 'Fetch of old records, 50 × 40 KB', '拉取旧消息，50 × 40 KB'], ...ofRequests),
  everyday(['fetch-large', 'Fetch of old records, 4 × 1 MiB', '拉取旧消息，4 × 1 MiB'], ...ofRequests),
  everyday(['large-records', 'A record of 10 MB', '一条 10 MB 的消息'], ...ofRequests),
  ...[['none', 'uncompressed', '未压缩'] as const, ...codecs].flatMap(bySize).map(([load, english, chinese]) => {
    return everyday([`compact-${load}`, `Compaction, ${english}`, `日志压实，${chinese}`], ...ofTask);
  }),
  everyday(['compact-offsets', 'Compaction of `__consumer_offsets`', '压实 `__consumer_offsets`'], ...ofTask),
  everyday(['retention', 'Retention of 10,000 segments', '按保留策略删除 10,000 个日志段'], ...ofTask),
  everyday(['reassignment', 'Reassignment of 500 MB', '重新分配 500 MB'], ...ofTask),
  everyday(['tls-catch-up', 'A follower catches up with TLS', 'follower 通过 TLS 追赶进度'], ...ofTask),
  everyday(['coordinator-load', 'Loading a million offsets', '加载一百万个位移'], ...ofTask),
  everyday(
    ['tls-acls', 'Metadata and Produce with 10,000 ACLs', '有 10,000 条 ACL 时的 Metadata 和 Produce'],
    ...ofRequests,
  ),
  everyday(['share-group', 'Share group', '共享组'], rate('records/s'), cpu('broker CPU us/record')),
].flat();

const byShards = ([load, english, chinese]: Labelled, ...figures: Labelled[]): ResultRow[] => [
  ...rows('scaling', [`${load}-one`, `${english}, 1 shard`, `${chinese}，1 个分片`], ...figures),
  ...rows('scaling', [`${load}-several`, `${english}, 4 shards`, `${chinese}，4 个分片`], ...figures),
];

export const scalingRows: readonly ResultRow[] = [
  byShards(['produce', 'Produce to 16 partitions', '向 16 个分区生产'], ...ofRequests),
  byShards(['list-offsets', 'List 50 end offsets', '查询 50 个末端位移'], ...ofRequests),
  byShards(['commit-offsets', 'Commit 100 offsets', '提交 100 个位移'], ...ofRequests),
  byShards(['transaction', 'Transaction over 10 partitions', '跨 10 个分区的事务'], ...ofRequests),
  byShards(['mixed', 'A node of a mixed cluster', '混合集群中的一个节点'], perRecord),
].flat();

export const emulatedCores = [2, 4, 8];

/** The only rows that do not come from a real disk, which their labels must say. */
export const hostRows: readonly ResultRow[] = emulatedCores.flatMap((cores, index) =>
  rows(
    'hosts',
    [
      `Hosts with ${cores} cores`,
      `${keyed[0].replace('100', '96')}, a fixed CPU budget on ${cores} cores (emulated, logs in memory)`,
      `${keyed[1].replace('100', '96')}，固定的 CPU 时间分给 ${cores} 个核心（模拟，日志在内存中）`,
    ],
    // The README has the two real cores instead of the two emulated ones.
    having(rate('records/s'), { headline: index === 0 ? undefined : index + 1 }),
    perRecord,
  ),
);

export interface ResultTable {
  /** Names its place on the second results page. */
  readonly marker: string;
  readonly peer: string;
  readonly rows: readonly ResultRow[];
}

export const apacheKafka = 'Apache Kafka';

/** Puts the pooled p99 after each median of the rounds' p99. */
function withPooled(all: readonly ResultRow[]): ResultRow[] {
  return all.flatMap((row) => {
    const { latency, ...rest } = row;
    if (latency === undefined) return [row];
    const median = { ...row, headline: undefined };
    const quantity = { english: `${latency.english}, pooled p99`, chinese: `${latency.chinese}，各轮合并的 p99` };
    return [median, { ...rest, quantity, pooledOf: median }];
  });
}

/** All runs of one table must come from the same commit and machine. */
export const resultTables: readonly ResultTable[] = [
  { marker: 'figures', peer: apacheKafka, rows: withPooled(loadRows) },
  { marker: 'empty partitions', peer: apacheKafka, rows: emptyRows },
  { marker: 'written partitions', peer: apacheKafka, rows: writtenRows },
  { marker: 'everyday work', peer: apacheKafka, rows: everydayRows },
  { marker: 'shards', peer: apacheKafka, rows: scalingRows },
  { marker: 'emulated hosts', peer: apacheKafka, rows: hostRows },
  { marker: 'mirror', peer: 'MirrorMaker 2', rows: withPooled(mirrorRows) },
  { marker: 'job queue', peer: 'BullMQ', rows: withPooled(queueRows) },
];
