/** Keys of brokers that are only set dynamically. The columns are explained in ../definition-table.ts. */
export const brokerDynamicOnlyTable = `
follower.replication.throttled.rate | LONG | 9223372036854775807 | [0,...] | medium | cluster-wide | The maximum bytes per second that throttled replicas on this broker fetch from their leaders.
leader.replication.throttled.rate | LONG | 9223372036854775807 | [0,...] | medium | cluster-wide | The maximum bytes per second that this broker sends to throttled replicas.
replica.alter.log.dirs.io.max.bytes.per.second | LONG | 9223372036854775807 | [0,...] | medium | cluster-wide | The maximum bytes per second moved between this broker's log directories.
`;
