/** The figures of docs/reference/performance.md, each with its aim. */
import { lowerIsBetter } from '../../bench/figures.ts';
import { firstContact, isCold, type Run } from './runs.ts';

export interface OverviewRow {
  readonly label: string;
  readonly workload: string;
  readonly figure: string;
  /** The ratio that is aimed at. */
  readonly aim?: number;
  /** By default Apache Kafka. `one node`: what three replicas store, against Millrace's `produce-64k`. */
  readonly against?: 'sink' | 'one node';
  /** An older workload of the same load, whose result is shown until this one has its own. */
  readonly standIn?: string;
  /** Its name in a chart, if it has a bar there. */
  readonly bar?: string;
}

const row = (label: string, workload: string, figure: string, more: Partial<OverviewRow> = {}): OverviewRow => ({
  label,
  workload,
  figure,
  ...more,
});
const codec = (name: string): OverviewRow =>
  row(`${name} batches`, `produce batch=64k codec=${name}`, 'records/s', {
    aim: 2,
    standIn: `claim codec-${name}`,
    bar: `${name} batches`,
  });
export const highestRate = 'openmessaging max-rate-1-topic-16-partitions-1kb kafka-throughput';
export const fixedRate = 'openmessaging 1-topic-16-partitions-1kb kafka-latency';

export const overviewRows: readonly OverviewRow[] = [
  row('processor time, 64 KB batches', 'produce-64k', 'broker CPU s/GB', { bar: 'processor time for a GB' }),
  row('memory after load', 'memory', 'after load MB', { bar: 'memory after load' }),
  row('start', 'start', 'warm ms', { bar: 'start' }),
  row('end to end at 2,000 records/s, p99', 'latency', 'p99 us', { aim: 0.5, bar: 'end to end, p99' }),
  row('end to end at 2,000 records/s, p99.9', 'latency', 'p99.9 us', { aim: 0.5, bar: 'end to end, p99.9' }),
  row('processor time, 10,000 group members', 'groups-10000-consumer', 'broker CPU ms', {
    aim: 0.15,
    bar: 'processor time for groups',
  }),
  row('64 KB batches', 'produce-64k', 'MB/s', { aim: 3.5, bar: '64 KB batches' }),
  row('64 KB batches, against the sink that stores', 'produce-64k sink=stores', 'MB/s', { aim: 0.75, against: 'sink' }),
  row('1 MB batches', 'produce-1m', 'MB/s', { aim: 1.5, bar: '1 MB batches' }),
  row('1 MB batches, p99', 'produce-1m', 'p99 us', { aim: 0.7, bar: '1 MB batches, p99' }),
  row('1 MB batches on a disk', 'produce-1m disk', 'MB/s', { aim: 1.5, bar: '1 MB batches on a disk' }),
  row('1 MB batches on a disk, p99', 'produce-1m disk', 'p99 us', { aim: 0.7, bar: '1 MB batches on a disk, p99' }),
  codec('lz4'),
  codec('zstd'),
  row('one record a request', 'produce-1', 'requests/s', { bar: 'one record a request' }),
  row('one record a request, against the sink', 'produce-1', 'requests/s', { aim: 0.55, against: 'sink' }),
  row('fetch', 'fetch sink=stores', 'MB/s', { bar: 'fetch' }),
  row('fetch, against the sink that stores', 'fetch sink=stores', 'MB/s', { aim: 0.92, against: 'sink' }),
  row('three nodes, acks=all, 64 KB', 'cluster-produce-64k', 'MB/s', { aim: 3, bar: 'three nodes, acks=all' }),
  row('their three copies, against one node', 'cluster-produce-64k', 'MB/s', { aim: 0.5, against: 'one node' }),
  row("Apache Kafka's Java producer", 'java-produce', 'records/s', { bar: 'Java producer' }),
  row("Apache Kafka's Java consumer", 'java-fetch', 'records/s', { bar: 'Java consumer' }),
  row('OpenMessaging, highest rate', highestRate, 'records/s', { bar: 'OpenMessaging' }),
  row('OpenMessaging, highest rate on a disk', `${highestRate} disk`, 'records/s'),
  row('OpenMessaging, end to end, p99', fixedRate, 'p99 ms', { bar: 'OpenMessaging, p99' }),
  row('OpenMessaging, end to end on a disk, p99', `${fixedRate} disk`, 'p99 ms'),
];

export interface Comparison {
  readonly row: OverviewRow;
  readonly run: Run;
  readonly ours: number;
  readonly other: number;
  /** Null beside a cold Apache Kafka. */
  readonly fair: number | null;
  /** At first contact, or of a whole run beside a cold Apache Kafka. */
  readonly cold: number | null;
}

const replicas = 3;

/** Null if it was not measured. `newest`: the run that stands for each workload. */
export function comparisonOf(row: OverviewRow, newest: ReadonlyMap<string, Run>): Comparison | null {
  const { figure, against } = row;
  const run = newest.get(row.workload) ?? newest.get(row.standIn ?? '');
  const side = against === 'one node' ? newest.get('produce-64k')?.summary.ours : run?.summary[against ?? 'peer'];
  const [own, other] = [run?.summary.ours?.[figure]?.median, side?.[figure]?.median];
  if (run === undefined || own === undefined || other === undefined) return null;
  const ours = against === 'one node' ? replicas * own : own;
  if (against !== undefined) return { row, run, ours, other, fair: ours / other, cold: null };
  if (isCold(run)) return { row, run, ours, other, fair: null, cold: ours / other };
  return { row, run, ours, other, fair: ours / other, cold: firstContact(run, figure) };
}

/** How many times better a ratio is than another one. */
export function leadOver({ figure }: OverviewRow, ratio: number, other = 1): number {
  return lowerIsBetter(figure) ? other / ratio : ratio / other;
}
