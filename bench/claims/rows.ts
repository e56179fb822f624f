/** Published claims about Apache Kafka's speed, and the figures that check them here. */

export interface ClaimRow {
  readonly figure: string;
  readonly label: string;
}

export interface Claim {
  /** The results are called `claim NAME`, and on a disk `claim NAME disk`. */
  readonly name: string;
  /** The heading above the charts of these claims. */
  readonly group: string;
  readonly rows: readonly ClaimRow[];
  /** The published figure. It comes from other machines, so only ratios are comparable. */
  readonly published?: string;
}

const row = (figure: string, label: string): ClaimRow => ({ figure, label });

const producers = 'Three nodes: 100-byte records in batches of 8 KB, 6 partitions';
const latencies = 'One node: end-to-end latency at a fixed rate, from when a record was due (less is better)';
const manyConnections = 'One node: 5,000 one-record requests/s over few or many connections (less is better)';
const codecs = 'One node: 64 KB batches by codec';
const safety = 'One node: fsync for each message, and transactions';
const changes = 'Brokers that come, go and die (less is better)';
const linkedIn = (value: string): string => `LinkedIn, 2014: ${value} records/s`;

const producer = (name: string, label: string, value: string): Claim => ({
  name,
  group: producers,
  rows: [row('records/s', label)],
  published: linkedIn(value),
});

const latency = (rate: number): Claim => ({
  name: `latency-${rate}`,
  group: latencies,
  rows: [
    row('p50 us', `end-to-end latency at ${rate.toLocaleString('en')} records/s, median`),
    row('p99 us', 'the same, p99'),
    row('p99.9 us', 'the same, p99.9'),
  ],
  // LinkedIn did not publish the rate.
  ...(rate === 2000 ? { published: 'LinkedIn, 2014: 2 ms; 99 %: 3 ms; 99.9 %: 14 ms' } : {}),
});

const connections = (count: number): Claim => ({
  name: `connections-${count}`,
  group: manyConnections,
  rows: [row('p99 us', `5,000 requests/s over ${count.toLocaleString('en')} connections, p99`)],
});

const codec = (name: string): Claim => ({
  name: `codec-${name}`,
  group: codecs,
  rows: [row('records/s', `64 KB batches, ${name}`)],
});

export const claims: readonly Claim[] = [
  {
    name: 'streams',
    group: 'One node: 4 producers and 4 consumers at once',
    rows: [
      row('produced MB/s', '4 producers, 100 partitions, 1 KB records'),
      row('consumed MB/s', '4 consumers at the same time'),
    ],
    published: 'Confluent, 2020: 605 MB/s on three nodes',
  },
  ...[500, 2000, 10_000].map(latency),
  ...[4, 100, 1000, 5000].map(connections),
  ...['gzip', 'snappy', 'lz4', 'zstd'].map(codec),
  {
    name: 'flush',
    group: safety,
    rows: [row('requests/s', 'flush.messages=1, one record per request')],
  },
  {
    name: 'transactions',
    group: safety,
    rows: [row('transactions/s', 'transactions of one record')],
  },
  {
    name: 'transactions-100',
    group: safety,
    rows: [row('transactions/s', 'transactions of 100 records over 10 partitions')],
  },
  producer('producer', 'one producer, one replica', '821,557'),
  producer('producer-acks-1', 'one producer, three replicas, acks=1', '786,980'),
  producer('producer-acks-all', 'one producer, three replicas, acks=all', '421,823'),
  producer('producers-3', 'three producers, three replicas, acks=1', '2,024,032'),
  producer('consumer', 'one consumer', '940,521'),
  producer('consumers-3', 'three consumers', '2,615,968'),
  {
    name: 'controller-killed',
    group: changes,
    rows: [row('controller killed, topic made ms', 'active controller killed, until a topic is created')],
  },
  {
    name: 'leader-killed',
    group: changes,
    rows: [row('leader killed, produced ms', 'leader killed, until a write succeeds')],
  },
  {
    name: 'growth',
    group: changes,
    rows: [
      row('half moved s', 'broker started, until it leads half of 100 partitions (0.5 GB)'),
      row('emptied and gone s', 'the same broker emptied, stopped and unregistered'),
    ],
  },
];

/** The name under which a claim's results are stored. */
export function workloadOf({ name }: Claim, isOnDisk: boolean): string {
  return `claim ${name}${isOnDisk ? ' disk' : ''}`;
}
