/** Replication. The columns are explained in ../definition-table.ts. */
export const brokerReplicationTable = `
alter.log.dirs.replication.quota.window.num | INT | 11 | [1,...] | low | read-only, no effect | The number of samples for the throttle on moves between log directories.
alter.log.dirs.replication.quota.window.size.seconds | INT | 1 | [1,...] | low | read-only, no effect | The duration of each sample.
default.replication.factor | INT | 1 | | medium | read-only | The replication factor of topics that are auto-created or created with a factor of -1. If it is not set, they get a replica on each registered broker, up to three. If it is set to 1, millrace status accepts topics with one replica.
min.insync.replicas | INT | 1 | [1,...] | high | cluster-wide | The minimum ISR size, including the leader, for a write with acks=all to succeed. If it is not set, it is 2 for partitions with three or more replicas, and otherwise 1.
num.replica.alter.log.dirs.threads | INT | null | | high | read-only | Threads that move replicas between log directories.
num.replica.fetchers | INT | 1 | [1,...] | high | cluster-wide | The number of replica fetchers per source broker.
replica.fetch.backoff.ms | INT | 1000 | [0,...] | medium | read-only | How long a fetcher backs off from a partition after an error.
replica.fetch.max.bytes | INT | 1048576 | [0,...] | medium | read-only | The maximum bytes per partition in a follower's fetch. The first batch is returned even if it is larger.
replica.fetch.min.bytes | INT | 1 | | high | read-only | The minimum bytes in a follower's fetch response. Larger values than 128 MiB act as 128 MiB. The leader waits up to replica.fetch.wait.max.ms for them.
replica.fetch.response.max.bytes | INT | 10485760 | [0,...] | medium | read-only | The maximum total bytes in a follower's fetch response.
replica.fetch.wait.max.ms | INT | 500 | | high | read-only | How long a follower's fetch may wait for data. It should be below replica.lag.time.max.ms.
replica.high.watermark.checkpoint.interval.ms | LONG | 5000 | | high | read-only | How often the high watermarks are written to disk.
replica.lag.time.max.ms | LONG | 30000 | | high | read-only | A follower that has not fetched or caught up for this long is removed from the ISR.
replica.selector.class | STRING | null | | medium | read-only | Selects the replica that a consumer reads from. org.apache.kafka.common.replica.RackAwareReplicaSelector is built in.
replica.socket.receive.buffer.bytes | INT | 65536 | | high | read-only, no effect | The receive buffer size of replica fetcher sockets.
replica.socket.timeout.ms | INT | 30000 | | high | read-only | The socket timeout of replica fetchers, at least replica.fetch.wait.max.ms.
replication.quota.window.num | INT | 11 | [1,...] | low | read-only | The number of samples for replication throttles.
replication.quota.window.size.seconds | INT | 1 | [1,...] | low | read-only | The duration of each sample.
`;
