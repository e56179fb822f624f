import { expiryWarningDays, revocationStore, revocationWarningHours } from '#engine/base/certificate-expiry.ts';

export interface Alert {
  readonly name: string;
  readonly severity: 'warning' | 'critical';
  readonly expression: string;
  /** How long the expression must hold. */
  readonly forMinutes: number;
  readonly summary: string;
  /** What the operator should do. */
  readonly action: string;
}

/** Restricts an alert to Millrace nodes, because Apache Kafka exports many of the same metrics. */
const onlyMillraceNodes = (expression: string): string => `${expression} and on (job, instance) millrace_build_info`;

/**
 * The rules assume that a job is a cluster and an instance is a node. Aggregations keep `namespace`, by which the
 * Prometheus Operator routes an alert to its team.
 */
export const alerts: readonly Alert[] = [
  {
    name: 'MillraceNodeDown',
    severity: 'critical',
    expression: 'up == 0 and on (job, instance) last_over_time(millrace_build_info[1d])',
    forMinutes: 2,
    summary: '{{ $labels.instance }} is not responding to scrapes.',
    action: 'Check its log and restart it. If its disks are lost, replace the node.',
  },
  {
    name: 'MillraceNoActiveController',
    severity: 'critical',
    expression: `sum by (namespace, job) (${onlyMillraceNodes('kafka_controller_kafkacontroller_activecontrollercount')}) == 0`,
    forMinutes: 1,
    summary: '{{ $labels.job }} has no active controller, so no partition can get a new leader.',
    action: 'Start the controllers that are down, or fix the network between them. The quorum needs a majority.',
  },
  {
    name: 'MillraceVoterMissing',
    severity: 'warning',
    expression: 'max by (namespace, job) (millrace_unresponsive_voters or millrace_controller_without_vote) > 0',
    forMinutes: 5,
    summary:
      'A controller of {{ $labels.job }} is unresponsive or not a voter, so the quorum tolerates fewer failures.',
    action: 'Run `millrace status`, which shows the controller and the fix.',
  },
  {
    name: 'MillraceVotersShareMachine',
    severity: 'warning',
    expression:
      'millrace_voter_machine_info and on (job, machine) count by (namespace, job, machine) (millrace_voter_machine_info) > 1',
    forMinutes: 10,
    summary:
      'The voter {{ $labels.instance }} shares the machine {{ $labels.machine }} with another, so one failure stops both.',
    action: 'Move one of them to another machine. In Kubernetes, set separateMachines=true.',
  },
  {
    name: 'MillraceOfflinePartitions',
    severity: 'critical',
    expression: `max by (namespace, job) (${onlyMillraceNodes('kafka_controller_kafkacontroller_offlinepartitionscount')}) > 0`,
    forMinutes: 1,
    summary: '{{ $value }} partitions of {{ $labels.job }} have no leader, and clients cannot use them.',
    action:
      'Start a broker that was in sync; `kafka-topics.sh --describe --unavailable-partitions` lists the replicas.',
  },
  {
    name: 'MillraceUnderMinInSyncReplicas',
    severity: 'critical',
    expression: onlyMillraceNodes('kafka_server_replicamanager_underminisrpartitioncount > 0'),
    forMinutes: 1,
    summary:
      '{{ $value }} partitions on {{ $labels.instance }} are below min.insync.replicas and reject writes with acks=all.',
    action: 'Bring back the missing replicas, which `kafka-topics.sh --describe --under-min-isr-partitions` shows.',
  },
  {
    name: 'MillraceUnderReplicatedPartitions',
    severity: 'warning',
    expression: onlyMillraceNodes('kafka_server_replicamanager_underreplicatedpartitions > 0'),
    forMinutes: 10,
    summary: '{{ $value }} partitions on {{ $labels.instance }} are under-replicated.',
    action:
      'Find the missing or slow broker with `kafka-topics.sh --describe --under-replicated-partitions`, and do not stop any other node.',
  },
  {
    name: 'MillraceUncleanElection',
    severity: 'critical',
    expression: `max by (namespace, job) (${onlyMillraceNodes('increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m])')}) > 0`,
    forMinutes: 0,
    summary: '{{ $labels.job }} had an unclean leader election, so acknowledged records may be lost.',
    action:
      'Notify the owners of the topics that allow unclean elections, and set unclean.leader.election.enable=false where data loss is worse than downtime.',
  },
  {
    name: 'MillraceDiskNearlyFull',
    severity: 'warning',
    expression: 'millrace_log_directory_usable_bytes / millrace_log_directory_total_bytes < 0.1',
    forMinutes: 5,
    summary:
      '{{ $labels.logDirectory }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free, and rejects producers when it is full.',
    action: 'Lower the retention of the largest topics, reassign partitions to other disks, or enlarge the disk.',
  },
  {
    name: 'MillraceLogDirectoryUnwritable',
    severity: 'critical',
    expression: 'millrace_log_directory_full + millrace_log_directory_hung > 0',
    forMinutes: 0,
    summary: '{{ $labels.logDirectory }} on {{ $labels.instance }} is full or hung.',
    action: 'Check the server log, then free space or repair the disk. Writes resume without a restart.',
  },
  {
    name: 'MillraceLogDirectoryOffline',
    severity: 'critical',
    expression: onlyMillraceNodes('kafka_log_logmanager_logdirectoryoffline == 1'),
    forMinutes: 0,
    summary: '{{ $labels.logDirectory }} on {{ $labels.instance }} is offline after a disk error.',
    action: 'Check the error in the server log, free or replace the disk, and restart the node.',
  },
  {
    name: 'MillraceShardDied',
    severity: 'warning',
    expression: 'increase(millrace_shard_restarts_total[10m]) > 0',
    forMinutes: 0,
    summary: 'Shard {{ $labels.shard }} of {{ $labels.instance }} crashed and was restarted.',
    action: 'Report a bug, and attach the output of `millrace debug bundle --log SERVER_LOG`.',
  },
  {
    name: 'MillraceConsumerGroupBehind',
    severity: 'warning',
    expression: 'max by (namespace, job, consumergroup) (kafka_consumergroup_max_lag_seconds) > 300',
    forMinutes: 5,
    summary: 'Group {{ $labels.consumergroup }} has a consumer lag of {{ $value | humanizeDuration }}.',
    action:
      'Check with `millrace group describe` that its consumers are running and committing. Add consumers if they are overloaded, or delete the group if it is unused.',
  },
  {
    name: 'MillraceShareGroupBehind',
    severity: 'warning',
    expression: 'max by (namespace, job, sharegroup) (kafka_sharegroup_max_lag_seconds) > 300',
    forMinutes: 5,
    summary:
      'The share group {{ $labels.sharegroup }} has an unfinished record that is {{ $value | humanizeDuration }} old.',
    action:
      'Check with `kafka-share-groups.sh --describe` that its consumers are running and acknowledging. Add consumers if they are overloaded.',
  },
  {
    name: 'MillraceDeadLettersDropped',
    severity: 'critical',
    expression: 'increase(millrace_share_dropped_dead_letters_total[10m]) > 0',
    forMinutes: 0,
    summary: '{{ $labels.instance }} has dropped failed jobs, because their dead-letter topic cannot be written.',
    action:
      'The server log names the group and the offsets, and `millrace group describe` the cause. Restart a worker to recreate the topic.',
  },
  {
    name: 'MillraceLagNotMeasured',
    severity: 'warning',
    expression: 'millrace_lag_offsets_omitted > 0',
    forMinutes: 10,
    summary:
      '{{ $labels.instance }} does not measure the lag of {{ $value }} offsets, so some groups are not monitored.',
    action: 'Delete unused groups, or raise millrace.metrics.lag.offsets.max and restart the node.',
  },
  {
    name: 'MillraceCertificateExpiring',
    severity: 'warning',
    expression: `millrace_certificate_expiry_timestamp_seconds{store!="${revocationStore}"} - time() < ${expiryWarningDays} * 86400`,
    forMinutes: 1,
    summary: `The certificate of {{ $labels.subject }} in the {{ $labels.store }} of {{ $labels.listener }} on {{ $labels.instance }} has expired, or will within ${expiryWarningDays} days.`,
    action: 'Replace it, or remove it if it is a CA that is no longer used.',
  },
  {
    name: 'MillraceRevocationListExpiring',
    severity: 'critical',
    expression: `millrace_certificate_expiry_timestamp_seconds{store="${revocationStore}"} - time() < ${revocationWarningHours} * 3600`,
    forMinutes: 1,
    summary: `The revocation list of {{ $labels.subject }} on {{ $labels.instance }} has expired, or will within ${revocationWarningHours} hours.`,
    action: "Renew the file in millrace.ssl.crl.location. An expired list locks out all of its CA's clients.",
  },
  {
    name: 'MillraceReplicaStalled',
    severity: 'warning',
    expression: 'millrace_stalled_replicas > 0',
    forMinutes: 5,
    summary: '{{ $labels.instance }} cannot fetch {{ $value }} partitions from their leaders.',
    action: "The broker's log names the leader and the reason.",
  },
  {
    name: 'MillraceTierFailing',
    severity: 'warning',
    expression: 'millrace_tier_failing > 0',
    forMinutes: 10,
    summary:
      'Tiered storage is failing on {{ $labels.instance }} ({{ $labels.work }}). Without uploads, its disks will fill up.',
    action: 'Run `millrace status` to see the cause.',
  },
  {
    name: 'MillraceTierSegmentsUnlisted',
    severity: 'critical',
    expression: 'millrace_tier_unlisted_offsets{topic!=""} > 0',
    forMinutes: 1,
    summary:
      '{{ $value }} offsets of {{ $labels.topic }} cannot be read, because __remote_log_metadata has lost their segments.',
    action: 'Run `millrace remote rebuild` to recover the metadata from the bucket.',
  },
  {
    name: 'MillraceMirrorLagging',
    severity: 'warning',
    expression: 'max by (namespace, job, mirror) (millrace_mirror_lag_seconds) > 60',
    forMinutes: 5,
    summary:
      'The mirror {{ $labels.mirror }} is {{ $value }} seconds behind its source. A failover would lose that much.',
    action: 'Run `millrace mirror status` to see whether the source is reachable, and check the throttle.',
  },
  {
    name: 'MillraceMirrorFailed',
    severity: 'critical',
    expression:
      'max by (namespace, job, mirror) (millrace_mirror_partitions{state="FAILED"} or millrace_mirror_sync_failing or millrace_mirror_incomplete_partitions) > 0',
    forMinutes: 5,
    summary: 'The mirror {{ $labels.mirror }} has stopped copying some records, offsets, ACLs or schemas.',
    action: 'Run `millrace mirror status` to see the cause, and the command that recovers.',
  },
  {
    name: 'MillraceLogDamaged',
    severity: 'critical',
    // Damage found at startup is counted before the first scrape.
    expression:
      'increase(millrace_damaged_logs_total[10m]) > 0 or (millrace_damaged_logs_total > 0 unless millrace_damaged_logs_total offset 10m)',
    forMinutes: 0,
    summary: 'A log on {{ $labels.instance }} has lost records, because its files were removed or truncated.',
    action: 'Run `millrace status` to see whether the replica was rebuilt, and find out what changed its files.',
  },
  {
    name: 'MillraceJournalLost',
    severity: 'critical',
    // A loss is found only at startup, so the counter never increases between two scrapes.
    expression: 'millrace_journal_losses_total > 0 unless millrace_journal_losses_total offset 10m > 0',
    forMinutes: 0,
    summary: 'A journal on {{ $labels.instance }} was missing or damaged after a system crash.',
    action: 'Read the log of its start. Durable topics without other replicas may have lost their last records.',
  },
  {
    name: 'MillraceRecordsAbandoned',
    severity: 'critical',
    // A partition usually goes on before the first scrape.
    expression:
      'increase(millrace_abandoned_ranges_total[10m]) > 0 or (millrace_abandoned_ranges_total > 0 unless millrace_abandoned_ranges_total offset 10m)',
    forMinutes: 0,
    summary: 'A partition on {{ $labels.instance }} has gone on without records that may have been committed.',
    action: 'Run `millrace status` to see the offsets, and tell the owners of the topic.',
  },
  {
    name: 'MillraceMetadataLost',
    severity: 'critical',
    expression: 'millrace_metadata_lost > 0',
    forMinutes: 0,
    summary: 'The cluster has gone on without metadata that {{ $labels.instance }} once had.',
    action:
      'Check recent changes to topics, configurations, ACLs and credentials. Then delete metadata-loss in the metadata directory of this node.',
  },
  {
    name: 'MillracePartitionsWaiting',
    severity: 'critical',
    expression: 'millrace_waiting_partitions > 0',
    forMinutes: 1,
    summary: '{{ $value }} partitions on {{ $labels.instance }} are unavailable, and wait for an absent replica.',
    action: 'Start the broker that `millrace status` names, or go on without it: `millrace scrub accept-loss --all`.',
  },
  {
    name: 'MillraceCorruptionFound',
    severity: 'warning',
    expression:
      'increase(millrace_corrupt_ranges_total[10m]) > 0 or increase(millrace_corrupt_replica_fetches_total[10m]) > 0',
    forMinutes: 0,
    summary: '{{ $labels.instance }} has found a corrupt batch in its own log or in that of a leader.',
    action: 'Run `millrace scrub`, and check the disk and memory of the broker that had the batch.',
  },
  {
    name: 'MillraceCorruptionUnrepaired',
    severity: 'critical',
    expression: 'millrace_unrepaired_ranges > 0',
    forMinutes: 1,
    summary: 'A log on {{ $labels.instance }} has corrupt records that cannot be repaired.',
    action: 'Run `millrace status` to see the offsets, the cause and the fix.',
  },
  {
    name: 'MillraceLeaderLostRecords',
    severity: 'critical',
    expression: 'increase(millrace_refused_truncations_total[5m]) > 0',
    forMinutes: 0,
    summary: 'A follower on {{ $labels.instance }} has committed records that its leader has lost.',
    action: 'Stop the leader named in the log of this node, and elect the follower. Do not restart the follower first.',
  },
  {
    name: 'MillraceSchemaTopicRefused',
    severity: 'critical',
    expression: 'millrace_schema_topic_refused > 0',
    forMinutes: 1,
    summary: 'The schema registry on {{ $labels.instance }} reports that _schemas can expire or has lost records.',
    action:
      'Run `millrace status` or check the log of this node for the cause and the fix. Do not restart the node first.',
  },
  {
    name: 'MillraceHealthCheckFailing',
    severity: 'warning',
    // The gateway serves this metric. The alerts above cover what it counts as `cluster`.
    expression: 'max by (namespace, job, check) (millrace_health_problems{check!="cluster", level!="unknown"}) > 0',
    forMinutes: 5,
    summary: 'The health check {{ $labels.check }} of {{ $labels.job }} has found a problem.',
    action: "Run `millrace status`, or open the console's overview, to see the cause and the fix.",
  },
  {
    name: 'MillraceBackupLate',
    severity: 'critical',
    // The lookback keeps the alert firing after the command has died and stopped reporting.
    expression:
      'time() - max by (namespace, place, topics) (max_over_time(millrace_backup_last_success_timestamp_seconds[7d])) > max by (namespace, place, topics) (last_over_time(millrace_backup_late_after_seconds[7d]))',
    forMinutes: 5,
    summary: 'The latest backup in {{ $labels.place }} is {{ $value | humanizeDuration }} old.',
    action: 'Check that `millrace backup create` is running, and look for errors in its output.',
  },
];

/** A file for Prometheus' `rule_files`. JSON strings are valid YAML. */
export function rulesFile(): string {
  const rules = alerts.flatMap(({ name, severity, expression, forMinutes, summary, action }) => [
    `      - alert: ${name}`,
    `        expr: ${JSON.stringify(expression)}`,
    ...(forMinutes === 0 ? [] : [`        for: ${forMinutes}m`]),
    '        labels:',
    `          severity: ${severity}`,
    '        annotations:',
    `          summary: ${JSON.stringify(summary)}`,
    `          description: ${JSON.stringify(action)}`,
  ]);
  return ['groups:', '  - name: millrace', '    rules:', ...rules, ''].join('\n');
}
