export interface Alert {
  readonly name: string;
  readonly severity: 'warning' | 'critical';
  readonly expression: string;
  /** How long the expression must hold. */
  readonly forMinutes: number;
  readonly summary: string;
  /** What to do. */
  readonly action: string;
}

/** Apache Kafka has many of these metrics too, and the advice is for Millrace. */
const ofMillrace = (expression: string): string => `${expression} and on (job, instance) millrace_build_info`;

/** A job is taken for a cluster, and an instance for a node. */
export const alerts: readonly Alert[] = [
  {
    name: 'MillraceNodeDown',
    severity: 'critical',
    expression: 'up == 0 and on (job, instance) last_over_time(millrace_build_info[1d])',
    forMinutes: 2,
    summary: '{{ $labels.instance }} does not answer scrapes.',
    action: 'Read the end of its log and start it again; if its disks are lost, replace the node.',
  },
  {
    name: 'MillraceNoActiveController',
    severity: 'critical',
    expression: `sum by (job) (${ofMillrace('kafka_controller_kafkacontroller_activecontrollercount')}) == 0`,
    forMinutes: 1,
    summary: '{{ $labels.job }} has no active controller, so no partition can get a new leader.',
    action: 'Start the controllers that are down, or mend the network between them: more than half must be in contact.',
  },
  {
    name: 'MillraceVoterMissing',
    severity: 'warning',
    expression: 'max by (job) (millrace_silent_voters or millrace_controller_without_vote) > 0',
    forMinutes: 5,
    summary: 'A controller of {{ $labels.job }} is silent or has no vote, so the quorum survives fewer failures.',
    action: 'Run `millrace status`, which names the controller and the cure.',
  },
  {
    name: 'MillraceOfflinePartitions',
    severity: 'critical',
    expression: `max by (job) (${ofMillrace('kafka_controller_kafkacontroller_offlinepartitionscount')}) > 0`,
    forMinutes: 1,
    summary: '{{ $value }} partitions of {{ $labels.job }} have no leader, and clients cannot use them.',
    action:
      'Start a broker that was in sync; `kafka-topics.sh --describe --unavailable-partitions` lists the replicas.',
  },
  {
    name: 'MillraceUnderMinInSyncReplicas',
    severity: 'critical',
    expression: ofMillrace('kafka_server_replicamanager_underminisrpartitioncount > 0'),
    forMinutes: 1,
    summary: '{{ $value }} partitions on {{ $labels.instance }} refuse records with acks=all.',
    action: 'Bring back the missing replicas, which `kafka-topics.sh --describe --under-min-isr-partitions` shows.',
  },
  {
    name: 'MillraceUnderReplicatedPartitions',
    severity: 'warning',
    expression: ofMillrace('kafka_server_replicamanager_underreplicatedpartitions > 0'),
    forMinutes: 10,
    summary: '{{ $value }} partitions on {{ $labels.instance }} have replicas out of sync.',
    action:
      'Find the missing or slow broker with `kafka-topics.sh --describe --under-replicated-partitions`, and stop no other node meanwhile.',
  },
  {
    name: 'MillraceUncleanElection',
    severity: 'critical',
    expression: `max by (job) (${ofMillrace('increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m])')}) > 0`,
    forMinutes: 0,
    summary: 'A replica of {{ $labels.job }} that was not in sync became leader, so acknowledged records may be lost.',
    action:
      'Tell the owners of the topics that allow it, and set unclean.leader.election.enable=false where a loss is worse than a pause.',
  },
  {
    name: 'MillraceDiskNearlyFull',
    severity: 'warning',
    expression: 'millrace_log_directory_usable_bytes / millrace_log_directory_total_bytes < 0.1',
    forMinutes: 5,
    summary:
      '{{ $labels.logDirectory }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free, and goes offline when it is full.',
    action: 'Lower the retention of the largest topics, move partitions to other disks, or enlarge the disk.',
  },
  {
    name: 'MillraceLogDirectoryOffline',
    severity: 'critical',
    expression: ofMillrace('kafka_log_logmanager_logdirectoryoffline == 1'),
    forMinutes: 0,
    summary: '{{ $labels.logDirectory }} on {{ $labels.instance }} is offline after an error of its disk.',
    action: 'Read the error in the log of the node, free or replace the disk, and restart the node.',
  },
  {
    name: 'MillraceShardDied',
    severity: 'warning',
    expression: 'increase(millrace_shard_deaths_total[10m]) > 0',
    forMinutes: 0,
    summary: 'Shard {{ $labels.shard }} of {{ $labels.instance }} died and was started again.',
    action: 'Report it, with the file that `millrace debug bundle --log LOG_OF_THE_NODE` writes.',
  },
  {
    name: 'MillraceConsumerGroupBehind',
    severity: 'warning',
    expression: 'max by (job, consumergroup) (kafka_consumergroup_max_lag_seconds) > 300',
    forMinutes: 5,
    summary: 'The group {{ $labels.consumergroup }} is {{ $value | humanizeDuration }} behind.',
    action:
      'Check with `millrace group describe` that its consumers run and commit; add some if they are busy, or delete the group if it is out of use.',
  },
  {
    name: 'MillraceShareGroupBehind',
    severity: 'warning',
    expression: 'max by (job, sharegroup) (kafka_sharegroup_max_lag_seconds) > 300',
    forMinutes: 5,
    summary:
      'The share group {{ $labels.sharegroup }} has an unfinished record that is {{ $value | humanizeDuration }} old.',
    action:
      'Check with `kafka-share-groups.sh --describe` that its consumers run and acknowledge, and add some if they are busy.',
  },
  {
    name: 'MillraceLagNotMeasured',
    severity: 'warning',
    expression: 'millrace_lag_offsets_left_out > 0',
    forMinutes: 10,
    summary:
      '{{ $labels.instance }} does not measure the lag of {{ $value }} offsets, so some groups can fall behind unseen.',
    action: 'Delete groups that are out of use, or raise millrace.metrics.lag.offsets.max and restart the node.',
  },
  {
    name: 'MillraceTierFailing',
    severity: 'warning',
    expression: 'millrace_tier_failing > 0',
    forMinutes: 10,
    summary: 'Tiered storage fails on {{ $labels.instance }} ({{ $labels.work }}); without copies its disks fill up.',
    action: 'Run `millrace status`, which says why.',
  },
  {
    name: 'MillraceTierSegmentsUnlisted',
    severity: 'critical',
    expression: 'millrace_tier_unlisted_offsets{topic!=""} > 0',
    forMinutes: 1,
    summary:
      '{{ $value }} offsets of {{ $labels.topic }} cannot be read, because __remote_log_metadata has lost their segments.',
    action: 'Run `millrace remote rebuild`, which lists the segments again from the bucket.',
  },
  {
    name: 'MillraceLogDamaged',
    severity: 'critical',
    // A log that is found damaged at a start is counted before the first scrape.
    expression:
      'increase(millrace_damaged_logs_total[10m]) > 0 or (millrace_damaged_logs_total > 0 unless millrace_damaged_logs_total offset 10m)',
    forMinutes: 0,
    summary: 'A log on {{ $labels.instance }} has lost records, because its files were removed or truncated.',
    action: 'Run `millrace status` to see whether the replica was refilled, and find out what changed its files.',
  },
  {
    name: 'MillraceLeaderLostRecords',
    severity: 'critical',
    expression: 'increase(millrace_refused_truncations_total[5m]) > 0',
    forMinutes: 0,
    summary: 'A follower on {{ $labels.instance }} has committed records that its leader has lost.',
    action:
      'Stop the leader that the log of this node names, and elect the follower. Do not restart the follower first.',
  },
  {
    name: 'MillraceSchemaTopicRefused',
    severity: 'critical',
    expression: 'millrace_schema_topic_refused > 0',
    forMinutes: 1,
    summary: 'The schema registry on {{ $labels.instance }} refuses _schemas, which can expire or has lost records.',
    action:
      'Run `millrace status`, or read the log of this node: they say why and what to do. Do not restart the node first.',
  },
  {
    name: 'MillraceBackupLate',
    severity: 'critical',
    // The look back keeps the alert alive when the command is dead and reports nothing.
    expression:
      'time() - max by (place, topics) (max_over_time(millrace_backup_last_success_timestamp_seconds[7d])) > max by (place, topics) (last_over_time(millrace_backup_late_after_seconds[7d]))',
    forMinutes: 5,
    summary: 'The newest backup in {{ $labels.place }} is {{ $value | humanizeDuration }} old.',
    action: 'Check that `millrace backup create` runs, and read its output: it says why a backup failed.',
  },
];

/** A file for Prometheus' `rule_files`. A text in JSON is one in YAML, too. */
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
