import type { Exposition } from './exposition.ts';
import { aggregateLag, type GroupLag, type LagReport, type PartitionLag } from './lag.ts';
import type { MetricsSource } from './metrics-source.ts';

interface LagSample {
  readonly labels: readonly (string | number)[];
  readonly isShare: boolean;
  readonly offset: number;
  readonly records: number | null;
  readonly seconds: number | null;
}

type LagSamples = Readonly<Record<'groups' | 'topics' | 'partitions', readonly LagSample[]>>;

/**
 * Writes consumer lag. The number of per-partition and per-topic samples is limited, keeping those with the highest
 * lag. Totals cover all partitions.
 */
export function collectLag(out: Exposition, source: MetricsSource, { groups, leftOut }: LagReport): void {
  const { maxPartitions, lagNames, clusterId } = source;
  const partitions = groups.flatMap((group) =>
    group.partitions.map((each) => sampleOf(group, [each], each.topic, each.partition)),
  );
  const topics = groups.flatMap((group) =>
    [...Map.groupBy(group.partitions, ({ topic }) => topic)].map(([topic, own]) => sampleOf(group, own, topic)),
  );
  const all: LagSamples = {
    groups: groups.map((group) => sampleOf(group, group.partitions)),
    topics: withLargestLag(topics, maxPartitions),
    partitions: withLargestLag(partitions, maxPartitions),
  };
  const [consumers, shares] = [filterByType(all, false), filterByType(all, true)];
  if (lagNames.includes('kafka_exporter')) collectAsExporter(out, consumers, groups);
  if (lagNames.includes('burrow')) collectAsBurrow(out, consumers, clusterId);
  write(out, 'kafka_consumergroup_lag_seconds', consumers.partitions, 'seconds');
  write(out, 'kafka_consumergroup_max_lag_seconds', consumers.groups, 'seconds');
  write(out, 'kafka_sharegroup_lag', shares.partitions, 'records');
  write(out, 'kafka_sharegroup_lag_sum', shares.topics, 'records');
  write(out, 'kafka_sharegroup_lag_seconds', shares.partitions, 'seconds');
  write(out, 'kafka_sharegroup_max_lag_seconds', shares.groups, 'seconds');
  out.single('millrace_lag_offsets_omitted', leftOut);
  out.single('millrace_lag_offsets_unknown', partitions.filter(({ records }) => records === null).length);
  out.single('millrace_lag_samples_omitted', partitions.length - all.partitions.length);
}

function collectAsExporter(out: Exposition, { topics, partitions }: LagSamples, groups: readonly GroupLag[]): void {
  write(out, 'kafka_consumergroup_lag', partitions, 'records');
  write(out, 'kafka_consumergroup_lag_sum', topics, 'records');
  write(out, 'kafka_consumergroup_current_offset', partitions, 'offset');
  write(out, 'kafka_consumergroup_current_offset_sum', topics, 'offset');
  out.begin('kafka_consumergroup_members');
  for (const { group, isShare, members } of groups) if (!isShare && members !== null) out.sample(members, group);
}

function collectAsBurrow(out: Exposition, { groups, partitions }: LagSamples, cluster: string): void {
  write(out, 'burrow_kafka_consumer_lag_total', groups, 'records', cluster);
  write(out, 'burrow_kafka_consumer_partition_lag', partitions, 'records', cluster);
  write(out, 'burrow_kafka_consumer_current_offset', partitions, 'offset', cluster);
}

function write(
  out: Exposition,
  name: string,
  samples: readonly LagSample[],
  field: 'offset' | 'records' | 'seconds',
  ...first: readonly string[]
): void {
  out.begin(name);
  for (const { labels, [field]: value } of samples) if (value !== null) out.sample(value, ...first, ...labels);
}

function sampleOf(
  { group, isShare }: GroupLag,
  partitions: readonly PartitionLag[],
  ...place: LagSample['labels']
): LagSample {
  const offset = partitions.reduce((sum, each) => sum + each.offset, 0);
  return { labels: [group, ...place], isShare, offset, ...aggregateLag(partitions) };
}

function withLargestLag(samples: readonly LagSample[], max: number): readonly LagSample[] {
  return samples.length <= max
    ? samples
    : samples.toSorted((a, b) => (b.records ?? 0) - (a.records ?? 0)).slice(0, max);
}

function filterByType({ groups, topics, partitions }: LagSamples, isShare: boolean): LagSamples {
  const of = (samples: readonly LagSample[]): LagSample[] => samples.filter((sample) => sample.isShare === isShare);
  return { groups: of(groups), topics: of(topics), partitions: of(partitions) };
}
