/**
 * Keys for the node, its controller listeners and the metadata quorum. The columns are explained in
 * ../definition-table.ts.
 */
export const brokerKraftTable = `
alter.config.policy.class.name | CLASS | null | | low | read-only, no effect | A Java plugin that validates configuration changes in Apache Kafka.
auto.leader.rebalance.enable | BOOLEAN | true | | high | read-only | Whether the controller periodically runs preferred leader elections.
broker.heartbeat.interval.ms | INT | 2000 | | medium | read-only | The interval between a broker's heartbeats to the active controller.
broker.id | INT | -1 | | high | read-only | An alias of node.id. If both are set, they must match.
broker.rack | STRING | null | | medium | read-only | The broker's rack or availability zone, used for replica placement and for fetching from the closest replica.
broker.session.timeout.ms | INT | 9000 | | medium | read-only | The controller fences a broker that sends no heartbeat for this long.
config.providers | LIST | | list | low | cluster-wide | The names of providers that resolve \${provider:path:key} at startup from the environment, a properties file or a directory (docs/operations/security.md).
controller.listener.names | LIST | required | non-empty list | high | read-only | The names of the controller's listeners. A broker uses the first to connect to the controllers.
controller.quorum.append.linger.ms | INT | 25 | [0,...] | medium | read-only, no effect | How long the metadata leader batches records while another write is in flight.
controller.quorum.auto.join.enable | BOOLEAN | false | | low | read-only | Whether an observer controller automatically joins a dynamic quorum as a voter. If it is not set, a controller joins only to replace a voter that has its node ID, as after the loss of its disk.
controller.quorum.bootstrap.servers | LIST | | bootstrap servers | high | read-only | The host:port addresses used to discover a dynamic quorum.
controller.quorum.election.backoff.max.ms | INT | 1000 | [0,...] | high | read-only | The maximum random backoff after a failed election.
controller.quorum.election.timeout.ms | INT | 1000 | [0,...] | high | read-only | How long a candidate waits for a majority before retrying.
controller.quorum.fetch.max.bytes | INT | 1048576 | [1,...] | low | read-only | The maximum size of a metadata log fetch.
controller.quorum.fetch.snapshot.max.bytes | INT | 1048576 | [1,...] | low | read-only | The maximum size of a metadata snapshot fetch.
controller.quorum.fetch.timeout.ms | INT | 2000 | [0,...] | high | read-only | A voter starts an election after this long without a successful fetch, and a leader resigns after this long without fetches from a majority.
controller.quorum.request.timeout.ms | INT | 2000 | [0,...] | medium | read-only | The timeout for requests within the metadata quorum.
controller.quorum.retry.backoff.ms | INT | 20 | [0,...] | low | read-only | The backoff before retrying a request within the metadata quorum.
controller.quorum.voters | LIST | | voters | high | read-only | The voters of a static quorum, as comma-separated id@host:port. For a dynamic quorum, use controller.quorum.bootstrap.servers instead.
controller.quota.window.num | INT | 11 | [1,...] | low | read-only | The number of samples for controller mutation quotas.
controller.quota.window.size.seconds | INT | 1 | [1,...] | low | read-only | The duration of each sample.
controller.socket.timeout.ms | INT | 30000 | | medium | read-only, no effect | The socket timeout between brokers and the controller.
create.topic.policy.class.name | CLASS | null | | low | read-only, no effect | A Java plugin that validates topic creation in Apache Kafka.
early.start.listeners | LIST | null | list | high | read-only, no effect | Listeners that open before the authorizer has loaded. Defaults to the controller listeners.
initial.broker.registration.timeout.ms | INT | 60000 | | medium | read-only | How long a starting broker tries to register with the controller before it exits.
leader.imbalance.check.interval.seconds | LONG | 300 | [1,...] | high | read-only | The interval between checks for partitions that are not led by their preferred replica.
metadata.log.dir | STRING | null | | high | read-only | Directory of the metadata log. Defaults to the first of log.dirs.
metadata.log.max.record.bytes.between.snapshots | LONG | 20971520 | [1,...] | high | read-only | The number of new metadata bytes that triggers a snapshot.
metadata.log.max.snapshot.interval.ms | LONG | 3600000 | [0,...] | high | read-only | The maximum time between snapshots while the metadata changes; 0 disables time-based snapshots.
metadata.log.segment.bytes | INT | 1073741824 | [8388608,...] | high | read-only | The size at which a metadata log segment is rolled.
metadata.log.segment.ms | LONG | 604800000 | | high | read-only | The age at which a metadata log segment is rolled.
metadata.max.idle.interval.ms | INT | 500 | [0,...] | low | read-only | The idle time after which the active controller appends a no-op record, so that lag can be measured; 0 disables this.
metadata.max.retention.bytes | LONG | 104857600 | | high | read-only | The total size of the metadata log and snapshots above which the oldest are deleted.
metadata.max.retention.ms | LONG | 604800000 | | high | read-only | The age at which old metadata segments and snapshots are deleted.
node.id | INT | required | [0,...] | high | read-only | The node's ID, which must be unique in the cluster.
process.roles | LIST | required | non-empty list of [broker, controller] | high | read-only | The node's roles: broker, controller or both.
unclean.leader.election.enable | BOOLEAN | false | | high | cluster-wide | Whether a replica outside the ISR can be elected as a last resort, which may lose data.
`;
