import type { ProcessStats } from '../base/process-stats.ts';
import { histogramCell } from './cell-layout.ts';
import { countAll, summary, sumScalar } from './collect-traffic.ts';
import type { Exposition } from './exposition.ts';
import { bucketCount, lowerBoundUs } from './latency-buckets.ts';
import type { MetricsMoment, MetricsSource } from './metrics-source.ts';
import type { Sums } from './recent-sums.ts';
import { sumKey } from './thread-sums.ts';

const controller = 'kafka_controller_kafkacontroller_';
const ioCounters = ['read_bytes', 'write_bytes', 'cancelled_write_bytes', 'rchar', 'wchar', 'syscr', 'syscw'];
const raft = 'kafka_server_raft_metrics_';
const strimziRaft = 'kafka_server_raftmetrics_';
const strimziChannel = 'kafka_server_raftchannelmetrics_';

export function collectNode(out: Exposition, source: MetricsSource, sums: Sums, moment: MetricsMoment): void {
  const { node } = source;
  out.begin('millrace_build').sample(1, source.version, source.nodeId, source.clusterId);
  out.single('kafka_server_kafkaserver_brokerstate', node.get('brokerState'));
  out.single('kafka_server_broker_metadata_metrics_last_applied_record_offset', node.get('publishedOffset'));
  const isActive = node.get('isActiveController') === 1;
  const timestampMs = node.get('imageTimestampMs');
  out.single(`${controller}activecontrollercount`, Number(isActive));
  out.single('kafka_controller_controllerstats_uncleanleaderelections_total', node.get('uncleanElections'));
  out.single(`${controller}activebrokercount`, node.get('activeBrokers'));
  out.single(`${controller}fencedbrokercount`, node.get('fencedBrokers'));
  out.single(`${controller}lastappliedrecordoffset`, node.get('imageOffset'));
  out.single(`${controller}lastappliedrecordtimestamp`, timestampMs);
  out.single(
    `${controller}lastappliedrecordlagms`,
    isActive ? 0 : Math.max(0, Math.round(moment.wallMs - timestampMs)),
  );
  out.single(`${controller}lastcommittedrecordoffset`, node.get('raftHighWatermark') - 1);
  out.single('millrace_controller_without_vote', Math.max(node.get('lacksVote'), node.get('hasMetadataLoss')));
  if (source.machine && node.get('isVoter') === 1) out.begin('millrace_voter_machine').sample(1, source.machine);
  out.single(`${controller}metadataerrorcount`, sumScalar(source, 'metadataErrors'));
  out.single('millrace_metadata_lost', node.get('hasLostMetadata'));
  out.single('millrace_broker_without_controller', node.get('lacksController'));
  out.begin('millrace_peer_failures_total');
  out.sample(sumScalar(source, 'failedNodeRequests'), 'node');
  out.sample(sumScalar(source, 'failedProviderRequests'), 'identity_provider');
  const failedRenewals = source.tier?.()?.failedRenewals;
  if (failedRenewals !== undefined) out.sample(failedRenewals, 's3_credentials');
  out.begin('millrace_certificate_expiry_timestamp_seconds');
  for (const { listener, store, subject, serial, notAfterMs } of source.certificates?.() ?? []) {
    out.sample(notAfterMs / 1000, listener, store, subject, serial);
  }
  collectRaft(out, source, sums);
}

function collectRaft(out: Exposition, { node, recent }: MetricsSource, sums: Sums): void {
  out.begin(`${raft}current_state`).sample(1, node.raftRole);
  out.begin(`${strimziRaft}current_state`).sample(1, node.raftRole);
  const both = (name: string, value: number) => out.single(raft + name, value).single(strimziRaft + name, value);
  both('current_leader', node.get('raftLeader'));
  both('current_epoch', node.get('raftEpoch'));
  both('high_watermark', node.get('raftHighWatermark'));
  both('log_end_offset', node.get('raftEndOffset'));
  out.single(`${strimziRaft}current_vote`, node.get('raftVote'));
  both('append_records_rate', node.get('raftAppendRate'));
  both('fetch_records_rate', node.get('raftFetchRate'));
  out.single(`${strimziChannel}request_total`, node.get('raftRequests'));
  out.single(`${strimziChannel}response_total`, node.get('raftResponses'));
  out.single(`${strimziChannel}outgoing_byte_total`, node.get('raftSentBytes'));
  out.single(`${strimziChannel}incoming_byte_total`, node.get('raftReceivedBytes'));
  if (node.raftRole === 'leader') {
    out.single(`${raft}number_of_voters`, node.get('raftVoters'));
    out.single(`${raft}number_of_observers`, node.get('raftObservers'));
    out.single('millrace_unresponsive_voters', node.get('silentVoters'));
  }
  const times = sums.get(sumKey.commitTimes);
  if (times === undefined) return;
  const lately = recent.since(sumKey.commitTimes, times);
  both('commit_latency_avg', lately[histogramCell.sumMs]! / countAll(lately));
  out.single(`${raft}commit_latency_max`, longestMs(lately));
}

/** The upper bound of the highest non-empty bucket. */
export function longestMs(times: Float64Array): number {
  for (let bucket = bucketCount - 1; bucket >= 0; bucket--) {
    if (times[bucket]! > 0) return lowerBoundUs(bucket + 1) / 1000;
  }
  return Number.NaN;
}

export function collectLogs(out: Exposition, source: MetricsSource, sums: Sums): void {
  const { directories } = source;
  out.single('kafka_log_logmanager_offlinelogdirectorycount', directories.filter((one) => !one.isOnline()).length);
  out.begin('kafka_log_logmanager_logdirectoryoffline');
  for (const directory of directories) out.sample(Number(!directory.isOnline()), directory.path);
  const spaces = directories.map((directory) => ({ path: directory.path, space: directory.space() }));
  out.begin('millrace_log_directory_total_bytes');
  for (const { path, space } of spaces) if (space !== undefined) out.sample(space.totalBytes, path);
  out.begin('millrace_log_directory_usable_bytes');
  for (const { path, space } of spaces) if (space !== undefined) out.sample(space.usableBytes, path);
  const monitored = directories.flatMap(({ path, health, isOnline }) => (health && isOnline() ? { path, health } : []));
  out.begin('millrace_log_directory_full');
  for (const { path, health } of monitored) out.sample(Number(health.isFull), path);
  out.begin('millrace_log_directory_hung');
  for (const { path, health } of monitored) out.sample(Number(health.isHung), path);
  out.begin('millrace_log_directory_logs');
  for (const directory of directories) out.sample(directory.logs(), directory.path);
  const flushes = sums.get(sumKey.flushTimes);
  if (flushes === undefined) return;
  summary(out.begin('kafka_log_logflushstats_logflushrateandtimems'), source, flushes, sumKey.flushTimes, []);
}

export function collectProcess(out: Exposition, facts: ProcessStats): void {
  out.single('process_cpu_seconds_total', facts.cpuSeconds);
  out.single('process_resident_memory_bytes', facts.residentBytes);
  if (facts.openFiles !== undefined) out.single('process_open_fds', facts.openFiles);
  out.single('process_max_fds', facts.maxOpenFiles);
  out.single('process_start_time_seconds', facts.startedAtSeconds);
  for (const name of ioCounters) {
    const value = facts.io.get(name);
    if (value !== undefined) out.single(`kafka_server_kafkaserver_linux_disk_${name}`, value);
  }
}

export function collectTelemetry(out: Exposition, { clients, exports }: MetricsSource): void {
  out.begin('millrace_client_pushes_total');
  for (const [result, count] of Object.entries(clients?.pushes ?? {})) out.sample(count, result);
  out.begin('millrace_otlp_exports_total');
  for (const [result, count] of Object.entries(exports ?? {})) out.sample(count, result);
}
