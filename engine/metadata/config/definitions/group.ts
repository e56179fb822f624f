/** Keys of groups. The columns are explained in ../definition-table.ts. */
export const groupTable = `
consumer.assignment.interval.ms | INT | 1000 | [0,...] | medium | cluster-wide | The minimum interval between assignment computations for the group.
consumer.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | cluster-wide | The heartbeat interval given to members of the group.
consumer.session.timeout.ms | INT | 45000 | [1,...] | medium | cluster-wide | A member that sends no heartbeat for this long is removed from the group.
errors.deadletterqueue.copy.record.enable | BOOLEAN | false | | medium | cluster-wide | Whether a dead letter contains the whole record, or only headers that identify it.
errors.deadletterqueue.topic.name | STRING | | | medium | cluster-wide | The dead-letter topic of the share group; empty for none.
share.assignment.interval.ms | INT | 1000 | [0,...] | medium | cluster-wide | The minimum interval between assignment computations for the share group.
share.auto.offset.reset | STRING | latest | offset reset | medium | cluster-wide | Where a share group starts in a partition that has no state: earliest, latest, or by_duration: followed by an ISO 8601 duration.
share.delivery.count.limit | INT | 5 | [2,...] | medium | cluster-wide | The maximum number of delivery attempts for a record in a share group.
share.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | cluster-wide | The heartbeat interval given to members of the share group.
share.isolation.level | STRING | read_committed | [read_committed, read_uncommitted] | medium | cluster-wide | Whether records of open and aborted transactions are delivered (read_uncommitted) or not (read_committed).
share.partition.max.record.locks | INT | 2000 | [100,...] | medium | cluster-wide | The maximum number of in-flight records per share partition.
share.record.lock.duration.ms | INT | 30000 | [1000,...] | medium | cluster-wide | How long an acquired record stays locked to one member of a share group.
share.renew.acknowledge.enable | BOOLEAN | true | | medium | cluster-wide | Whether members can renew the lock on a record.
share.session.timeout.ms | INT | 45000 | [1,...] | medium | cluster-wide | A member that sends no heartbeat for this long is removed from the share group.
streams.assignment.interval.ms | INT | 1000 | [0,...] | medium | cluster-wide | The minimum interval between assignment computations for the streams group.
streams.assignor.name | STRING | null | | medium | cluster-wide, no effect | The assignor of the streams group; null selects the broker's default.
streams.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | cluster-wide | The heartbeat interval given to members of the streams group.
streams.initial.rebalance.delay.ms | INT | 3000 | [0,...] | medium | cluster-wide | How long the first rebalance of the empty group waits for more members.
streams.num.standby.replicas | INT | 0 | [0,...] | medium | cluster-wide | The number of standby replicas for each stateful task.
streams.rack.aware.assignment.tags | LIST | | list | low | cluster-wide | Client tags that every member of a streams group should have. Members that lack them are notified.
streams.session.timeout.ms | INT | 45000 | [1,...] | medium | cluster-wide | A member that sends no heartbeat for this long is removed from the streams group.
`;

/** Apache Kafka's internal keys of groups: accepted, and not described to clients. */
export const groupInternalTable = `
consumer.assignor.offload.enable | BOOLEAN | true | | medium | cluster-wide | Whether the group's assignment is computed on a background thread.
share.assignor.offload.enable | BOOLEAN | true | | medium | cluster-wide, no effect | Whether the share group's assignment is computed on a background thread.
streams.acceptable.recovery.lag | LONG | 10000 | [0,...] | medium | cluster-wide | The maximum lag, in records, at which a streams task counts as caught up.
streams.assignor.offload.enable | BOOLEAN | true | | medium | cluster-wide | Whether the streams group's assignment is computed on a background thread.
streams.num.warmup.replicas | INT | 2 | [0,...] | medium | cluster-wide | The maximum number of concurrent warm-up tasks in a streams group; with 0, tasks move immediately.
streams.task.offset.interval.ms | INT | 60000 | [1,...] | medium | cluster-wide | How often members report the offsets of their tasks.
`;

/** Group keys that Apache Kafka does not have. Its tools see them only if they are set. */
export const millraceGroupTable = `
millrace.share.best.effort.dead.letter.topic | STRING | | | medium | cluster-wide | While this is the dead-letter topic of the share group, dead letters are dropped instead of stalling their partition if the topic is missing or misconfigured.
millrace.share.retry.backoff.ms | INT | 0 | [0,...] | medium | cluster-wide | The initial backoff before a share group redelivers a record, which doubles with each failure; 0 disables it.
millrace.share.retry.backoff.max.ms | INT | 60000 | [0,...] | medium | cluster-wide | The maximum backoff before a share group redelivers a record.
`;
