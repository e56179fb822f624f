/** Tiered storage. The columns are explained in ../definition-table.ts. */
export const brokerRemoteTable = `
follower.fetch.last.tiered.offset.enable | BOOLEAN | false | | medium | cluster-wide | Whether an empty replica of a tiered topic replicates only what has not been uploaded yet, instead of the leader's whole local log.
remote.fetch.max.wait.ms | INT | 500 | [1,...] | medium | cluster-wide | The timeout for a remote read, at least 10 seconds, after which consumers get a retriable error. A fetch never waits longer than its client requests.
remote.list.offsets.request.timeout.ms | LONG | 30000 | [1,...] | medium | cluster-wide | The timeout for an offset lookup in remote storage.
remote.log.index.file.cache.total.size.bytes | LONG | 1073741824 | [1,...] | low | cluster-wide | Memory for the indexes of remote segments; at most 64 MiB is used.
remote.log.manager.copier.thread.pool.size | INT | 10 | [1,...] | medium | cluster-wide | The maximum number of concurrent segment uploads.
remote.log.manager.copy.max.bytes.per.second | LONG | 9223372036854775807 | [1,...] | medium | cluster-wide | The maximum bytes per second that this broker uploads to remote storage.
remote.log.manager.copy.quota.window.num | INT | 11 | [1,...] | medium | read-only, no effect | The number of samples for the upload quota.
remote.log.manager.copy.quota.window.size.seconds | INT | 1 | [1,...] | medium | read-only, no effect | The duration of each sample.
remote.log.manager.expiration.thread.pool.size | INT | 10 | [1,...] | medium | cluster-wide | The maximum number of concurrent remote segment deletions.
remote.log.manager.fetch.max.bytes.per.second | LONG | 9223372036854775807 | [1,...] | medium | cluster-wide | The maximum bytes per second that this broker reads from remote storage.
remote.log.manager.fetch.quota.window.num | INT | 11 | [1,...] | medium | read-only | The number of samples for the remote fetch quota.
remote.log.manager.fetch.quota.window.size.seconds | INT | 1 | [1,...] | medium | read-only | The duration of each sample.
remote.log.manager.follower.thread.pool.size | INT | 2 | [1,...] | medium | cluster-wide | The maximum number of replicas checked against remote storage concurrently.
remote.log.manager.task.interval.ms | LONG | 30000 | [1,...] | low | read-only | The interval between checks of each partition for segments to upload or delete.
remote.log.manager.thread.pool.size | INT | 2 | [1,...] | medium | read-only, no effect | Deprecated in favour of the separate copier, expiration and follower pools.
remote.log.metadata.custom.metadata.max.bytes | INT | 128 | [0,...] | low | read-only | The maximum size of a remote segment's custom metadata.
remote.log.metadata.manager.class.name | STRING | org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager | non-empty string | medium | read-only, no effect | The remote log metadata manager. The topic-based default is built in; with any other, a broker with tiered storage refuses to start.
remote.log.metadata.manager.class.path | STRING | null | | medium | read-only, no effect | The Java class path of the plugin in Apache Kafka.
remote.log.metadata.manager.impl.prefix | STRING | rlmm.config. | non-empty string | medium | read-only | The prefix of properties that configure __remote_log_metadata and its client.
remote.log.metadata.manager.listener.name | STRING | null | non-empty string | medium | read-only | The listener used to access __remote_log_metadata. Defaults to the inter-broker listener.
remote.log.reader.max.pending.tasks | INT | 100 | [1,...] | medium | read-only | The maximum number of queued remote reads. Further reads are retried later.
remote.log.reader.threads | INT | 10 | [1,...] | medium | cluster-wide | The maximum number of concurrent remote reads, excluding prefetches.
remote.log.storage.manager.class.name | STRING | null | non-empty string | medium | read-only | The layout of remote storage, named by the Java class that writes it in Apache Kafka: io.aiven.kafka.tieredstorage.RemoteStorageManager or org.apache.kafka.server.log.remote.storage.LocalTieredStorage.
remote.log.storage.manager.class.path | STRING | null | | medium | read-only, no effect | The Java class path of the plugin in Apache Kafka.
remote.log.storage.manager.impl.prefix | STRING | rsm.config. | non-empty string | medium | read-only | The prefix of properties that configure the object store.
remote.log.storage.system.enable | BOOLEAN | false | | medium | read-only | Whether the node supports tiered storage. Topics opt in with remote.storage.enable.
`;
