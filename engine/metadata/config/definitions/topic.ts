/** Keys that Apache Kafka does not have. Two are named as Confluent Server names them. */
export const schemaCheckTable = `
confluent.key.schema.validation | BOOLEAN | false | | medium | cluster-wide | Whether non-null keys must reference a schema of the subject TOPIC-key.
confluent.value.schema.validation | BOOLEAN | false | | medium | cluster-wide | Whether non-null values must reference a schema of the subject TOPIC-value.
errors.deadletterqueue.topic.name | STRING | | | medium | cluster-wide | Makes this a retry topic, whose records go to the named dead-letter topic after the last backoff in millrace.retry.pauses.ms. Without backoffs, every record of the topic becomes a dead letter. If empty, the last backoff repeats.
millrace.accepted.replication.factor | INT | 3 | [1,...] | low | cluster-wide | The number of replicas that is enough for this topic. With 1, millrace status accepts a single replica. An internal topic does not grow beyond it.
millrace.delayed.delivery | BOOLEAN | false | | medium | cluster-wide | Whether the millrace.deliver-at and millrace.deliver-after headers delay records. This is always enabled on retry topics.
millrace.delayed.max.ms | LONG | 604800000 | [0,...,3153600000000] | medium | cluster-wide | The maximum delay that a record can request. Retention and compaction stop at the oldest pending record.
millrace.delayed.max.records | INT | 1000000 | [0,...,10000000] | medium | cluster-wide | The maximum number of pending records per partition; more are rejected. Each uses up to 80 bytes of memory on every replica.
millrace.mirror.name | STRING | | | low | cluster-wide | The mirror that copies the topic from another cluster. The topic is read-only until millrace mirror promote or failover removes it.
millrace.mirror.source.leader.epoch | INT | -1 | [-1,...,1073741824] | low | cluster-wide | The highest leader epoch of the source's topic. A mirror sets it when the leader epochs here must rise above it.
millrace.mirror.source.topic.id | STRING | | | low | cluster-wide | The ID of the topic that a mirror copies, or has copied, into this one. It is set by the mirror.
millrace.mirror.start.ms | LONG | -1 | [-1,...] | low | cluster-wide | When a mirror created the topic. It is set by the mirror, which needs it to know its lag after a restart.
millrace.remote.compacted | BOOLEAN | false | | medium | cluster-wide | Whether a compacted topic can be tiered. Tombstones are then retained, and remote segments are not compacted again. Apache Kafka brokers cannot serve such a topic.
millrace.restore.source | STRING | | | low | cluster-wide | Set by millrace backup restore while it restores the topic. Producers and consumers get retriable errors until it is removed.
millrace.retry.pauses.ms | LIST | | pauses | medium | cluster-wide | Makes this a retry topic, with a comma-separated list of backoffs: the nth retry of a record is delayed by the nth value.
millrace.schema.payload.validation | BOOLEAN | false | | medium | cluster-wide | Whether schema validation also checks that keys and values conform to the schema that they reference.
millrace.write.caching | BOOLEAN | false | | high | cluster-wide | Whether records are committed while they are only in the page cache, as in Apache Kafka. If false, a record that was acknowledged with acks=all survives a power failure of all nodes.
`;

/** Keys of topics. The columns are explained in ../definition-table.ts. */
export const topicTable = `
cleanup.policy | LIST | delete | list of [compact, delete] | medium | cluster-wide | The cleanup policy: delete removes old segments by age and size, and compact keeps the latest record for each key. Both can be listed, and an empty list keeps everything.
compression.gzip.level | INT | -1 | [1,...,9] or -1 | medium | cluster-wide | The compression level when compression.type is gzip: 1 is fastest, 9 smallest, -1 the library's default.
compression.lz4.level | INT | 9 | [1,...,17] | medium | cluster-wide | The compression level when compression.type is lz4: 9 selects fast LZ4; among the other levels, 1 is fastest and 17 smallest.
compression.type | STRING | producer | [uncompressed, zstd, lz4, snappy, gzip, producer] | medium | cluster-wide | The codec of stored batches. producer keeps the producer's codec; any other value recompresses or decompresses batches that differ.
compression.zstd.level | INT | 3 | [-131072,...,22] | medium | cluster-wide | The compression level when compression.type is zstd; negative levels are faster.
delete.retention.ms | LONG | 86400000 | [0,...] | medium | cluster-wide | How long tombstones are retained after their first compaction, so that consumers reading from the beginning still see them.
errors.deadletterqueue.group.enable | BOOLEAN | false | | medium | cluster-wide | Whether share groups may use the topic as their dead-letter topic.
file.delete.delay.ms | LONG | 60000 | [0,...] | medium | cluster-wide | The delay before a deleted segment is removed from disk.
flush.messages | LONG | 9223372036854775807 | [1,...] | medium | cluster-wide | The number of records after which the partition is fsynced; 1 fsyncs every batch on every replica. It only adds to the fsyncs that millrace.write.caching=false requires.
flush.ms | LONG | 9223372036854775807 | [0,...] | medium | cluster-wide | The maximum time before a record is fsynced.
follower.replication.throttled.replicas | LIST | | throttled replicas | medium | cluster-wide | The replicas that are throttled on the follower side, as comma-separated partition:broker pairs, or * for all.
index.interval.bytes | INT | 4096 | [0,...] | medium | cluster-wide | The approximate number of log bytes between offset index entries. Smaller values give faster lookups and larger indexes.
internal.segment.bytes | INT | null | | medium | cluster-wide | The segment size, without a minimum, for tests.
leader.replication.throttled.replicas | LIST | | throttled replicas | medium | cluster-wide | The replicas that are throttled on the leader side, as comma-separated partition:broker pairs, or * for all.
local.retention.bytes | LONG | -2 | [-2,...] | medium | cluster-wide | The local retention size of a tiered partition; -2 means retention.bytes.
local.retention.ms | LONG | -2 | [-2,...] | medium | cluster-wide | The local retention time of a tiered partition; -2 means retention.ms.
max.compaction.lag.ms | LONG | 9223372036854775807 | [1,...] | medium | cluster-wide | The maximum time before a record in a compacted topic is compacted.
max.decompressed.message.bytes | INT | 2147483639 | [1,...,2147483639] | medium | cluster-wide | The maximum size of a record in a compressed batch, after decompression. A whole batch may decompress to at most 128 MiB.
max.message.bytes | INT | 1048588 | [0,...] | medium | cluster-wide | The maximum size of a record batch as received, after any compression. Larger values than 128 MiB act as 128 MiB.
message.timestamp.after.max.ms | LONG | 3600000 | [0,...] | medium | cluster-wide | How far a record's timestamp can be ahead of the broker's clock. Ignored with LogAppendTime.
message.timestamp.before.max.ms | LONG | 9223372036854775807 | [0,...] | medium | cluster-wide | How far a record's timestamp can be behind the broker's clock. Ignored with LogAppendTime.
message.timestamp.type | STRING | CreateTime | [CreateTime, LogAppendTime] | medium | cluster-wide | Whether records carry the producer's timestamp (CreateTime) or the broker's (LogAppendTime).
min.cleanable.dirty.ratio | DOUBLE | 0.5 | [0,...,1] | medium | cluster-wide | The dirty ratio at which a log becomes eligible for compaction. Higher values save work but use more disk.
min.compaction.lag.ms | LONG | 0 | [0,...] | medium | cluster-wide | The minimum time before a record can be removed by compaction.
min.insync.replicas | INT | 1 | [1,...] | medium | cluster-wide | The minimum ISR size, including the leader, for a write with acks=all to succeed. If it is not set, it is 2 for partitions with three or more replicas, and otherwise 1.
preallocate | BOOLEAN | false | | medium | cluster-wide, no effect | Whether new segment files are preallocated at their full size.
remote.copy.lag.bytes | LONG | -1 | [-1,...] | medium | cluster-wide | A rolled segment is uploaded once this many newer bytes exist, or after remote.copy.lag.ms; -1 means local.retention.bytes.
remote.copy.lag.ms | LONG | 0 | [-1,...] | medium | cluster-wide | A rolled segment is uploaded at this age, or after remote.copy.lag.bytes; -1 means local.retention.ms.
remote.log.copy.disable | BOOLEAN | false | | medium | cluster-wide | Whether uploads are stopped for a tiered topic. Remote data stays readable, and local retention follows retention.ms and retention.bytes.
remote.log.delete.on.disable | BOOLEAN | false | | medium | cluster-wide | Whether remote data can be deleted when tiered storage is disabled for the topic. Disabling requires it.
remote.storage.enable | BOOLEAN | false | | medium | cluster-wide | Whether the topic uses tiered storage. This requires remote.log.storage.system.enable.
retention.bytes | LONG | -1 | | medium | cluster-wide | The partition size above which the oldest segments are deleted; -1 means unlimited.
retention.ms | LONG | 604800000 | [-1,...] | medium | cluster-wide | How long segments are retained; -1 means forever.
segment.bytes | INT | 1073741824 | [1048576,...] | medium | cluster-wide | The size at which a segment is rolled. Retention deletes whole segments.
segment.index.bytes | INT | 10485760 | [4,...] | medium | cluster-wide | The maximum size of an offset index. A segment is rolled when its index is full.
segment.jitter.ms | LONG | 0 | [0,...] | medium | cluster-wide | The maximum random jitter subtracted from segment.ms, so that segments do not all roll together.
segment.ms | LONG | 604800000 | [1,...] | medium | cluster-wide | The age at which a segment is rolled even if it is not full.
unclean.leader.election.enable | BOOLEAN | false | | medium | cluster-wide | Whether a replica outside the ISR can be elected as a last resort, which may lose data.
`;
