/** Groups, their offsets and share state. The columns are explained in ../definition-table.ts. */
export const brokerGroupsTable = `
errors.deadletterqueue.auto.create.topics.enable | BOOLEAN | false | | medium | cluster-wide | Whether a share group's dead-letter topic is created on first use.
errors.deadletterqueue.topic.name.prefix | STRING | dlq. | | medium | cluster-wide | The required prefix of dead-letter topic names; empty allows any name.
group.consumer.assignment.interval.ms | INT | 1000 | [0,...] | medium | cluster-wide | The minimum interval between assignment computations for a consumer group.
group.consumer.assignors | LIST | uniform,range | non-empty list | medium | read-only | The server-side assignors, such as uniform and range. The first is the default.
group.consumer.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | read-only | The heartbeat interval given to members of a consumer group.
group.consumer.max.assignment.interval.ms | INT | 15000 | [0,...] | medium | read-only | The maximum assignment interval that can be configured for a group.
group.consumer.max.heartbeat.interval.ms | INT | 15000 | [1,...] | medium | read-only | The maximum heartbeat interval that can be configured for a consumer group.
group.consumer.max.session.timeout.ms | INT | 60000 | [1,...] | medium | read-only | The maximum session timeout that can be configured for a consumer group.
group.consumer.max.size | INT | 2147483647 | [1,...] | medium | read-only | The maximum number of members in a consumer group.
group.consumer.migration.policy | STRING | bidirectional | (case insensitive) [DISABLED, DOWNGRADE, UPGRADE, BIDIRECTIONAL] | medium | read-only | Which online conversions between the classic and consumer protocols are allowed: disabled, upgrade, downgrade or bidirectional.
group.consumer.min.assignment.interval.ms | INT | 0 | [0,...] | medium | read-only | The minimum assignment interval that can be configured for a group.
group.consumer.min.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | read-only | The minimum heartbeat interval that can be configured for a consumer group.
group.consumer.min.session.timeout.ms | INT | 45000 | [1,...] | medium | read-only | The minimum session timeout that can be configured for a consumer group.
group.consumer.session.timeout.ms | INT | 45000 | [1,...] | medium | read-only | A member of a consumer group that sends no heartbeat for this long is removed from the group.
group.coordinator.append.linger.ms | INT | -1 | [-1,...] | medium | read-only, no effect | How long the group coordinator batches records before writing them; -1 is adaptive, and 0 writes immediately.
group.coordinator.background.threads | INT | 2 | [1,...] | high | read-only, no effect | The number of threads for background group work, such as evaluating regular expressions.
group.coordinator.cached.buffer.max.bytes | INT | 1048588 | [524288,...] | medium | cluster-wide, no effect | The largest append buffer that the coordinator keeps for reuse.
group.coordinator.rebalance.protocols | LIST | classic,consumer,streams | non-empty list of [consumer, classic, share, streams] | medium | read-only | The enabled group protocols. consumer, share and streams also depend on their feature levels.
group.coordinator.threads | INT | 4 | [1,...] | high | read-only, no effect | The number of coordinator threads in Apache Kafka. Millrace runs this coordinator on the shards.
group.initial.rebalance.delay.ms | INT | 3000 | | medium | read-only | How long the first rebalance of an empty classic group waits for more members. It is 0 on a broker without a configuration file.
group.max.session.timeout.ms | INT | 1800000 | | medium | read-only | The maximum session timeout that a classic member can request.
group.max.size | INT | 2147483647 | [1,...] | medium | read-only | The maximum number of members in a classic group.
group.min.session.timeout.ms | INT | 6000 | | medium | read-only | The minimum session timeout that a classic member can request.
group.share.assignment.interval.ms | INT | 1000 | [0,...] | medium | cluster-wide | The minimum interval between assignment computations for a share group.
group.share.assignors | LIST | simple | non-empty list | medium | read-only, no effect | The assignor of share groups.
group.share.delivery.count.limit | INT | 5 | [2,...,10] | medium | read-only | The maximum number of delivery attempts for a record in a share group.
group.share.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | read-only | The heartbeat interval given to members of a share group.
group.share.max.assignment.interval.ms | INT | 15000 | [0,...] | medium | read-only | The maximum assignment interval that can be configured for a share group.
group.share.max.delivery.count.limit | INT | 10 | [5,...,25] | medium | read-only | The maximum delivery count limit that can be configured for a share group.
group.share.max.heartbeat.interval.ms | INT | 15000 | [1,...] | medium | read-only | The maximum heartbeat interval that can be configured for a share group.
group.share.max.partition.max.record.locks | INT | 4000 | [2000,...,10000] | medium | read-only | The maximum number of record locks per partition that can be configured for a share group.
group.share.max.record.lock.duration.ms | INT | 60000 | [30000,...,3600000] | medium | read-only | The maximum record lock duration that can be configured for a share group.
group.share.max.session.timeout.ms | INT | 60000 | [1,...] | medium | read-only | The maximum session timeout that can be configured for a share group.
group.share.max.share.sessions | INT | 2000 | [1,...] | medium | read-only | The maximum number of share sessions on this broker.
group.share.max.size | INT | 200 | [1,...,1000] | medium | read-only | The maximum number of members in a share group.
group.share.min.assignment.interval.ms | INT | 0 | [0,...] | medium | read-only | The minimum assignment interval that can be configured for a share group.
group.share.min.delivery.count.limit | INT | 2 | [2,...,5] | medium | read-only | The minimum delivery count limit that can be configured for a share group.
group.share.min.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | read-only | The minimum heartbeat interval that can be configured for a share group.
group.share.min.partition.max.record.locks | INT | 100 | [100,...,2000] | medium | read-only | The minimum number of record locks per partition that can be configured for a share group.
group.share.min.record.lock.duration.ms | INT | 15000 | [1000,...,30000] | medium | read-only | The minimum record lock duration that can be configured for a share group.
group.share.min.session.timeout.ms | INT | 45000 | [1,...] | medium | read-only | The minimum session timeout that can be configured for a share group.
group.share.partition.max.record.locks | INT | 2000 | [100,...,10000] | medium | read-only | The maximum number of in-flight records per share partition.
group.share.record.lock.duration.ms | INT | 30000 | [1000,...,3600000] | medium | read-only | How long an acquired record stays locked to one member of a share group.
group.share.session.timeout.ms | INT | 45000 | [1,...] | medium | read-only | A member of a share group that sends no heartbeat for this long is removed from the group.
group.streams.assignment.interval.ms | INT | 1000 | [0,...] | medium | cluster-wide | The minimum interval between assignment computations for a streams group.
group.streams.assignors | LIST | sticky | non-empty list | medium | read-only, no effect | The assignors for streams groups. The first is the default.
group.streams.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | read-only | The heartbeat interval given to members of a streams group.
group.streams.initial.rebalance.delay.ms | INT | 3000 | [0,...] | medium | read-only | How long the first rebalance of an empty streams group waits for more members.
group.streams.max.assignment.interval.ms | INT | 15000 | [0,...] | medium | read-only | The maximum assignment interval that can be configured for a streams group.
group.streams.max.heartbeat.interval.ms | INT | 15000 | [1,...] | medium | read-only | The maximum heartbeat interval that can be configured for a streams group.
group.streams.max.session.timeout.ms | INT | 60000 | [1,...] | medium | read-only | The maximum session timeout that can be configured for a streams group.
group.streams.max.size | INT | 2147483647 | [1,...] | medium | read-only | The maximum number of members in a streams group.
group.streams.max.standby.replicas | INT | 2 | [0,...] | medium | read-only | The maximum number of standby replicas per task that can be configured for a streams group.
group.streams.min.assignment.interval.ms | INT | 0 | [0,...] | medium | read-only | The minimum assignment interval that can be configured for a streams group.
group.streams.min.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | read-only | The minimum heartbeat interval that can be configured for a streams group.
group.streams.min.session.timeout.ms | INT | 45000 | [1,...] | medium | read-only | The minimum session timeout that can be configured for a streams group.
group.streams.num.standby.replicas | INT | 0 | [0,...] | medium | read-only | The number of standby replicas for each stateful task.
group.streams.rack.aware.assignment.tags | LIST | | list | low | read-only | Client tags that every member of a streams group should have. Members that lack them are notified.
group.streams.session.timeout.ms | INT | 45000 | [1,...] | medium | read-only | A member of a streams group that sends no heartbeat for this long is removed from the group.
group.streams.topology.description.plugin.class | CLASS | null | | medium | read-only | Any value enables the built-in topology descriptions. No class is loaded.
offset.metadata.max.bytes | INT | 4096 | | high | read-only | The maximum size of the metadata in an offset commit.
offsets.commit.timeout.ms | INT | 5000 | [1,...] | high | read-only | How long an offset commit waits for replication.
offsets.load.buffer.size | INT | 5242880 | [1,...] | high | read-only | The read size, in bytes, for loading a partition of the offsets topic.
offsets.retention.check.interval.ms | LONG | 600000 | [1,...] | high | read-only | The interval between checks for expired offsets.
offsets.retention.minutes | INT | 10080 | [1,...] | high | read-only | How long offsets are retained after a group becomes empty or unsubscribes from their topic. If it is not set, an older offset stays until the log start offset has passed it, within 2 MiB of such offsets per partition of the offsets topic.
offsets.topic.compression.codec | INT | 0 | | high | read-only | The compression codec of the offsets topic, by number: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.
offsets.topic.num.partitions | INT | 50 | [1,...] | high | read-only | The partition count of the offsets topic. It must not change once the topic exists.
offsets.topic.replication.factor | SHORT | 3 | [1,...] | high | read-only | The replication factor of the offsets topic, which is not created until that many brokers are registered. If it is not set, the topic has a replica on each broker up to three, and gains replicas as the cluster grows.
offsets.topic.segment.bytes | INT | 104857600 | [1,...] | high | read-only | The segment size of the offsets topic; small segments load and compact faster.
share.coordinator.append.linger.ms | INT | -1 | [-1,...] | medium | read-only, no effect | How long the share coordinator batches records before writing them; -1 is adaptive, and 0 writes immediately.
share.coordinator.cached.buffer.max.bytes | INT | 1048588 | [524288,...] | medium | cluster-wide, no effect | The largest append buffer that the coordinator keeps for reuse.
share.coordinator.load.buffer.size | INT | 5242880 | [1,...] | high | read-only | The read size, in bytes, for loading a partition of the share state topic.
share.coordinator.snapshot.update.records.per.snapshot | INT | 500 | [0,...,500] | medium | read-only | The number of updates between snapshots of a share partition's state.
share.coordinator.state.topic.compression.codec | INT | 0 | | high | read-only | The compression codec of the share state topic, by number.
share.coordinator.state.topic.min.isr | SHORT | 2 | [1,...] | high | read-only | min.insync.replicas of the share state topic. If it is not set, a topic that is created with fewer than three replicas follows min.insync.replicas.
share.coordinator.state.topic.num.partitions | INT | 50 | [1,...] | high | read-only | The partition count of the share state topic. It must not change once the topic exists.
share.coordinator.state.topic.replication.factor | SHORT | 3 | [1,...] | high | read-only | The replication factor of the share state topic. If it is not set, the topic has a replica on each broker up to three, and gains replicas as the cluster grows. A lower offsets.topic.replication.factor then applies to it too.
share.coordinator.state.topic.segment.bytes | INT | 104857600 | [1,...] | high | read-only | The segment size of the share state topic.
share.coordinator.threads | INT | 1 | [1,...] | medium | read-only, no effect | The number of coordinator threads in Apache Kafka. Millrace runs this coordinator on the shards.
share.coordinator.write.timeout.ms | INT | 5000 | [1,...] | high | read-only | How long a share state write waits for replication.
telemetry.max.bytes | INT | 1048576 | [1,...] | low | read-only | The maximum uncompressed size of a client's metrics push.
`;
