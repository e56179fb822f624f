import {
  type CounterName,
  cellStart,
  countedListeners,
  type GaugeName,
  listenerCells,
  scalarCell,
} from './cell-layout.ts';
import { nativeHistogram, sumScalar } from './collect-traffic.ts';
import type { Exposition } from './exposition.ts';
import { type MetricsSource, runningShards } from './metrics-source.ts';
import type { Sums } from './recent-sums.ts';
import { sumKey } from './thread-sums.ts';

export function collectShards(out: Exposition, source: MetricsSource, sums: Sums): void {
  const { node } = source;
  out.single('millrace_shards', runningShards(source));
  out.single('millrace_shards_max', source.shards);
  out.single('millrace_shards_in_use', node.get('shardsInUse'));
  out.single('millrace_shard_handoffs_total', node.get('handoffs'));
  out.single('millrace_shard_failed_handoffs_total', node.get('failedHandoffs'));
  out.begin('millrace_shard_load');
  eachShard(source, (shard) => out.sample(node.getShardField(shard, 'load'), shard));
  out.begin('millrace_shard_saturation');
  eachShard(source, (shard) => out.sample(node.getShardField(shard, 'saturation'), shard));
  counter(out, source, 'millrace_shard_busy_seconds_total', 'busyMs', 1 / 1000);
  counter(out, source, 'millrace_shard_idle_seconds_total', 'idleMs', 1 / 1000);
  out.begin('millrace_shard_turn_duration_seconds');
  eachShard(source, (shard, cells) => nativeHistogram(out, cells.subarray(cellStart.turnTimes), String(shard)));
  out.begin('millrace_shard_pulse_age_seconds');
  eachShard(source, (shard) => out.sample(node.getShardField(shard, 'lateMs') / 1000, shard));
  out.begin('millrace_shard_restarts_total');
  eachShard(source, (shard) => out.sample(node.getShardField(shard, 'deaths'), shard));
  out.begin('millrace_copied_bytes_total');
  eachShard(source, (shard, cells) => {
    out.sample(cells[scalarCell.copiedProduceBytes]!, shard, 'in');
    out.sample(cells[scalarCell.copiedFetchBytes]!, shard, 'out');
  });
  collectMemory(out, source);
  gauge(out, source, 'millrace_ring_credits_outstanding', 'creditsOutstanding');
  gauge(out, source, 'millrace_ring_fill', 'fullestRing');
  gauge(out, source, 'millrace_requests_in_flight', 'requestsInFlight');
  gauge(out, source, 'millrace_requests_waiting', 'waiting');
  gauge(out, source, 'millrace_open_partitions', 'openPartitions');
  gauge(out, source, 'millrace_index_cache_bytes', 'indexBytes');
  gauge(out, source, 'millrace_producer_state_entries', 'producerEntries');
  gauge(out, source, 'millrace_producer_state_bytes', 'producerBytes');
  counter(out, source, 'millrace_producer_state_evictions_total', 'evictedProducers', 1);
  counter(out, source, 'millrace_producer_state_refusals_total', 'refusedProducers', 1);
  gauge(out, source, 'millrace_delayed_records', 'delayedRecords');
  gauge(out, source, 'millrace_retry_dead_letters_waiting', 'retryDeadLetters');
  out.single('millrace_schema_topic_refused', maxOfGauge(source, 'schemaTopicRefused'));
  const waitingFetches = sumGauge(source, 'fetchCalls');
  out.begin('kafka_server_delayedoperationpurgatory_purgatorysize').sample(waitingFetches, 'Fetch');
  out.sample(sumGauge(source, 'shareFetches'), 'ShareFetch');
  out.single('kafka_server_fetchsessioncache_numincrementalfetchsessions', sumGauge(source, 'fetchSessions'));
  out.single(
    'kafka_server_fetchsessioncache_incrementalfetchsessionevictionspersec',
    sumGauge(source, 'evictedFetchSessions'),
  );
  out.single('kafka_network_requestchannel_requestqueuesize', sumGauge(source, 'waiting'));
  collectReplication(out, source);
  collectJournals(out, source);
  const loop = source.recent.since(sumKey.loop, sums.get(sumKey.loop)!);
  const idle = loop[1]! / (loop[0]! + loop[1]!);
  if (!Number.isNaN(idle)) {
    out.single('kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent', idle);
    out.single('kafka_network_socketserver_networkprocessoravgidle_percent', idle);
  }
  collectConnections(out, source);
}

function collectJournals(out: Exposition, source: MetricsSource): void {
  out.begin('millrace_journal_sync_duration_seconds');
  eachShard(source, (shard, cells) => nativeHistogram(out, cells.subarray(cellStart.journalTimes), String(shard)));
  gauge(out, source, 'millrace_journal_size_bytes', 'journalBytes');
  gauge(out, source, 'millrace_journal_used_bytes', 'journalUsedBytes');
  counter(out, source, 'millrace_journal_written_bytes_total', 'journalWrittenBytes', 1);
  counter(out, source, 'millrace_journal_checkpoint_syncs_total', 'journalCheckpoints', 1);
  counter(out, source, 'millrace_journal_overflows_total', 'journalOverflows', 1);
  out.single('millrace_journal_losses_total', maxOfGauge(source, 'journalLosses'));
}

function collectReplication(out: Exposition, source: MetricsSource): void {
  out.single('kafka_server_brokertopicmetrics_replicationbytesin_total', sumScalar(source, 'copiedBytes'));
  out.single('kafka_server_brokertopicmetrics_replicationbytesout_total', sumScalar(source, 'replicatedBytes'));
  out.single('kafka_server_replicamanager_isrshrinks_total', sumScalar(source, 'isrShrinks'));
  out.single('kafka_server_replicamanager_isrexpands_total', sumScalar(source, 'isrExpands'));
  out.single('kafka_server_replicamanager_failedisrupdates_total', sumScalar(source, 'failedIsrUpdates'));
  out.single('millrace_damaged_logs_total', sumScalar(source, 'damagedLogs'));
  out.single('millrace_abandoned_ranges_total', sumScalar(source, 'abandonedRanges'));
  if (source.shards > 0) out.single('millrace_waiting_partitions', sumGauge(source, 'waitingPartitions'));
  out.single('millrace_scrubbed_bytes_total', sumScalar(source, 'scrubbedBytes'));
  out.single('millrace_corrupt_ranges_total', sumScalar(source, 'corruptRanges'));
  out.single('millrace_repaired_ranges_total', sumScalar(source, 'repairedRanges'));
  out.single('millrace_unrepaired_ranges', sumGauge(source, 'unrepairedRanges'));
  out.single('millrace_corrupt_replica_fetches_total', sumScalar(source, 'corruptReplicaFetches'));
  out.single('millrace_refused_truncations_total', sumScalar(source, 'refusedTruncations'));
  out.single('kafka_server_leaderreplication_byte_rate', source.throttled.leader());
  out.single('kafka_server_followerreplication_byte_rate', source.throttled.follower());
  out.single('millrace_stalled_replicas', sumGauge(source, 'stalledReplicas'));
  out.single('kafka_server_replicafetchermanager_maxlag', maxOfGauge(source, 'replicaMaxLag'));
}

export function collectCleaner(out: Exposition, source: MetricsSource): void {
  const manager = 'kafka_log_logcleanermanager_';
  out.single(`${manager}max_dirty_percent`, maxOfGauge(source, 'dirtiestPercent'));
  out.single(`${manager}uncleanable_partitions_count`, sumGauge(source, 'uncleanableLogs'));
  out.single(`${manager}time_since_last_run_ms`, maxOfGauge(source, 'cleanerLookAgeMs'));
}

function collectMemory(out: Exposition, source: MetricsSource): void {
  const classes = ['ingress', 'fetch', 'replication', 'control'] as const;
  out.begin('millrace_arena_used_bytes');
  eachShard(source, (shard, cells) => {
    for (const one of classes) out.sample(cells[scalarCell[`${one}Bytes`]]!, shard, one);
  });
  gauge(out, source, 'millrace_arena_chunks', 'chunks');
  out.begin('millrace_arena_slabs');
  eachShard(source, (shard, cells) => {
    out.sample(cells[scalarCell.slabs]! - cells[scalarCell.freeSlabs]!, shard, 'used');
    out.sample(cells[scalarCell.freeSlabs]!, shard, 'free');
  });
  gauge(out, source, 'millrace_heap_request_bytes', 'heapBytes');
}

function collectConnections(out: Exposition, source: MetricsSource): void {
  const { accepted, closed } = listenerCells;
  const metric = 'kafka_server_socket_server_metrics_connection';
  out.begin(`${metric}_count`);
  eachListener(source, (cells, at, labels) => out.sample(cells[at + accepted]! - cells[at + closed]!, ...labels));
  out.begin(`${metric}_creation_total`);
  eachListener(source, (cells, at, labels) => out.sample(cells[at + accepted]!, ...labels));
  out.begin(`${metric}_close_total`);
  eachListener(source, (cells, at, labels) => out.sample(cells[at + closed]!, ...labels));
  out.single('millrace_connections_refused_total', sumScalar(source, 'refusedConnections'));
  out.begin('millrace_authentications_total');
  out.sample(sumScalar(source, 'authentications'), 'accepted');
  out.sample(sumScalar(source, 'failedAuthentications'), 'refused');
}

/**
 * Visits each listener's connection counters on each thread. A thread corresponds to a network processor in Apache
 * Kafka.
 */
function eachListener(
  { threads, listeners }: MetricsSource,
  visit: (cells: Float64Array, at: number, labels: readonly [string, number]) => void,
): void {
  listeners.slice(0, countedListeners).forEach((listener, index) => {
    const at = cellStart.listeners + index * listenerCells.each;
    threads.forEach((cells, thread) => {
      if (cells[at + listenerCells.accepted]! > 0) visit(cells, at, [listener, thread]);
    });
  });
}

function eachShard(source: MetricsSource, visit: (shard: number, cells: Float64Array) => void): void {
  for (let shard = 0; shard < runningShards(source); shard++) visit(shard, source.threads[shard]!);
}

function counter(out: Exposition, source: MetricsSource, metric: string, name: CounterName, factor: number): void {
  out.begin(metric);
  eachShard(source, (shard, cells) => out.sample(cells[scalarCell[name]]! * factor, shard));
}

function gauge(out: Exposition, source: MetricsSource, metric: string, name: GaugeName): void {
  out.begin(metric);
  eachShard(source, (shard, cells) => out.sample(cells[scalarCell[name]]!, shard));
}

function maxOfGauge(source: MetricsSource, name: GaugeName): number {
  let max = 0;
  eachShard(source, (_shard, cells) => {
    max = Math.max(max, cells[scalarCell[name]]!);
  });
  return max;
}

export function sumGauge({ threads }: MetricsSource, name: GaugeName): number {
  return threads.reduce((sum, cells) => sum + cells[scalarCell[name]]!, 0);
}
