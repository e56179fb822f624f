import { assert } from '../base/assert.ts';

export type MetricType = 'counter' | 'gauge' | 'histogram' | 'summary' | 'info';

export interface MetricDefinition {
  /** The name of its samples: counters end in `_total`, infos in `_info`. */
  readonly name: string;
  readonly type: MetricType;
  readonly labels: readonly string[];
  readonly help: string;
}

/**
 * Every metric that is served:
 *
 *   name | type | labels | what it says
 *
 * Kafka's own metrics have the names that its users know: those that the Prometheus JMX exporter makes of the names of
 * Apache Kafka's MBeans, and for lag those of kafka_exporter and Burrow.
 * Metrics about parts of Apache Kafka that Millrace does not have are left out.
 */
const table = `
kafka_server_brokertopicmetrics_messagesin_total | counter | topic | Records appended; without a topic, of all topics.
kafka_server_brokertopicmetrics_bytesin_total | counter | topic | Bytes of the batches appended, as they are stored.
kafka_server_brokertopicmetrics_bytesout_total | counter | topic | Bytes of records that answers to consumers carried.
kafka_server_brokertopicmetrics_totalproducerequests_total | counter | topic | Produce requests, counted once for each partition in them.
kafka_server_brokertopicmetrics_totalfetchrequests_total | counter | topic | Fetch requests, counted once for each partition in them.
kafka_server_brokertopicmetrics_failedproducerequests_total | counter | topic | Produce requests that the log refused, counted once for each partition.
kafka_server_brokertopicmetrics_failedfetchrequests_total | counter | topic | Fetch requests that failed unexpectedly, counted once for each partition.
kafka_server_brokertopicmetrics_replicationbytesin_total | counter | | Bytes of the batches that this node copied from leaders.
kafka_server_brokertopicmetrics_replicationbytesout_total | counter | | Bytes of records that answers to followers carried.
kafka_server_brokertopicmetrics_remotecopyrequests_total | counter | topic | Copies of segments to tiered storage that were begun. The metrics of tiered storage are served only where tiered storage is on; without a topic, they count all topics.
kafka_server_brokertopicmetrics_remotecopybytes_total | counter | topic | Bytes of segments that were copied to tiered storage.
kafka_server_brokertopicmetrics_remotecopyerrors_total | counter | topic | Copies to tiered storage that failed.
kafka_server_brokertopicmetrics_remotedeleterequests_total | counter | topic | Deletions of segments in tiered storage that were begun.
kafka_server_brokertopicmetrics_remotedeleteerrors_total | counter | topic | Deletions in tiered storage that failed.
kafka_server_brokertopicmetrics_remotefetchrequests_total | counter | topic | Reads from tiered storage.
kafka_server_brokertopicmetrics_remotefetchbytes_total | counter | topic | Bytes that were read from tiered storage.
kafka_server_brokertopicmetrics_remotefetcherrors_total | counter | topic | Reads from tiered storage that failed.
kafka_server_brokertopicmetrics_buildremotelogauxstaterequests_total | counter | topic | Times that a follower took epochs and producers from tiered storage, to begin after what is there.
kafka_server_brokertopicmetrics_buildremotelogauxstateerrors_total | counter | topic | Times that a follower failed to do so.
kafka_server_brokertopicmetrics_remotecopylagbytes | gauge | topic | Bytes of sealed segments that are not in tiered storage yet, in the partitions that this node leads.
kafka_server_brokertopicmetrics_remotecopylagsegments | gauge | topic | The number of those segments.
kafka_server_brokertopicmetrics_remotedeletelagbytes | gauge | topic | Bytes in tiered storage that wait to be deleted, in the partitions that this node leads.
kafka_server_brokertopicmetrics_remotedeletelagsegments | gauge | topic | The number of segments that wait to be deleted.
kafka_server_brokertopicmetrics_remotelogsizebytes | gauge | topic | Bytes in tiered storage, of the partitions that this node leads.
kafka_server_brokertopicmetrics_remotelogmetadatacount | gauge | topic | Segments in tiered storage, of the partitions that this node leads.
millrace_tier_unlisted_offsets | gauge | topic | Offsets that are neither on disk nor in a segment that __remote_log_metadata lists, in the partitions that this node leads.
millrace_tier_failing | gauge | work | 1 while a kind of work on tiered storage fails: copy, delete, read or metadata. The command millrace status says why.
millrace_tier_copy_throttled_seconds_total | counter | | Time that copies have waited for remote.log.manager.copy.max.bytes.per.second.
kafka_network_requestmetrics_requests_total | counter | request, version | Requests begun, by API and version. A Fetch also counts as FetchConsumer or FetchFollower, here and in the times.
kafka_network_requestmetrics_errors_total | counter | request, error | Error codes in answers, NONE among them.
kafka_network_requestmetrics_totaltimems | summary | request | Milliseconds from a request's last byte until its answer is handed to the socket. Quantiles cover the last five minutes.
kafka_network_requestmetrics_requestqueuetimems | summary | request | Milliseconds from a request's last byte until the request is begun: it may wait for earlier requests of its connection, for memory, or for its turn.
millrace_request_duration_seconds | histogram | request | The same times as totaltimems, in seconds, in buckets that can be added up over nodes.
kafka_server_replicamanager_leadercount | gauge | | Partitions that this node leads.
kafka_server_replicamanager_partitioncount | gauge | | Partitions with a replica on this node.
kafka_server_replicamanager_underreplicatedpartitions | gauge | | Partitions led by this node that have replicas out of sync.
kafka_server_replicamanager_underminisrpartitioncount | gauge | | Partitions led by this node with fewer replicas in sync than min.insync.replicas.
kafka_server_replicamanager_atminisrpartitioncount | gauge | | Partitions led by this node with exactly as many replicas in sync as min.insync.replicas.
kafka_server_replicamanager_isrshrinks_total | counter | | Changes by which this node, as leader, removed replicas from those in sync.
kafka_server_replicamanager_isrexpands_total | counter | | Changes by which this node, as leader, added replicas to those in sync.
kafka_server_replicamanager_failedisrupdates_total | counter | | Changes of the replicas in sync that the controller refused.
millrace_damaged_logs_total | counter | | Times that a log of this node was found to lack records that it had held, because its files were removed or truncated.
millrace_refused_truncations_total | counter | | Fetches in which a leader told an in-sync follower of this node to truncate committed records. The leader has lost them.
kafka_server_leaderreplication_byte_rate | gauge | | Bytes a second sent to throttled replicas on other nodes, over the windows of replication.quota.window.*.
kafka_server_followerreplication_byte_rate | gauge | | Bytes a second that throttled replicas on this node copy, over the same windows.
kafka_server_replicafetchermanager_maxlag | gauge | | Committed records missing in the partition that is furthest behind its leader, as the fetchers last heard.
kafka_server_replicamanager_offlinereplicacount | gauge | | Replicas of this node whose log directory is offline, or whose log is damaged or could not be opened.
kafka_server_kafkaserver_brokerstate | gauge | | 1 starting, 3 running, 6 leaving the cluster, 7 shutting down.
kafka_server_kafkaserver_linux_disk_read_bytes | gauge | | Bytes that the process has had read from disks. This and the next six are from /proc/self/io (KIP-1291).
kafka_server_kafkaserver_linux_disk_write_bytes | gauge | | Bytes that the process has had written to disks.
kafka_server_kafkaserver_linux_disk_cancelled_write_bytes | gauge | | Bytes that were to be written, and were deleted before.
kafka_server_kafkaserver_linux_disk_rchar | gauge | | Bytes that the process has read, from the page cache too.
kafka_server_kafkaserver_linux_disk_wchar | gauge | | Bytes that the process has written, to the page cache too.
kafka_server_kafkaserver_linux_disk_syscr | gauge | | System calls that read.
kafka_server_kafkaserver_linux_disk_syscw | gauge | | System calls that write.
kafka_server_broker_metadata_metrics_last_applied_record_offset | gauge | | Offset of the newest metadata record that all shards have applied.
kafka_server_delayedoperationpurgatory_purgatorysize | gauge | delayedOperation | Requests that wait for something to happen.
kafka_server_fetchsessioncache_numincrementalfetchsessions | gauge | | Fetch sessions that are kept.
kafka_server_sharegroupmetrics_recordacknowledgements_total | counter | ackType | Records that members of share groups have acknowledged.
kafka_server_sharesessioncache_sharesessionscount | gauge | | Open share sessions.
kafka_server_sharesessioncache_sharepartitionscount | gauge | | Partitions in all share sessions.
kafka_server_sharesessioncache_sharesessionevictions_total | counter | | Share sessions that ended with their connections.
millrace_share_lock_timeouts_total | counter | | Records of share groups whose locks ran out.
millrace_share_dead_letters_total | counter | | Dead letters that were written for share groups.
millrace_share_dead_letter_failures_total | counter | | Writes of such dead letters that failed, and are repeated.
kafka_server_socket_server_metrics_connection_count | gauge | listener, networkProcessor | Open connections, by listener and thread.
kafka_server_socket_server_metrics_connection_creation_total | counter | listener, networkProcessor | Connections accepted.
kafka_server_socket_server_metrics_connection_close_total | counter | listener, networkProcessor | Connections closed.
kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent | gauge | | Share of time (0 to 1) in which the shards had nothing to do, over the last five minutes.
kafka_network_socketserver_networkprocessoravgidle_percent | gauge | | The same value: shards do the work of Apache Kafka's network threads and request handlers.
kafka_coordinator_group_groupmetadatamanager_numgroups | gauge | | Classic groups that this node coordinates.
kafka_coordinator_group_groupmetadatamanager_numgroupsempty | gauge | | Groups without members.
kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance | gauge | | Groups whose members must join again.
kafka_coordinator_group_groupmetadatamanager_numgroupscompletingrebalance | gauge | | Groups whose members wait for their assignment.
kafka_coordinator_group_groupmetadatamanager_numgroupsstable | gauge | | Groups whose members have their assignment.
kafka_coordinator_group_groupmetadatamanager_numgroupsdead | gauge | | Groups that are being deleted.
kafka_coordinator_group_groupmetadatamanager_numoffsets | gauge | | Offsets that these groups have committed.
kafka_server_group_coordinator_metrics_group_count | gauge | protocol | Groups that this node coordinates.
kafka_server_group_coordinator_metrics_consumer_group_count | gauge | state | Groups of the consumer protocol that this node coordinates: empty, assigning (new targets are due), reconciling (members wait for partitions) or stable.
kafka_server_group_coordinator_metrics_group_completed_rebalance_count | gauge | | Rebalances of classic groups completed since the node started.
kafka_server_group_coordinator_metrics_consumer_group_rebalance_count | gauge | | Rebalances of groups of the consumer protocol begun since the node started.
kafka_server_group_coordinator_metrics_streams_group_count | gauge | state | Streams groups that this node coordinates: empty, not_ready (topics are missing or do not fit), assigning, reconciling or stable.
kafka_server_group_coordinator_metrics_streams_group_rebalance_count | gauge | | Rebalances of streams groups begun since the node started.
kafka_server_group_coordinator_metrics_offset_commit_count | gauge | | Offsets committed since the node started.
kafka_server_group_coordinator_metrics_share_group_count | gauge | state | Share groups that this node coordinates: empty or stable.
kafka_server_group_coordinator_metrics_share_group_rebalance_count | gauge | | Rebalances of share groups begun since the node started.
kafka_server_share_coordinator_metrics_write_total | counter | | Records of share state that the share coordinators of this node have written.
kafka_server_group_coordinator_metrics_offset_expiration_count | gauge | | Offsets that expired since the node started.
kafka_server_group_coordinator_metrics_offset_deletion_count | gauge | | Offsets that administrators deleted since the node started.
kafka_consumergroup_lag | gauge | consumergroup, topic, partition | Offsets between the group's committed offset and the high watermark.
kafka_consumergroup_lag_sum | gauge | consumergroup, topic | The same, added up over the partitions of the topic.
kafka_consumergroup_lag_seconds | gauge | consumergroup, topic, partition | The age of the first record from the committed offset on, by its timestamp; 0 if there is none.
kafka_consumergroup_max_lag_seconds | gauge | consumergroup | The greatest such age in all partitions of the group.
kafka_consumergroup_current_offset | gauge | consumergroup, topic, partition | The offset that the group has committed.
kafka_consumergroup_current_offset_sum | gauge | consumergroup, topic | The same, added up over the partitions of the topic.
kafka_consumergroup_members | gauge | consumergroup | Members of the group.
kafka_topic_partition_current_offset | gauge | topic, partition | The high watermark of a partition that this node leads.
kafka_sharegroup_lag | gauge | sharegroup, topic, partition | Offsets below the high watermark that the share group has not finished.
kafka_sharegroup_lag_sum | gauge | sharegroup, topic | The same, added up over the partitions whose state this node keeps.
kafka_sharegroup_lag_seconds | gauge | sharegroup, topic, partition | The age of the first record that the share group has not finished; 0 if there is none.
kafka_sharegroup_max_lag_seconds | gauge | sharegroup | The greatest such age in the partitions whose state this node keeps.
burrow_kafka_consumer_lag_total | gauge | cluster, consumer_group | The lag of all partitions of the group, if millrace.metrics.lag.names has burrow.
burrow_kafka_consumer_partition_lag | gauge | cluster, consumer_group, topic, partition | The same as kafka_consumergroup_lag, under Burrow's name.
burrow_kafka_consumer_current_offset | gauge | cluster, consumer_group, topic, partition | The same as kafka_consumergroup_current_offset, under Burrow's name.
millrace_lag_offsets_left_out | gauge | | Committed offsets whose lag is not measured, because there are more than millrace.metrics.lag.offsets.max.
millrace_lag_offsets_unanswered | gauge | | Committed offsets whose lag is unknown, because their partition has no leader or the leader did not answer.
millrace_lag_samples_left_out | gauge | | Partitions of groups whose lag counts in sums only, because there are more than millrace.metrics.partitions.max.
kafka_controller_kafkacontroller_activecontrollercount | gauge | | 1 on the node that is the active controller.
kafka_controller_kafkacontroller_activebrokercount | gauge | | Brokers that are registered and not fenced.
kafka_controller_kafkacontroller_fencedbrokercount | gauge | | Brokers that are registered and fenced.
kafka_controller_controllerstats_uncleanleaderelections_total | counter | | Elections of leaders that were not in sync, since this node started: committed records may be lost.
kafka_controller_kafkacontroller_globaltopiccount | gauge | | Topics of the cluster.
kafka_controller_kafkacontroller_globalpartitioncount | gauge | | Partitions of the cluster.
kafka_controller_kafkacontroller_offlinepartitionscount | gauge | | Partitions without a leader.
kafka_controller_kafkacontroller_preferredreplicaimbalancecount | gauge | | Partitions whose leader is not the first replica in their list.
kafka_controller_kafkacontroller_lastappliedrecordoffset | gauge | | Offset of the newest metadata record in the image.
kafka_controller_kafkacontroller_lastappliedrecordtimestamp | gauge | | When the newest metadata record in the image was written, in milliseconds since 1970.
kafka_controller_kafkacontroller_lastappliedrecordlagms | gauge | | Milliseconds since the newest metadata record in the image was written; 0 on the active controller.
kafka_controller_kafkacontroller_lastcommittedrecordoffset | gauge | | Offset of the newest metadata record that is committed.
kafka_log_logmanager_offlinelogdirectorycount | gauge | | Log directories that are offline.
kafka_log_logmanager_logdirectoryoffline | gauge | logDirectory | 1 where the log directory is offline.
kafka_log_log_size | gauge | topic, partition | Bytes of the partition's log on this node.
kafka_log_log_retentionsizein_percent | gauge | topic, partition | The size of the log in percent of retention.bytes; 0 without such a limit (KIP-1257).
kafka_log_log_logstartoffset | gauge | topic, partition | First offset of the log.
kafka_log_log_logendoffset | gauge | topic, partition | Offset that the next record gets.
kafka_log_logcleanermanager_max_dirty_percent | gauge | | Dirty part of the dirtiest compacted log, in percent, as the cleaner last saw it.
kafka_log_logcleanermanager_uncleanable_partitions_count | gauge | | Logs that could not be cleaned. They are not cleaned again before the next start, and only grow until then.
kafka_log_logcleanermanager_time_since_last_run_ms | gauge | | Milliseconds since the cleaner last looked for logs to clean; 0 if it is turned off.
kafka_log_logflushstats_logflushrateandtimems | summary | | Flushes of logs to disk, in milliseconds.
kafka_server_raft_metrics_current_state | info | state | The node's role in the metadata quorum: observer on nodes without a vote, which includes all that are only brokers.
kafka_server_raft_metrics_current_leader | gauge | | Node that leads the metadata quorum; -1 if none is known.
kafka_server_raft_metrics_current_epoch | gauge | | Epoch of the metadata quorum.
kafka_server_raft_metrics_high_watermark | gauge | | High watermark of the metadata log; -1 if it is not known.
kafka_server_raft_metrics_log_end_offset | gauge | | End of the metadata log.
kafka_server_raft_metrics_number_of_voters | gauge | | Voters of the metadata quorum; only its leader has this metric.
kafka_server_raft_metrics_number_of_observers | gauge | | Observers of the metadata quorum; only its leader has this metric.
kafka_server_raft_metrics_commit_latency_avg | gauge | | Average time in milliseconds from writing a metadata record to its commit, over the last five minutes.
kafka_server_raft_metrics_commit_latency_max | gauge | | The longest time in milliseconds from writing a metadata record to its commit, over the last five minutes.
process_cpu_seconds_total | counter | | Processor time of the process, all threads.
process_resident_memory_bytes | gauge | | Memory of the process that is in RAM, shared memory included.
process_open_fds | gauge | | Open file descriptors.
process_max_fds | gauge | | The limit of open file descriptors.
process_start_time_seconds | gauge | | When the process started, in seconds since 1970.
millrace_build | info | version, node_id, cluster_id | The version that runs, with the ids of its node and cluster.
millrace_shards | gauge | | Number of shards whose threads run.
millrace_shards_max | gauge | | Number of shards that the node may use.
millrace_shards_in_use | gauge | | Number of shards that get connections and partitions now.
millrace_shard_handoffs_total | counter | | How often partitions were handed from one shard to another. Partitions that share a hash slot count as one.
millrace_shard_load | gauge | shard | Share of one core (0 to 1) that the shard used in the last quarter of a second.
millrace_shard_busy_seconds_total | counter | shard | Time in which the shard's event loop had something to do.
millrace_shard_idle_seconds_total | counter | shard | Time in which the shard's event loop waited.
millrace_shard_late_seconds | gauge | shard | Time since the shard's last sign of life. It gives one four times a second.
millrace_shard_deaths_total | counter | shard | How often the shard died and was started again.
millrace_copied_bytes_total | counter | shard, direction | Bytes copied in memory. in: between socket and log; out: answers too small to be sent from where they lie.
millrace_arena_used_bytes | gauge | shard, class | Bytes of the shard's arena that are in use, by purpose.
millrace_arena_chunks | gauge | shard | Chunks of the shard's arena that are in use.
millrace_arena_slabs | gauge | shard, state | Slabs of the shard's arena, in use and free.
millrace_ring_credits_outstanding | gauge | shard | Requests of the shard to other threads that are not answered yet.
millrace_ring_fill | gauge | shard | How full the fullest of the shard's outbound rings is, from 0 to 1.
millrace_requests_under_way | gauge | shard | Unanswered requests that were begun while others of their connection were under way: queued.max.requests limits these.
millrace_requests_waiting | gauge | shard | Requests that wait for a credit, for memory, or for their turn.
millrace_heap_request_bytes | gauge | shard | Bytes of requests and answers outside the arena.
millrace_delayed_records | gauge | shard | Delayed records and retries that wait for their time, in the open partitions that this node leads.
millrace_retry_dead_letters_waiting | gauge | shard | Records of retry topics that wait until their dead-letter topic takes them.
millrace_open_partitions | gauge | shard | Partitions whose log is open.
millrace_log_ins_total | counter | result | Log-ins with SASL, and renewals of sessions: accepted or refused.
millrace_connections_refused_total | counter | | Connections closed at once because there were too many.
millrace_controller_without_vote | gauge | | 1 on a controller that has no vote in the metadata quorum, for example since it lost its disk. The log and millrace status name the cure.
millrace_broker_without_controller | gauge | | 1 on a broker whose heartbeats no active controller has answered for broker.session.timeout.ms.
millrace_silent_voters | gauge | | Voters that have not asked the active controller for records in the last ten seconds.
millrace_partitions_left_out | gauge | | Partitions with a log but without metrics of their own, because there are more than millrace.metrics.partitions.max.
millrace_schema_topic_refused | gauge | | 1 while the schema registry of this node refuses _schemas, because the topic can expire or has lost records. It is checked twice a minute.
millrace_client_pushes_total | counter | result | Pushes of clients' metrics: accepted, partial (some metrics found no room) or unreadable.
millrace_otlp_exports_total | counter | result | Exports over OTLP: sent or failed.
millrace_log_directory_total_bytes | gauge | logDirectory | Size of the file system that holds the log directory.
millrace_log_directory_usable_bytes | gauge | logDirectory | Bytes that the node can still write there, looked up twice a minute.
millrace_log_directory_logs | gauge | logDirectory | Logs in the directory.
`;

export const metricDefinitions: readonly MetricDefinition[] = table.trim().split('\n').map(readLine);

const byName: ReadonlyMap<string, MetricDefinition> = new Map(metricDefinitions.map((one) => [one.name, one]));

export function metricDefinition(name: string): MetricDefinition {
  const found = byName.get(name);
  assert(found !== undefined, `no metric ${name} is defined`);
  return found;
}

function readLine(line: string): MetricDefinition {
  const [name, type, labels, help] = line.split('|').map((cell) => cell.trim());
  assert(name !== undefined && type !== undefined && labels !== undefined && help !== undefined, `four cells: ${line}`);
  return { name, type: type as MetricType, labels: labels === '' ? [] : labels.split(', '), help };
}
