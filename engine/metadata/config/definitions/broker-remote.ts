/** Tiered storage. The columns are explained in ../definition-table.ts. */
export const brokerRemoteTable = `
follower.fetch.last.tiered.offset.enable | BOOLEAN | false | | medium | cluster-wide | Whether an empty replica of a tiered topic copies only what is not in remote storage yet, rather than all that its leader has on disk.
remote.fetch.max.wait.ms | INT | 500 | [1,...] | medium | cluster-wide | How long a read of remote storage may take until its consumers get a retriable error; at least 10 seconds. A fetch itself never waits longer than its client asks.
remote.list.offsets.request.timeout.ms | LONG | 30000 | [1,...] | medium | cluster-wide | How long a look-up of an offset in remote storage may take.
remote.log.index.file.cache.total.size.bytes | LONG | 1073741824 | [1,...] | low | cluster-wide | Memory for the indexes of remote segments; at most 64 MiB is used.
remote.log.manager.copier.thread.pool.size | INT | 10 | [1,...] | medium | cluster-wide | How many segments are copied to remote storage at a time.
remote.log.manager.copy.max.bytes.per.second | LONG | 9223372036854775807 | [1,...] | medium | cluster-wide | Bound on the bytes that this broker copies to remote storage in a second.
remote.log.manager.copy.quota.window.num | INT | 11 | [1,...] | medium | read-only, no effect | How many samples that rate is computed over.
remote.log.manager.copy.quota.window.size.seconds | INT | 1 | [1,...] | medium | read-only, no effect | Length of one of those samples.
remote.log.manager.expiration.thread.pool.size | INT | 10 | [1,...] | medium | cluster-wide | How many segments are removed from remote storage at a time.
remote.log.manager.fetch.max.bytes.per.second | LONG | 9223372036854775807 | [1,...] | medium | cluster-wide | Bound on the bytes that this broker reads from remote storage in a second.
remote.log.manager.fetch.quota.window.num | INT | 11 | [1,...] | medium | read-only | How many samples that rate is computed over.
remote.log.manager.fetch.quota.window.size.seconds | INT | 1 | [1,...] | medium | read-only | Length of one of those samples.
remote.log.manager.follower.thread.pool.size | INT | 2 | [1,...] | medium | cluster-wide | How many replicas are compared with remote storage at a time.
remote.log.manager.task.interval.ms | LONG | 30000 | [1,...] | low | read-only | How often each partition is looked at for segments to copy or to remove.
remote.log.manager.thread.pool.size | INT | 2 | [1,...] | medium | read-only, no effect | Deprecated: threads of the remote log manager before it had pools for each kind of work.
remote.log.metadata.custom.metadata.max.bytes | INT | 128 | [0,...] | low | read-only | Largest piece of its own data that a storage plug-in may keep with a segment's metadata.
remote.log.metadata.manager.class.name | STRING | org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager | non-empty string | medium | read-only, no effect | Java class of the plug-in that keeps metadata of remote segments in Apache Kafka. The default, which keeps them in a topic, is built in; any other stops the start.
remote.log.metadata.manager.class.path | STRING | null | | medium | read-only, no effect | Where that class is loaded from.
remote.log.metadata.manager.impl.prefix | STRING | rlmm.config. | non-empty string | medium | read-only | Keys with this prefix configure the topic __remote_log_metadata and its client.
remote.log.metadata.manager.listener.name | STRING | null | non-empty string | medium | read-only | Listener through which the broker reads and writes __remote_log_metadata; without it, the one between brokers.
remote.log.reader.max.pending.tasks | INT | 100 | [1,...] | medium | read-only | How many reads of remote storage may wait; further ones are tried again later.
remote.log.reader.threads | INT | 10 | [1,...] | medium | cluster-wide | How many reads of remote storage run at once, besides those that read ahead.
remote.log.storage.manager.class.name | STRING | null | non-empty string | medium | read-only | The layout of remote storage, named by the Java class that writes it in Apache Kafka: io.aiven.kafka.tieredstorage.RemoteStorageManager or org.apache.kafka.server.log.remote.storage.LocalTieredStorage.
remote.log.storage.manager.class.path | STRING | null | | medium | read-only, no effect | Where that class is loaded from.
remote.log.storage.manager.impl.prefix | STRING | rsm.config. | non-empty string | medium | read-only | Keys with this prefix configure the store.
remote.log.storage.system.enable | BOOLEAN | false | | medium | read-only | Whether tiered storage is on at all. Topics then turn it on one by one with remote.storage.enable.
`;
