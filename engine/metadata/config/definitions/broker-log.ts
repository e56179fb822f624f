/** Logs: defaults of topics, directories, cleaning. The columns are explained in ../definition-table.ts. */
export const brokerLogTable = `
compression.gzip.level | INT | -1 | [1,...,9] or -1 | medium | cluster-wide | The compression level when compression.type is gzip: 1 is fastest, 9 smallest, -1 the library's default.
compression.lz4.level | INT | 9 | [1,...,17] | medium | cluster-wide | The compression level when compression.type is lz4: 9 selects fast LZ4; among the other levels, 1 is fastest and 17 smallest.
compression.type | STRING | producer | [uncompressed, zstd, lz4, snappy, gzip, producer] | high | cluster-wide | The codec of stored batches. producer keeps the producer's codec; any other value recompresses or decompresses batches that differ.
compression.zstd.level | INT | 3 | [-131072,...,22] | medium | cluster-wide | The compression level when compression.type is zstd; negative levels are faster.
cordoned.log.dirs | LIST | | list | medium | per-broker | Paths from log.dirs, or * for all, that receive no new partitions. Existing partitions stay.
log.cleaner.backoff.ms | LONG | 15000 | [0,...] | medium | cluster-wide | How long the cleaner sleeps when no log needs compaction.
log.cleaner.dedupe.buffer.size | LONG | 134217728 | | medium | cluster-wide | The total memory for the offset maps of all cleaner threads.
log.cleaner.delete.retention.ms | LONG | 86400000 | [0,...] | medium | cluster-wide | How long tombstones are retained after their first compaction, so that consumers reading from the beginning still see them.
log.cleaner.enable | BOOLEAN | true | | medium | read-only | Deprecated. If false, compacted topics, including __consumer_offsets, grow without limit.
log.cleaner.io.buffer.load.factor | DOUBLE | 0.9 | | medium | cluster-wide | The maximum load factor of an offset map. Higher values compact more per pass, with more collisions.
log.cleaner.io.buffer.size | INT | 524288 | [0,...] | medium | cluster-wide | The total memory for the I/O buffers of all cleaner threads.
log.cleaner.io.max.bytes.per.second | DOUBLE | 1.7976931348623157E308 | | medium | cluster-wide | The maximum bytes per second that the cleaner reads and writes.
log.cleaner.max.compaction.lag.ms | LONG | 9223372036854775807 | [1,...] | medium | cluster-wide | The maximum time before a record in a compacted topic is compacted.
log.cleaner.min.cleanable.ratio | DOUBLE | 0.5 | [0,...,1] | medium | cluster-wide | The dirty ratio at which a log becomes eligible for compaction. Higher values save work but use more disk.
log.cleaner.min.compaction.lag.ms | LONG | 0 | [0,...] | medium | cluster-wide | The minimum time before a record can be removed by compaction.
log.cleaner.threads | INT | 1 | [0,...] | medium | cluster-wide | The number of log cleaner threads.
log.cleanup.policy | LIST | delete | list of [compact, delete] | medium | cluster-wide | The cleanup policy: delete removes old segments by age and size, and compact keeps the latest record for each key. Both can be listed, and an empty list keeps everything.
log.dir | LIST | /tmp/kafka-logs | non-empty list | high | read-only | The log directory, if log.dirs is not set. If it is not set, a node uses the default only if that is formatted already, because systems clean /tmp.
log.dir.failure.timeout.ms | LONG | 30000 | [1,...] | low | read-only, no effect | A broker shuts down if it cannot report a failed log directory to the controller within this time.
log.dirs | LIST | null | non-empty list | high | read-only | The comma-separated log directories. Defaults to log.dir.
log.flush.interval.messages | LONG | 9223372036854775807 | [1,...] | high | cluster-wide | The number of records after which a partition is fsynced.
log.flush.interval.ms | LONG | null | | high | cluster-wide | The maximum time before a record is fsynced. Defaults to log.flush.scheduler.interval.ms.
log.flush.offset.checkpoint.interval.ms | INT | 60000 | [0,...] | high | read-only | The interval between checkpoints of the recovery points, up to which logs are known to be on disk.
log.flush.scheduler.interval.ms | LONG | 9223372036854775807 | | high | read-only | The interval between checks for logs that need an fsync.
log.flush.start.offset.checkpoint.interval.ms | INT | 60000 | [0,...] | high | read-only | The interval between checkpoints of the log start offsets.
log.index.interval.bytes | INT | 4096 | [0,...] | medium | cluster-wide | The approximate number of log bytes between offset index entries. Smaller values give faster lookups and larger indexes.
log.index.size.max.bytes | INT | 10485760 | [4,...] | medium | cluster-wide | The maximum size of an offset index. A segment is rolled when its index is full.
log.local.retention.bytes | LONG | -2 | [-2,...] | medium | cluster-wide | The local retention size of a tiered partition; -2 means log.retention.bytes.
log.local.retention.ms | LONG | -2 | [-2,...] | medium | cluster-wide | The local retention time of a tiered partition; -2 means log.retention.ms.
log.message.timestamp.after.max.ms | LONG | 3600000 | [0,...] | medium | cluster-wide | How far a record's timestamp can be ahead of the broker's clock. Ignored with LogAppendTime.
log.message.timestamp.before.max.ms | LONG | 9223372036854775807 | [0,...] | medium | cluster-wide | How far a record's timestamp can be behind the broker's clock. Ignored with LogAppendTime.
log.message.timestamp.type | STRING | CreateTime | [CreateTime, LogAppendTime] | medium | cluster-wide | Whether records carry the producer's timestamp (CreateTime) or the broker's (LogAppendTime).
log.preallocate | BOOLEAN | false | | medium | cluster-wide, no effect | Whether new segment files are preallocated at their full size.
log.remote.copy.lag.bytes | LONG | -1 | [-1,...] | medium | cluster-wide | The default for remote.copy.lag.bytes of topics.
log.remote.copy.lag.ms | LONG | 0 | [-1,...] | medium | cluster-wide | The default for remote.copy.lag.ms of topics.
log.retention.bytes | LONG | -1 | | high | cluster-wide | The partition size above which the oldest segments are deleted; -1 means unlimited.
log.retention.check.interval.ms | LONG | 300000 | [1,...] | medium | read-only | The interval between checks for segments to delete.
log.retention.hours | INT | 168 | | high | read-only | The retention time in hours, unless log.retention.minutes or log.retention.ms is set.
log.retention.minutes | INT | null | | high | read-only | The retention time in minutes, unless log.retention.ms is set. Defaults to log.retention.hours.
log.retention.ms | LONG | null | | high | cluster-wide | How long segments are retained; -1 means forever. Defaults to log.retention.minutes.
log.roll.hours | INT | 168 | [1,...] | high | read-only | The age in hours at which a segment is rolled, unless log.roll.ms is set.
log.roll.jitter.hours | INT | 0 | [0,...] | high | read-only | The maximum random jitter subtracted from log.roll.hours, so that segments do not all roll together.
log.roll.jitter.ms | LONG | null | | high | cluster-wide | The maximum random jitter subtracted from log.roll.ms. Defaults to log.roll.jitter.hours.
log.roll.ms | LONG | null | | high | cluster-wide | The age at which a segment is rolled even if it is not full. Defaults to log.roll.hours.
log.segment.bytes | INT | 1073741824 | [1048576,...] | high | cluster-wide | The size at which a segment is rolled. Retention deletes whole segments.
log.segment.delete.delay.ms | LONG | 60000 | [0,...] | high | cluster-wide | The delay before a deleted segment is removed from disk.
max.decompressed.message.bytes | INT | 2147483639 | [1,...,2147483639] | medium | cluster-wide | The maximum size of a record in a compressed batch, after decompression. A whole batch may decompress to at most 128 MiB.
message.max.bytes | INT | 1048588 | [0,...] | high | cluster-wide | The maximum size of a record batch as received, after any compression. Larger values than 128 MiB act as 128 MiB.
num.recovery.threads.per.data.dir | INT | 2 | [1,...] | high | cluster-wide | The number of logs per directory that are recovered at startup, or flushed at shutdown, in parallel.
`;
