/**
 * Apache Kafka's internal keys: accepted, but never described to clients. The columns are explained in
 * ../definition-table.ts.
 */
export const brokerInternalTable = `
controller.performance.always.log.threshold.ms | LONG | 2000 | [0,...] | medium | read-only, no effect | Controller events that take longer than this are logged immediately.
controller.performance.sample.period.ms | LONG | 60000 | [100,...] | medium | read-only, no effect | How often the slowest controller event is logged.
group.consumer.assignor.offload.enable | BOOLEAN | true | | medium | cluster-wide | Whether assignments of consumer groups are computed on a background thread.
group.consumer.regex.refresh.interval.ms | INT | 600000 | [10000,...] | medium | read-only | The maximum interval between evaluations of a regex subscription.
group.share.assignor.offload.enable | BOOLEAN | true | | medium | cluster-wide, no effect | Whether assignments of share groups are computed on a background thread.
group.share.dlq.manager.class.name | STRING | org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager | | medium | read-only, no effect | Java class that writes to dead-letter topics in Apache Kafka.
group.share.initialize.retry.interval.ms | INT | 30000 | [1,...] | low | read-only | The delay before share state initialisation is retried.
group.share.persister.class.name | STRING | org.apache.kafka.server.share.persister.DefaultStatePersister | | medium | read-only, no effect | Java class that keeps share state in Apache Kafka.
group.streams.acceptable.recovery.lag | LONG | 10000 | [0,...] | medium | read-only | The maximum lag, in records, at which a streams task counts as caught up.
group.streams.assignor.offload.enable | BOOLEAN | true | | medium | cluster-wide | Whether assignments of streams groups are computed on a background thread.
group.streams.max.warmup.replicas | INT | 20 | [0,...] | medium | read-only | The maximum number of warm-up replicas that can be configured for a streams group.
group.streams.min.task.offset.interval.ms | INT | 15000 | [1,...] | medium | read-only | The minimum task offset reporting interval that can be configured for a streams group.
group.streams.num.warmup.replicas | INT | 2 | [0,...] | medium | read-only | The maximum number of concurrent warm-up tasks in a streams group; with 0, tasks move immediately.
group.streams.task.offset.interval.ms | INT | 60000 | [1,...] | medium | read-only | How often members of a streams group report the offsets of their tasks.
internal.metadata.delete.delay.millis | LONG | 60000 | | low | read-only, no effect | The delay before deleted metadata segments and snapshots are removed from disk.
internal.metadata.log.segment.bytes | INT | null | | low | read-only | The metadata log segment size, without a minimum, for tests.
internal.metadata.max.batch.size.in.bytes | INT | 8388608 | | low | read-only, no effect | The maximum size of a batch of metadata records.
log.initial.task.delay.ms | LONG | 30000 | [0,...] | low | read-only | The delay after startup before periodic log maintenance begins.
producer.id.expiration.check.interval.ms | INT | 600000 | [1,...] | low | read-only | The interval between checks for expired producer IDs.
remote.log.index.file.cache.ttl.ms | LONG | 900000 | [-1,...] | low | read-only | How long an unused index of a remote segment stays in memory.
remote.log.manager.task.retry.backoff.max.ms | LONG | 30000 | [1,...] | low | read-only, no effect | The maximum backoff before a failed remote storage task is retried.
remote.log.manager.task.retry.backoff.ms | LONG | 500 | [1,...] | low | read-only, no effect | The initial backoff before a failed remote storage task is retried.
remote.log.manager.task.retry.jitter | DOUBLE | 0.2 | [0,...,0.5] | low | read-only, no effect | The random jitter applied to the backoff of remote storage tasks.
server.max.startup.time.ms | LONG | 9223372036854775807 | [0,...] | medium | read-only, no effect | The maximum time allowed for startup.
share.coordinator.cold.partition.snapshot.interval.ms | INT | 300000 | [1,...] | low | read-only | The interval at which idle share partitions are snapshotted again.
share.coordinator.state.topic.prune.interval.ms | INT | 300000 | [1,...] | low | read-only | The interval between deletions of obsolete share state records.
unclean.leader.election.interval.ms | LONG | 300000 | [1,...] | medium | read-only | The interval between checks for partitions that need an unclean election.
unstable.api.versions.enable | BOOLEAN | false | | high | read-only, no effect | Whether unstable API versions are enabled.
unstable.feature.versions.enable | BOOLEAN | false | | high | read-only, no effect | Whether unstable feature levels are enabled.
`;
