/** Transactions and producers. The columns are explained in ../definition-table.ts. */
export const brokerTransactionsTable = `
add.partitions.to.txn.retry.backoff.max.ms | INT | 100 | [0,...] | high | read-only, no effect | How long the broker retries verifying or adding a partition to a transaction before it returns the error to the producer.
add.partitions.to.txn.retry.backoff.ms | INT | 20 | [1,...] | high | read-only, no effect | The backoff between attempts to verify or add a partition to a transaction.
producer.id.expiration.ms | INT | 86400000 | [1,...] | low | cluster-wide | How long a partition keeps the state of an inactive producer. Producers with an open transaction do not expire.
transaction.abort.timed.out.transaction.cleanup.interval.ms | INT | 10000 | [1,...] | low | read-only | The interval between checks for timed-out transactions to abort.
transaction.max.timeout.ms | INT | 900000 | [1,...] | high | read-only | The maximum transaction timeout that a producer can request.
transaction.partition.verification.enable | BOOLEAN | true | | low | cluster-wide | Whether transactional writes are accepted only after verifying that the partition is part of the transaction.
transaction.remove.expired.transaction.cleanup.interval.ms | INT | 3600000 | [1,...] | low | read-only | The interval between removals of expired transactional IDs.
transaction.state.log.load.buffer.size | INT | 5242880 | [1,...] | high | read-only | The read size, in bytes, for loading a partition of the transaction topic.
transaction.state.log.min.isr | INT | 2 | [1,...] | high | read-only | min.insync.replicas of the transaction topic. If it is not set, a topic that is created with fewer than three replicas follows min.insync.replicas.
transaction.state.log.num.partitions | INT | 50 | [1,...] | high | read-only | The partition count of the transaction topic. It must not change once the topic exists.
transaction.state.log.replication.factor | SHORT | 3 | [1,...] | high | read-only | The replication factor of the transaction topic, which is not created until that many brokers are registered. If it is not set, the topic has a replica on each broker up to three, and gains replicas as the cluster grows.
transaction.state.log.segment.bytes | INT | 104857600 | [1,...] | high | read-only | The segment size of the transaction topic.
transaction.two.phase.commit.enable | BOOLEAN | false | | low | read-only, no effect | Whether producers may take part in a two-phase commit: their transactions then have no timeout.
transactional.id.expiration.ms | INT | 604800000 | [1,...] | high | read-only | A transactional ID expires after being unused for this long.
`;
