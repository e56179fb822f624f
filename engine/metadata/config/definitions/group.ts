/** Keys of groups. The columns are explained in ../definition-table.ts. */
export const groupTable = `
consumer.assignment.interval.ms | INT | 1000 | [0,...] | medium | cluster-wide | Least time between two computations of the group's assignment.
consumer.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | cluster-wide | Heartbeat interval that the group's members are told.
consumer.session.timeout.ms | INT | 45000 | [1,...] | medium | cluster-wide | A member that sent no heartbeat for this long is put out of the group.
errors.deadletterqueue.copy.record.enable | BOOLEAN | false | | medium | cluster-wide | Whether the dead-letter topic gets the whole record, or only headers that say where it was.
errors.deadletterqueue.topic.name | STRING | | | medium | cluster-wide | The dead-letter topic of the share group; empty for none.
share.assignment.interval.ms | INT | 1000 | [0,...] | medium | cluster-wide | Least time between two computations of the share group's assignment.
share.auto.offset.reset | STRING | latest | offset reset | medium | cluster-wide | Where a share group begins in a partition that it has no state for: earliest, latest, or by_duration: and an ISO 8601 duration back from now.
share.delivery.count.limit | INT | 5 | [2,...] | medium | cluster-wide | How often a record may be handed to members before it is given up.
share.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | cluster-wide | Heartbeat interval that the share group's members are told.
share.isolation.level | STRING | read_uncommitted | [read_committed, read_uncommitted] | medium | cluster-wide | Whether records of open or aborted transactions are handed out: read_committed hides them, read_uncommitted does not.
share.partition.max.record.locks | INT | 2000 | [100,...] | medium | cluster-wide | How many records of one partition may be held unacknowledged.
share.record.lock.duration.ms | INT | 30000 | [1000,...] | medium | cluster-wide | How long a record handed to a member is kept from the others.
share.renew.acknowledge.enable | BOOLEAN | true | | medium | cluster-wide | Whether members may prolong the lock on a record.
share.session.timeout.ms | INT | 45000 | [1,...] | medium | cluster-wide | A member that sent no heartbeat for this long is put out of the share group.
streams.assignment.interval.ms | INT | 1000 | [0,...] | medium | cluster-wide | Least time between two computations of the streams group's assignment.
streams.assignor.name | STRING | null | | medium | cluster-wide, no effect | The assignor of the streams group; null for the first of the broker.
streams.heartbeat.interval.ms | INT | 5000 | [1,...] | medium | cluster-wide | Heartbeat interval that the streams group's members are told.
streams.initial.rebalance.delay.ms | INT | 3000 | [0,...] | medium | cluster-wide | How long the first rebalance of the empty group waits for more members.
streams.num.standby.replicas | INT | 0 | [0,...] | medium | cluster-wide | Standby replicas of each stateful task.
streams.rack.aware.assignment.tags | LIST | | list | low | cluster-wide | Client tags that every member should have; members without them are told so.
streams.session.timeout.ms | INT | 45000 | [1,...] | medium | cluster-wide | A member that sent no heartbeat for this long is put out of the streams group.
`;

/** Apache Kafka's internal keys of groups: accepted, and not described to clients. */
export const groupInternalTable = `
consumer.assignor.offload.enable | BOOLEAN | true | | medium | cluster-wide | Whether the group's assignment is computed on a thread of its own.
share.assignor.offload.enable | BOOLEAN | true | | medium | cluster-wide, no effect | Whether the share group's assignment is computed on a thread of its own.
streams.acceptable.recovery.lag | LONG | 10000 | [0,...] | medium | cluster-wide | By how many records a task may lag and still count as caught up.
streams.assignor.offload.enable | BOOLEAN | true | | medium | cluster-wide | Whether the streams group's assignment is computed on a thread of its own.
streams.num.warmup.replicas | INT | 2 | [0,...] | medium | cluster-wide | How many tasks warm up on their next member at a time; with 0, tasks move at once.
streams.task.offset.interval.ms | INT | 60000 | [1,...] | medium | cluster-wide | How often members report the offsets of their tasks.
`;

/** Keys of groups that Apache Kafka does not have. Its tools are told of them only where they are set. */
export const shareRetryTable = `
millrace.share.retry.backoff.ms | INT | 0 | [0,...] | medium | cluster-wide | The pause before a record of the share group is delivered again; it doubles with each failed delivery. 0: no pause.
millrace.share.retry.backoff.max.ms | INT | 60000 | [0,...] | medium | cluster-wide | The limit up to which that pause doubles.
`;
