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
 *     name | type | labels | help text
 *
 * Kafka's metrics have their familiar names: those that the Prometheus JMX exporter derives from Apache Kafka's MBeans,
 * and for lag those of kafka_exporter and Burrow. Metrics for components that Millrace lacks are omitted.
 */
const table = `
kafka_server_brokertopicmetrics_messagesin_total | counter | topic | Records appended. The sample without a topic is the total.
kafka_server_brokertopicmetrics_bytesin_total | counter | topic | Bytes appended, as stored.
kafka_server_brokertopicmetrics_bytesout_total | counter | topic | Record bytes sent to consumers.
kafka_server_brokertopicmetrics_totalproducerequests_total | counter | topic | Produce requests, counted once for each partition in them.
kafka_server_brokertopicmetrics_totalfetchrequests_total | counter | topic | Fetch requests, counted once for each partition in them, except the idle partitions of a fetch session.
kafka_server_brokertopicmetrics_failedproducerequests_total | counter | topic | Produce requests that the log rejected, counted once for each partition.
kafka_server_brokertopicmetrics_failedfetchrequests_total | counter | topic | Fetch requests that failed unexpectedly, counted once for each partition.
kafka_server_brokertopicmetrics_replicationbytesin_total | counter | | Record bytes replicated from leaders.
kafka_server_brokertopicmetrics_replicationbytesout_total | counter | | Record bytes sent to followers.
kafka_server_brokertopicmetrics_producemessageconversionspersec | gauge | | Always 0, because produced records are never converted to another message format.
kafka_server_brokertopicmetrics_fetchmessageconversionspersec | gauge | | Always 0, because fetched records are never converted to another message format.
kafka_server_brokertopicmetrics_remotecopyrequests_total | counter | topic | Segment uploads started. Remote metrics exist only with tiered storage, and the sample without a topic is the total.
kafka_server_brokertopicmetrics_remotecopybytes_total | counter | topic | Bytes uploaded to tiered storage.
kafka_server_brokertopicmetrics_remotecopyerrors_total | counter | topic | Failed segment uploads.
kafka_server_brokertopicmetrics_remotedeleterequests_total | counter | topic | Remote segment deletions started.
kafka_server_brokertopicmetrics_remotedeleteerrors_total | counter | topic | Failed remote segment deletions.
kafka_server_brokertopicmetrics_remotefetchrequests_total | counter | topic | Reads from tiered storage.
kafka_server_brokertopicmetrics_remotefetchbytes_total | counter | topic | Bytes read from tiered storage.
kafka_server_brokertopicmetrics_remotefetcherrors_total | counter | topic | Failed reads from tiered storage.
kafka_server_brokertopicmetrics_buildremotelogauxstaterequests_total | counter | topic | Attempts by a follower to load leader epochs and producer state from tiered storage.
kafka_server_brokertopicmetrics_buildremotelogauxstateerrors_total | counter | topic | Failed attempts to load leader epochs and producer state from tiered storage.
kafka_server_brokertopicmetrics_remotecopylagbytes | gauge | topic | Bytes of rolled segments awaiting upload, in the partitions that this node leads.
kafka_server_brokertopicmetrics_remotecopylagsegments | gauge | topic | Rolled segments awaiting upload, in the partitions that this node leads.
kafka_server_brokertopicmetrics_remotedeletelagbytes | gauge | topic | Remote bytes awaiting deletion, in the partitions that this node leads.
kafka_server_brokertopicmetrics_remotedeletelagsegments | gauge | topic | Remote segments awaiting deletion, in the partitions that this node leads.
kafka_server_brokertopicmetrics_remotelogsizebytes | gauge | topic | Bytes in tiered storage, of the partitions that this node leads.
kafka_server_brokertopicmetrics_remotelogmetadatacount | gauge | topic | Segments in tiered storage, of the partitions that this node leads.
millrace_tier_unlisted_offsets | gauge | topic | Offsets that are neither on disk nor in a segment that __remote_log_metadata lists, in the partitions that this node leads.
millrace_tier_failing | gauge | work | 1 while a tiered storage operation is failing: copy, delete, read or metadata. Run millrace status for the cause.
millrace_tier_copy_throttled_seconds_total | counter | | Time that uploads were throttled by remote.log.manager.copy.max.bytes.per.second.
millrace_mirror_lag_records | gauge | mirror, topic | Records that the source had at its last response and this node has not copied, in the partitions that it leads. Mirror metrics exist only while the cluster has a mirror.
millrace_mirror_lag_seconds | gauge | mirror, topic | The longest time since one of these partitions was caught up with the source. It grows while the source is unreachable or the mirror is paused.
millrace_mirror_copied_bytes_total | counter | mirror, topic | Bytes copied from the source.
millrace_mirror_partitions | gauge | mirror, state | Mirrored partitions that this node leads: LOG_ALIGNMENT, MIRRORING or FAILED. Only failed ones count while the mirror is paused.
millrace_mirror_sync_failing | gauge | mirror, task | On the coordinator of mirrors, 1 while topics, groups, acls or schemas cannot be copied, or some of them would block a promotion.
millrace_mirror_incomplete_partitions | gauge | mirror | Mirrored partitions that this node leads, and that lack the oldest records of their source.
kafka_network_requestmetrics_requests_total | counter | request, version | Requests begun, by API and version. A Fetch also counts as FetchConsumer or FetchFollower, here and in the times. Millrace's private APIs count under their own names, not under the API that carries them.
kafka_network_requestmetrics_errors_total | counter | request, error | Error codes in responses, including NONE.
kafka_network_requestmetrics_totaltimems | summary | request | Milliseconds from a request's last byte until its response is handed to the socket. Quantiles cover the last five minutes.
kafka_network_requestmetrics_requestqueuetimems | summary | request | Milliseconds that a request waits for earlier requests on its connection, for memory or for a request slot.
kafka_network_requestmetrics_localtimems | summary | request | Milliseconds in a request's handler. This and the next three phases are sampled: each shard times up to 50 Produce, Fetch and Metadata requests a second.
kafka_network_requestmetrics_remotetimems | summary | request | Milliseconds from the end of the handler until the response is ready: the wait for the log, other shards, followers or new records.
kafka_network_requestmetrics_responsequeuetimems | summary | request | Milliseconds that a ready response waits for earlier ones and for the end of the turn.
kafka_network_requestmetrics_responsesendtimems | summary | request | Milliseconds to hand a response to the socket, without the wait for a slow reader.
kafka_network_requestchannel_requestqueuesize | gauge | | The sum of millrace_requests_waiting.
kafka_network_requestchannel_responsequeuesize | gauge | processor | A shard's connections with responses that the kernel has not accepted yet.
kafka_network_acceptor_acceptorblockedpercent | gauge | listener | Nanoseconds that new connections have waited for connection limits since the node started. Despite the name, the JMX exporter also gives a total.
millrace_request_duration_seconds | histogram | request | The total request time in seconds, as a histogram that can be aggregated across nodes.
kafka_server_replicamanager_leadercount | gauge | | Partitions that this node leads.
kafka_server_replicamanager_partitioncount | gauge | | Partitions with a replica on this node.
kafka_server_replicamanager_underreplicatedpartitions | gauge | | Under-replicated partitions that this node leads.
kafka_server_replicamanager_underminisrpartitioncount | gauge | | Partitions led by this node whose ISR is smaller than min.insync.replicas.
kafka_server_replicamanager_atminisrpartitioncount | gauge | | Partitions led by this node whose ISR size equals min.insync.replicas.
kafka_server_replicamanager_isrshrinks_total | counter | | ISR shrinks in partitions that this node leads.
kafka_server_replicamanager_isrexpands_total | counter | | ISR expansions in partitions that this node leads.
kafka_server_replicamanager_failedisrupdates_total | counter | | ISR changes that the controller rejected.
millrace_journal_losses_total | counter | | Journals that were missing or damaged after a system crash, so that acknowledged records may be lost on this node.
millrace_damaged_logs_total | counter | | Logs on this node that were found to have lost records, because their files were removed or truncated.
millrace_abandoned_ranges_total | counter | | Offset ranges that may have been committed, and without which a partition on this node has gone on. The log names the partition and offsets.
millrace_waiting_partitions | gauge | | Partitions that this node does not lead yet, because an absent replica may have more records.
millrace_scrubbed_bytes_total | counter | | Bytes of segments that the scrubber of this node has verified.
millrace_corrupt_ranges_total | counter | | Corrupt offset ranges and indexes that were found on this node. The log names the partition and offsets.
millrace_repaired_ranges_total | counter | | Corrupt offset ranges and indexes that this node has repaired.
millrace_unrepaired_ranges | gauge | | Corrupt offset ranges on this node that are lost, or cannot be repaired yet.
millrace_corrupt_replica_fetches_total | counter | | Fetches in which a follower of this node got a corrupt batch from its leader. The log names the leader, partition and offset.
millrace_refused_truncations_total | counter | | Fetches in which a leader told an in-sync follower of this node to truncate committed records. The leader has lost them.
kafka_server_leaderreplication_byte_rate | gauge | | Bytes per second sent to throttled replicas, averaged over the replication quota window.
kafka_server_followerreplication_byte_rate | gauge | | Bytes per second fetched by throttled replicas, averaged over the replication quota window.
millrace_stalled_replicas | gauge | | Replicas on this node whose fetches from their leaders have failed for 10 seconds, even if they are still in the ISR.
kafka_server_replicafetchermanager_maxlag | gauge | | The maximum replica lag on this node, in committed records, as of the last fetch.
kafka_server_replicafetchermanager_minfetchrate | gauge | clientid | Fetches per second of the slowest replica fetcher; 0 if no partition is being fetched.
kafka_server_replicamanager_offlinereplicacount | gauge | | Replicas of this node whose log directory is offline, or whose log is damaged or could not be opened.
kafka_server_kafkaserver_brokerstate | gauge | | 1 starting, 3 running, 6 pending controlled shutdown, 7 shutting down.
kafka_server_kafkaserver_linux_disk_read_bytes | gauge | | Bytes that the process has read from disk. The linux_disk metrics come from /proc/self/io (KIP-1291).
kafka_server_kafkaserver_linux_disk_write_bytes | gauge | | Bytes that the process has written to disk.
kafka_server_kafkaserver_linux_disk_cancelled_write_bytes | gauge | | Bytes that were deleted before they reached the disk.
kafka_server_kafkaserver_linux_disk_rchar | gauge | | Bytes that the process has read, including from the page cache.
kafka_server_kafkaserver_linux_disk_wchar | gauge | | Bytes that the process has written, including to the page cache.
kafka_server_kafkaserver_linux_disk_syscr | gauge | | Read system calls.
kafka_server_kafkaserver_linux_disk_syscw | gauge | | Write system calls.
kafka_server_broker_metadata_metrics_last_applied_record_offset | gauge | | Offset of the newest metadata record that all shards have applied.
kafka_server_delayedoperationpurgatory_purgatorysize | gauge | delayedOperation | Delayed requests waiting in purgatory.
kafka_server_fetchsessioncache_numincrementalfetchsessions | gauge | | Cached incremental fetch sessions.
kafka_server_fetchsessioncache_incrementalfetchsessionevictionspersec | gauge | | Fetch sessions that were evicted since the shards started.
kafka_server_sharegroupmetrics_recordacknowledgements_total | counter | ackType | Records that members of share groups have acknowledged.
kafka_server_sharesessioncache_sharesessionscount | gauge | | Open share sessions.
kafka_server_sharesessioncache_sharepartitionscount | gauge | | Partitions in all share sessions.
kafka_server_sharesessioncache_sharesessionevictions_total | counter | | Share sessions that ended with their connections.
millrace_share_lock_timeouts_total | counter | | Share group records whose acquisition lock expired.
millrace_share_dead_letters_total | counter | | Dead letters that were written for share groups.
millrace_share_dropped_dead_letters_total | counter | | Dead letters of share groups that were dropped, because their best-effort topic is missing or misconfigured.
millrace_share_dead_letter_failures_total | counter | | Failed writes of share group dead letters, which are retried.
millrace_share_group_in_flight_records | gauge | sharegroup, state | Unfinished in-flight records of a share group in all partitions that this node leads: available for redelivery, acquired, or archiving as dead letters.
millrace_share_group_acknowledgements_total | counter | sharegroup, ackType | Records that a share group has acknowledged in all partitions that this node leads.
millrace_share_group_lock_timeouts_total | counter | sharegroup | Records of a share group whose acquisition lock expired in all partitions that this node leads.
millrace_share_group_dead_letters_total | counter | sharegroup | Dead letters that were written for a share group in all partitions that this node leads.
millrace_share_group_dropped_dead_letters_total | counter | sharegroup | Dead letters of a share group that were dropped in all partitions that this node leads.
millrace_share_partition_in_flight_records | gauge | sharegroup, topic, partition, state | Unfinished in-flight records of a share group in one partition: available for redelivery, acquired, or archiving as dead letters.
millrace_share_partition_acknowledgements_total | counter | sharegroup, topic, partition, ackType | Records that a share group has acknowledged in one partition.
millrace_share_partition_lock_timeouts_total | counter | sharegroup, topic, partition | Records of a share group whose acquisition lock expired in one partition.
millrace_share_partition_dead_letters_total | counter | sharegroup, topic, partition | Dead letters that were written for a share group in one partition.
millrace_share_partition_dropped_dead_letters_total | counter | sharegroup, topic, partition | Dead letters of a share group that were dropped in one partition.
millrace_share_partitions_omitted | gauge | | Share partitions without metrics of their own, because millrace.metrics.partitions.max or millrace.metrics.lag.offsets.max is exceeded.
kafka_server_socket_server_metrics_connection_count | gauge | listener, networkProcessor | Open connections, by listener and thread.
kafka_server_socket_server_metrics_connection_creation_total | counter | listener, networkProcessor | Connections accepted.
kafka_server_socket_server_metrics_connection_close_total | counter | listener, networkProcessor | Connections closed.
kafka_server_socketservermetrics_connection_creation_rate | gauge | listener | Connections accepted per second in the last five minutes.
kafka_server_socketservermetrics_connection_close_rate | gauge | listener | Connections closed per second in the last five minutes.
kafka_server_socketservermetrics_connections | gauge | client_software_name, client_software_version, listener, network_processor | Open connections to the broker, by client software. Beyond 100 series on a shard, the name is other.
kafka_server_produce_byte_rate | gauge | user, client_id | Bytes per second that count towards a producer quota, over the last 15 to 30 seconds. A label is empty if the quota does not depend on it.
kafka_server_produce_throttle_time | gauge | user, client_id | The average throttle time that a producer quota has caused, in milliseconds per request.
kafka_server_fetch_byte_rate | gauge | user, client_id | Bytes per second that count towards a consumer quota.
kafka_server_fetch_throttle_time | gauge | user, client_id | The average throttle time that a consumer quota has caused, in milliseconds per request.
kafka_server_request_request_time | gauge | user, client_id | The percentage of one thread's time that counts towards a request quota.
kafka_server_request_throttle_time | gauge | user, client_id | The average throttle time that a request quota has caused, in milliseconds per request.
millrace_quota_entities_omitted | gauge | | Users and client IDs without quota metrics, because only the 500 most throttled and busiest are listed for each kind of quota.
millrace_quota_untracked_requests_total | counter | shard | Uses of a quota that the metrics lack, because the shard tracks too many clients, or because their names are too long.
kafka_server_transaction_coordinator_metrics_partition_load_time_avg | gauge | | The average time in milliseconds to load a partition of __transaction_state in the last five minutes; NaN if none was loaded.
kafka_server_transaction_coordinator_metrics_partition_load_time_max | gauge | | The longest time in milliseconds to load such a partition in the last five minutes.
kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent | gauge | | The fraction of time (0 to 1) that the shards were idle in the last five minutes.
kafka_network_socketserver_networkprocessoravgidle_percent | gauge | | The shards' idle fraction, because shards are both network threads and request handlers.
kafka_coordinator_group_groupmetadatamanager_numgroups | gauge | | Classic groups that this node coordinates.
kafka_coordinator_group_groupmetadatamanager_numgroupsempty | gauge | | Groups without members.
kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance | gauge | | Groups waiting for their members to rejoin.
kafka_coordinator_group_groupmetadatamanager_numgroupscompletingrebalance | gauge | | Groups whose members wait for their assignment.
kafka_coordinator_group_groupmetadatamanager_numgroupsstable | gauge | | Groups whose members have their assignment.
kafka_coordinator_group_groupmetadatamanager_numgroupsdead | gauge | | Groups that are being deleted.
kafka_coordinator_group_groupmetadatamanager_numoffsets | gauge | | Offsets that these groups have committed.
kafka_server_group_coordinator_metrics_group_count | gauge | protocol | Groups that this node coordinates.
kafka_server_group_coordinator_metrics_consumer_group_count | gauge | state | Consumer protocol groups that this node coordinates, by state: empty, assigning (a new target assignment is due), reconciling (members are waiting for partitions) or stable.
kafka_server_group_coordinator_metrics_group_completed_rebalance_count | gauge | | Rebalances of classic groups completed since the node started.
kafka_server_group_coordinator_metrics_consumer_group_rebalance_count | gauge | | Rebalances of consumer protocol groups begun since the node started.
kafka_server_group_coordinator_metrics_streams_group_count | gauge | state | Streams groups that this node coordinates, by state: empty, not_ready (topics are missing or not copartitioned), assigning, reconciling or stable.
kafka_server_group_coordinator_metrics_streams_group_rebalance_count | gauge | | Rebalances of streams groups begun since the node started.
kafka_server_group_coordinator_metrics_offset_commit_count | gauge | | Offsets committed since the node started.
kafka_server_group_coordinator_metrics_share_group_count | gauge | state | Share groups that this node coordinates: empty or stable.
kafka_server_group_coordinator_metrics_share_group_rebalance_count | gauge | | Rebalances of share groups begun since the node started.
kafka_server_share_coordinator_metrics_write_total | counter | | Records of share state that the share coordinators of this node have written.
kafka_server_group_coordinator_metrics_offset_expiration_count | gauge | | Offsets that expired since the node started.
kafka_server_group_coordinator_metrics_offset_deletion_count | gauge | | Offsets that administrators deleted since the node started.
kafka_consumergroup_lag | gauge | consumergroup, topic, partition | Consumer lag: the high watermark minus the group's committed offset.
kafka_consumergroup_lag_sum | gauge | consumergroup, topic | Consumer lag, summed over the topic's partitions.
kafka_consumergroup_lag_seconds | gauge | consumergroup, topic, partition | The age of the first unconsumed record, by its timestamp; 0 if there is none.
kafka_consumergroup_max_lag_seconds | gauge | consumergroup | The maximum lag in seconds over the group's partitions.
kafka_consumergroup_current_offset | gauge | consumergroup, topic, partition | The offset that the group has committed.
kafka_consumergroup_current_offset_sum | gauge | consumergroup, topic | The committed offsets, summed over the topic's partitions.
kafka_consumergroup_members | gauge | consumergroup | Members of the group.
kafka_topic_partition_current_offset | gauge | topic, partition | The high watermark of a partition that this node leads.
kafka_broker_info | gauge | id | Always 1 on a broker, for the selectors of Strimzi's dashboards.
kafka_topic_partitions | gauge | topic | The partition count of a topic whose first partition this node leads.
kafka_topic_partition_oldest_offset | gauge | topic, partition | The log start offset of a partition that this node leads.
kafka_topic_partition_replicas | gauge | topic, partition | The replicas of a partition that this node leads.
kafka_topic_partition_in_sync_replica | gauge | topic, partition | The size of the ISR of a partition that this node leads.
kafka_topic_partition_leader_is_preferred | gauge | topic, partition | 1 if this node leads the partition as its preferred replica, and 0 if as another.
kafka_topic_partition_under_replicated_partition | gauge | topic, partition | 1 if a partition that this node leads has replicas outside the ISR.
kafka_cluster_partition_replicascount | gauge | topic, partition | The same as kafka_topic_partition_replicas.
kafka_cluster_partition_atminisr | gauge | topic, partition | 1 if the ISR of a partition that this node leads has just the minimum size.
kafka_cluster_partition_underminisr | gauge | topic, partition | 1 if the ISR of a partition that this node leads is below the minimum size. Without millrace.metrics.strimzi.enable, one sample without labels has the sum.
kafka_sharegroup_lag | gauge | sharegroup, topic, partition | Offsets below the high watermark that the share group has not finished.
kafka_sharegroup_lag_sum | gauge | sharegroup, topic | Share group lag, summed over the partitions whose state this node coordinates.
kafka_sharegroup_lag_seconds | gauge | sharegroup, topic, partition | The age of the first record that the share group has not finished; 0 if there is none.
kafka_sharegroup_max_lag_seconds | gauge | sharegroup | The maximum lag in seconds over the partitions whose state this node coordinates.
burrow_kafka_consumer_lag_total | gauge | cluster, consumer_group | The lag of all partitions of the group, if millrace.metrics.lag.names has burrow.
burrow_kafka_consumer_partition_lag | gauge | cluster, consumer_group, topic, partition | The same as kafka_consumergroup_lag, under Burrow's name.
burrow_kafka_consumer_current_offset | gauge | cluster, consumer_group, topic, partition | The same as kafka_consumergroup_current_offset, under Burrow's name.
millrace_lag_offsets_omitted | gauge | | Committed offsets whose lag is not measured, because millrace.metrics.lag.offsets.max is exceeded.
millrace_lag_offsets_unknown | gauge | | Committed offsets whose lag is unknown, because the partition's leader is missing or did not respond.
millrace_lag_samples_omitted | gauge | | Partitions whose lag appears only in sums, because millrace.metrics.partitions.max is exceeded.
kafka_controller_kafkacontroller_activecontrollercount | gauge | | 1 on the node that is the active controller.
kafka_controller_kafkacontroller_activebrokercount | gauge | | Brokers that are registered and not fenced.
kafka_controller_kafkacontroller_fencedbrokercount | gauge | | Brokers that are registered and fenced.
kafka_controller_controllerstats_uncleanleaderelections_total | counter | | Unclean leader elections since this node started. Committed records may have been lost.
kafka_controller_kafkacontroller_globaltopiccount | gauge | | Topics in the cluster.
kafka_controller_kafkacontroller_globalpartitioncount | gauge | | Partitions in the cluster.
kafka_controller_kafkacontroller_offlinepartitionscount | gauge | | Partitions without a leader.
kafka_controller_kafkacontroller_preferredreplicaimbalancecount | gauge | | Partitions that are not led by their preferred replica.
kafka_controller_kafkacontroller_lastappliedrecordoffset | gauge | | Offset of the newest metadata record in the image.
kafka_controller_kafkacontroller_lastappliedrecordtimestamp | gauge | | When the newest metadata record in the image was written, in milliseconds since 1970.
kafka_controller_kafkacontroller_lastappliedrecordlagms | gauge | | Milliseconds since the newest metadata record in the image was written; 0 on the active controller.
kafka_controller_kafkacontroller_lastcommittedrecordoffset | gauge | | Offset of the newest metadata record that is committed.
kafka_controller_kafkacontroller_metadataerrorcount | gauge | | Requests that the controller could not decide or write because of an unexpected error, since the node started.
kafka_controller_controllereventmanager_eventqueuetimems | summary | | Milliseconds that a request waits inside the controller. It has no queue, so only the first request of an API waits, while its code is loaded.
kafka_controller_controllereventmanager_eventqueueprocessingtimems | summary | | Milliseconds that the controller takes to decide a request, without the wait for its commit.
kafka_log_logmanager_offlinelogdirectorycount | gauge | | Log directories that are offline.
kafka_log_logmanager_logdirectoryoffline | gauge | logDirectory | 1 if the log directory is offline.
kafka_log_log_size | gauge | topic, partition | Bytes of the partition's log on this node.
kafka_log_log_retentionsizein_percent | gauge | topic, partition | The log size as a percentage of retention.bytes; 0 without that limit (KIP-1257).
kafka_log_log_logstartoffset | gauge | topic, partition | The log start offset.
kafka_log_log_logendoffset | gauge | topic, partition | The log end offset.
kafka_log_logcleanermanager_max_dirty_percent | gauge | | The highest dirty ratio of any compacted log, in percent, as of the cleaner's last check.
kafka_log_logcleanermanager_uncleanable_partitions_count | gauge | | Logs whose compaction failed. They are not retried, and keep growing until the next restart.
kafka_log_logcleanermanager_time_since_last_run_ms | gauge | | Milliseconds since the cleaner last looked for logs to clean; 0 if it is turned off.
kafka_log_logflushstats_logflushrateandtimems | summary | | Flushes of logs to disk, in milliseconds.
kafka_server_raft_metrics_current_state | info | state | The node's role in the metadata quorum. Non-voters, including broker-only nodes, are observers.
kafka_server_raft_metrics_current_leader | gauge | | Node that leads the metadata quorum; -1 if none is known.
kafka_server_raft_metrics_current_epoch | gauge | | Epoch of the metadata quorum.
kafka_server_raft_metrics_high_watermark | gauge | | High watermark of the metadata log; -1 if it is not known.
kafka_server_raft_metrics_log_end_offset | gauge | | The end offset of the metadata log.
kafka_server_raft_metrics_number_of_voters | gauge | | Voters of the metadata quorum; only its leader has this metric.
kafka_server_raft_metrics_number_of_observers | gauge | | Observers of the metadata quorum; only its leader has this metric.
kafka_server_raft_metrics_commit_latency_avg | gauge | | Average time in milliseconds from writing a metadata record to its commit, over the last five minutes.
kafka_server_raft_metrics_commit_latency_max | gauge | | The longest time in milliseconds from writing a metadata record to its commit, over the last five minutes.
kafka_server_raft_metrics_election_latency_avg | gauge | | The average time in milliseconds for which this node knew no leader, over the elections of the last five minutes; NaN without one.
kafka_server_raft_metrics_election_latency_max | gauge | | The longest time in milliseconds for which this node knew no leader, over the same elections.
kafka_server_raft_metrics_append_records_rate | gauge | | The same as kafka_server_raftmetrics_append_records_rate.
kafka_server_raft_metrics_fetch_records_rate | gauge | | The same as kafka_server_raftmetrics_fetch_records_rate.
kafka_server_raftmetrics_current_state | gauge | current_state | Always 1. The names with raftmetrics and raftchannelmetrics are those of Strimzi's dashboards.
kafka_server_raftmetrics_current_leader | gauge | | The same as kafka_server_raft_metrics_current_leader.
kafka_server_raftmetrics_current_vote | gauge | | The candidate that this node has voted for during an election, its own ID on the leader, and otherwise -1.
kafka_server_raftmetrics_current_epoch | gauge | | The same as kafka_server_raft_metrics_current_epoch.
kafka_server_raftmetrics_high_watermark | gauge | | The same as kafka_server_raft_metrics_high_watermark.
kafka_server_raftmetrics_log_end_offset | gauge | | The same as kafka_server_raft_metrics_log_end_offset.
kafka_server_raftmetrics_commit_latency_avg | gauge | | The same as kafka_server_raft_metrics_commit_latency_avg.
kafka_server_raftmetrics_append_records_rate | gauge | | Metadata records per second that this node appended as the leader, over the last 30 seconds.
kafka_server_raftmetrics_fetch_records_rate | gauge | | Metadata records per second that this node replicated, over the last 30 seconds.
kafka_server_raftchannelmetrics_request_total | counter | | Raft requests that this node has sent.
kafka_server_raftchannelmetrics_response_total | counter | | Responses to those requests.
kafka_server_raftchannelmetrics_outgoing_byte_total | counter | | Bytes written to the connections for those requests.
kafka_server_raftchannelmetrics_incoming_byte_total | counter | | Bytes read from those connections.
process_cpu_seconds_total | counter | | CPU time of the process, over all threads.
process_resident_memory_bytes | gauge | | Resident memory of the process, including shared memory.
process_open_fds | gauge | | Open file descriptors.
process_max_fds | gauge | | The limit of open file descriptors.
process_start_time_seconds | gauge | | When the process started, in seconds since 1970.
millrace_build | info | version, node_id, cluster_id | The running version, with the node ID and cluster ID.
millrace_shards | gauge | | Running shard threads.
millrace_shards_max | gauge | | The maximum number of shards.
millrace_shards_in_use | gauge | | Shards that currently receive connections and partitions.
millrace_shard_handoffs_total | counter | | Partition handoffs between shards. Partitions that share a hash slot count as one.
millrace_shard_failed_handoffs_total | counter | | Partition handoffs that were abandoned, because the partition cannot move or its requests did not finish in time.
millrace_shard_load | gauge | shard | The fraction of a core (0 to 1) that the shard used in the last 250 ms, including its waits while a writer thread copied its records.
millrace_shard_saturation | gauge | shard | The fraction of the last 250 ms (0 to 1) in which requests queued, because the shard never caught up with them.
millrace_shard_busy_seconds_total | counter | shard | Time that the shard's event loop was busy.
millrace_shard_idle_seconds_total | counter | shard | Time that the shard's event loop was idle.
millrace_shard_turn_duration_seconds | histogram | shard | How long the shard worked on socket events or deferred work without polling. Requests that arrive meanwhile wait. Timers are not included.
millrace_shard_pulse_age_seconds | gauge | shard | Time since the shard's last pulse, which it sends four times a second.
millrace_shard_restarts_total | counter | shard | Shard restarts after a crash.
millrace_copied_bytes_total | counter | shard, direction | Bytes copied in memory. in: between socket and log; out: responses too small for zero-copy.
millrace_arena_used_bytes | gauge | shard, class | Bytes of the shard's arena that are in use, by purpose.
millrace_arena_chunks | gauge | shard | Chunks of the shard's arena that are in use.
millrace_arena_slabs | gauge | shard, state | Slabs of the shard's arena, in use and free.
millrace_ring_credits_outstanding | gauge | shard | The shard's outstanding requests to other threads.
millrace_ring_fill | gauge | shard | How full the fullest of the shard's outbound rings is, from 0 to 1.
millrace_requests_in_flight | gauge | shard | In-flight requests beyond the first of each connection, limited by queued.max.requests.
millrace_requests_waiting | gauge | shard | Requests waiting for a credit, for memory or for a request slot.
millrace_heap_request_bytes | gauge | shard | Bytes of requests and responses that are above 4 MB, or found no room in the arena.
millrace_journal_sync_duration_seconds | histogram | shard | The synchronous writes of the journals, each of which makes a group of appends durable.
millrace_journal_size_bytes | gauge | shard | The size of the shard's journals; 0 until a durable topic is written to.
millrace_journal_used_bytes | gauge | shard | The part of the journals that recovery would replay. Under load it stays below three quarters.
millrace_journal_written_bytes_total | counter | shard | Bytes written to the journals, including padding.
millrace_journal_checkpoint_syncs_total | counter | shard | Background fsyncs of segments, and flushes of the file system, that have freed space in the journals.
millrace_journal_overflows_total | counter | shard | Appends that were fsynced in their own segments, because a journal was full or too slow.
millrace_index_cache_bytes | gauge | shard | Memory for segment indexes, which millrace.index.cache.bytes limits.
millrace_producer_state_entries | gauge | shard | Producer state entries in open partitions. A producer counts once in each partition that it wrote to.
millrace_producer_state_bytes | gauge | shard | Memory for producer state, which millrace.producer.state.bytes limits.
millrace_producer_state_evictions_total | counter | shard | Idle producers that were evicted before producer.id.expiration.ms.
millrace_producer_state_refusals_total | counter | shard | Batches of new producers that were refused because too many producers were active recently.
millrace_delayed_records | gauge | shard | Pending delayed records and retries, in the open partitions that this node leads.
millrace_retry_dead_letters_waiting | gauge | shard | Records in retry topics that are waiting to be written to their dead-letter topic.
millrace_open_partitions | gauge | shard | Partitions whose log is open.
millrace_authentications_total | counter | result | SASL authentications and re-authentications, by result: accepted or refused.
millrace_connections_refused_total | counter | | Connections closed immediately because of a connection limit.
millrace_controller_without_vote | gauge | | 1 on a controller that is not a voter, for example after losing its disk, or that waits for lost metadata. The log and millrace status show the fix.
millrace_voter_machine | info | machine | The millrace.machine of a voter. It is absent on other nodes, and if that property is not set.
millrace_peer_failures_total | counter | peer | Failed connections, handshakes and requests to another node or to the identity_provider, and failed renewals of s3_credentials that are still valid. The log names each peer and reason.
millrace_certificate_expiry_timestamp_seconds | gauge | listener, store, subject, serial | When a certificate in a listener's keystore or truststore expires, in seconds since 1970. The listener of HTTPS is http. The store crl has the revocation lists, by issuer.
millrace_metadata_lost | gauge | | 1 on a node whose metadata the cluster has given up, until the file metadata-loss is deleted from its metadata directory.
millrace_broker_without_controller | gauge | | 1 on a broker that has had no heartbeat response from an active controller for broker.session.timeout.ms.
millrace_unresponsive_voters | gauge | | Voters that have not fetched from the active controller in the last ten seconds.
millrace_partitions_omitted | gauge | | Partitions without their own log metrics, because millrace.metrics.partitions.max is exceeded.
millrace_schema_topic_refused | gauge | | 1 while this node's schema registry rejects _schemas because it has lost records, or will do so because its records can expire. Checked twice a minute.
millrace_client_pushes_total | counter | result | Client metrics pushes, by result: accepted, partial (a series limit was reached) or unreadable.
millrace_otlp_exports_total | counter | result | Exports over OTLP: sent or failed.
millrace_log_directory_total_bytes | gauge | logDirectory | Size of the file system that holds the log directory.
millrace_log_directory_usable_bytes | gauge | logDirectory | Free bytes available to the node in the log directory, refreshed twice a minute.
millrace_log_directory_full | gauge | logDirectory | 1 while the log directory rejects producers because its free space or its free inodes have fallen to the reserve.
millrace_log_directory_hung | gauge | logDirectory | 1 while an operation in the log directory has exceeded millrace.log.dir.timeout.ms.
millrace_log_directory_logs | gauge | logDirectory | Logs in the directory.
`;

/** The names that the rules of confluentinc/jmx-monitoring-stacks give the same MBeans. Their `persec` are totals. */
export const confluentNames: ReadonlyMap<string, string> = new Map([
  ...[
    'kafka_controller_controllerstats_uncleanleaderelections',
    'kafka_network_requestmetrics_errors',
    'kafka_network_requestmetrics_requests',
    'kafka_server_brokertopicmetrics_bytesin',
    'kafka_server_brokertopicmetrics_bytesout',
    'kafka_server_brokertopicmetrics_messagesin',
    'kafka_server_brokertopicmetrics_totalfetchrequests',
    'kafka_server_brokertopicmetrics_totalproducerequests',
    'kafka_server_replicamanager_isrexpands',
    'kafka_server_replicamanager_isrshrinks',
  ].map((name) => [`${name}_total`, `${name}persec`] as const),
  [
    'kafka_network_socketserver_networkprocessoravgidle_percent',
    'kafka_network_socketserver_networkprocessoravgidlepercent',
  ],
  [
    'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent',
    'kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_oneminuterate',
  ],
  ['kafka_server_socket_server_metrics_connection_count', 'kafka_server_socketservermetrics_connection_count'],
]);

export const metricDefinitions: readonly MetricDefinition[] = table
  .trim()
  .split('\n')
  .map(readLine)
  .flatMap(withConfluentName);

const byName: ReadonlyMap<string, MetricDefinition> = new Map(metricDefinitions.map((one) => [one.name, one]));

export function metricDefinition(name: string): MetricDefinition {
  const found = byName.get(name);
  assert(found !== undefined, `no metric ${name} is defined`);
  return found;
}

/** The copy is a gauge, because OpenMetrics requires the name of a counter to end in `_total`. */
function withConfluentName(metric: MetricDefinition): MetricDefinition[] {
  const name = confluentNames.get(metric.name);
  if (name === undefined) return [metric];
  const labels = metric.labels.map((label) => label.replace('networkProcessor', 'network_processor'));
  return [metric, { name, type: 'gauge', labels, help: `The same as ${metric.name}, for Confluent's dashboards.` }];
}

function readLine(line: string): MetricDefinition {
  const [name, type, labels, help] = line.split('|').map((cell) => cell.trim());
  assert(name !== undefined && type !== undefined && labels !== undefined && help !== undefined, `four cells: ${line}`);
  return { name, type: type as MetricType, labels: labels === '' ? [] : labels.split(', '), help };
}
