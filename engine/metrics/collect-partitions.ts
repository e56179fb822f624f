import { minIsr } from '../base/min-isr.ts';
import type { Exposition } from './exposition.ts';
import type { PartitionStats } from './metadata-reader.ts';
import type { MetricsSource } from './metrics-source.ts';

interface PartitionTotals {
  all: number;
  led: number;
  replicas: number;
  underReplicated: number;
  underMinIsr: number;
  atMinIsr: number;
  leaderless: number;
  imbalanced: number;
  offline: number;
}

interface LogSample {
  readonly topic: string;
  readonly partition: number;
  readonly start: number;
  readonly end: number;
  /** Negative: unknown, because the log was not opened yet. */
  readonly bytes: number;
  /** Negative: there is no limit. */
  readonly retentionBytes: number;
  /** Null: another node leads the partition. */
  readonly highWatermark: number | null;
}

/**
 * Writes the metrics that come from one pass over the partitions, such as under-replicated, under-min-ISR and offline
 * partitions.
 */
export function collectPartitions(out: Exposition, source: MetricsSource): void {
  const totals: PartitionTotals = {
    all: 0,
    led: 0,
    replicas: 0,
    underReplicated: 0,
    underMinIsr: 0,
    atMinIsr: 0,
    leaderless: 0,
    imbalanced: 0,
    offline: 0,
  };
  const logs: LogSample[] = [];
  let leftOut = 0;
  const { runtime } = source.metadata;
  source.reader.forEachPartition((row, facts) => {
    add(totals, facts, source);
    const directory = runtime.logDirectory(row);
    if (directory < 0) return;
    const isOffline = runtime.isUnusable(row) || source.directories[directory]?.isOnline() === false;
    if (facts.isReplica && isOffline) totals.offline += 1;
    if (logs.length >= source.maxPartitions) {
      leftOut += 1;
      return;
    }
    const topic = source.reader.topic(facts.topicRow);
    if (topic === undefined) return;
    logs.push({
      topic: topic.name,
      partition: facts.partition,
      start: runtime.logStartOffset(row),
      end: runtime.logEndOffset(row),
      bytes: runtime.sizeBytes(row),
      retentionBytes: topic.retentionBytes ?? source.node.get('retentionBytes'),
      highWatermark: facts.leader === source.nodeId ? runtime.highWatermark(row) : null,
    });
  });
  let topics = 0;
  source.metadata.topics.forEachTopic(() => {
    topics += 1;
  });
  out.single('kafka_controller_kafkacontroller_globaltopiccount', topics);
  writeTotals(out, totals);
  writeLogs(out, logs);
  out.single('millrace_partitions_omitted', leftOut);
}

function add(totals: PartitionTotals, facts: PartitionStats, source: MetricsSource): void {
  const { nodeId, node } = source;
  const { leader, replicas, inSync } = facts;
  totals.all += 1;
  if (facts.isReplica) totals.replicas += 1;
  // A fenced broker remains the leader if it hosts the only replica.
  if (leader < 0 || node.isFencedBroker(leader)) totals.leaderless += 1;
  if (!facts.isPreferred) totals.imbalanced += 1;
  if (leader !== nodeId) return;
  totals.led += 1;
  // A replica that is being added does not make the partition under-replicated (KIP-352).
  if (inSync < replicas - facts.adding) totals.underReplicated += 1;
  const minimum = minIsrOf(facts, source);
  if (inSync < minimum) totals.underMinIsr += 1;
  else if (inSync === minimum) totals.atMinIsr += 1;
}

export function minIsrOf({ topicRow, replicas, pending }: PartitionStats, { node, reader }: MetricsSource): number {
  return minIsr(
    reader.topic(topicRow)?.minInsyncReplicas ?? (node.get('minInsyncReplicas') || null),
    replicas,
    pending,
  );
}

function writeTotals(out: Exposition, totals: PartitionTotals): void {
  const replica = (name: string, value: number): Exposition => out.single(`kafka_server_replicamanager_${name}`, value);
  replica('leadercount', totals.led);
  replica('partitioncount', totals.replicas);
  replica('underreplicatedpartitions', totals.underReplicated);
  replica('underminisrpartitioncount', totals.underMinIsr);
  replica('atminisrpartitioncount', totals.atMinIsr);
  replica('offlinereplicacount', totals.offline);
  out.single('kafka_controller_kafkacontroller_globalpartitioncount', totals.all);
  out.single('kafka_controller_kafkacontroller_offlinepartitionscount', totals.leaderless);
  out.single('kafka_controller_kafkacontroller_preferredreplicaimbalancecount', totals.imbalanced);
}

function writeLogs(out: Exposition, logs: readonly LogSample[]): void {
  out.begin('kafka_log_log_size');
  for (const { topic, partition, bytes } of logs) if (bytes >= 0) out.sample(bytes, topic, partition);
  out.begin('kafka_log_log_retentionsizein_percent');
  for (const { topic, partition, bytes, retentionBytes } of logs) {
    if (bytes >= 0) out.sample(retentionBytes > 0 ? Math.floor((100 * bytes) / retentionBytes) : 0, topic, partition);
  }
  out.begin('kafka_topic_partition_current_offset');
  for (const { topic, partition, highWatermark } of logs) {
    if (highWatermark !== null) out.sample(highWatermark, topic, partition);
  }
  out.begin('kafka_log_log_logstartoffset');
  for (const { topic, partition, start } of logs) out.sample(start, topic, partition);
  out.begin('kafka_log_log_logendoffset');
  for (const { topic, partition, end } of logs) out.sample(end, topic, partition);
}
