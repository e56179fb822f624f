/** Listeners, connections, requests, quotas, metrics. The columns are explained in ../definition-table.ts. */
export const brokerNetworkTable = `
advertised.listeners | LIST | null | non-empty list | high | read-only | The addresses published to clients and other brokers, if they differ from listeners, as behind NAT or a load balancer. 0.0.0.0 cannot be advertised, and controller listeners are optional.
auto.create.topics.enable | BOOLEAN | true | | high | read-only | Whether Metadata requests can create missing topics, with the default partition count and replication factor.
background.threads | INT | 10 | [1,...] | high | cluster-wide, no effect | Threads for background work in Apache Kafka.
client.quota.callback.class | CLASS | null | | low | read-only, no effect | A Java plugin that computes client quotas in Apache Kafka.
connections.max.idle.ms | LONG | 600000 | | medium | read-only | Connections are closed after being idle for this long.
controlled.shutdown.enable | BOOLEAN | true | | medium | read-only, no effect | Whether a broker transfers leadership before it shuts down.
delete.records.purgatory.purge.interval.requests | INT | 1 | | medium | read-only, no effect | The purge interval, in requests, of Apache Kafka's DeleteRecords purgatory.
delete.topic.enable | BOOLEAN | true | | high | read-only | Whether topics may be deleted through the admin protocol.
fetch.max.bytes | INT | 57671680 | [1024,...] | medium | read-only | The maximum size of a Fetch response, up to 128 MiB. The first batch is returned even if it is larger.
fetch.purgatory.purge.interval.requests | INT | 1000 | | medium | read-only, no effect | The purge interval, in requests, of Apache Kafka's Fetch purgatory.
inter.broker.listener.name | STRING | null | | medium | read-only | The listener for inter-broker traffic. Defaults to the one named by security.inter.broker.protocol; do not set both.
kafka.metrics.polling.interval.secs | INT | 10 | [1,...] | low | read-only, no effect | How often Apache Kafka's metrics reporters are polled.
kafka.metrics.reporters | LIST | | list | low | read-only, no effect | Java metrics reporters for Apache Kafka. Millrace serves metrics over HTTP instead.
listener.security.protocol.map | STRING | SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT | | low | per-broker | The security protocol of each listener, as NAME:PROTOCOL pairs. The default covers listeners that are named after their protocol.
listeners | LIST | PLAINTEXT://:9092 | non-empty list | high | per-broker | The comma-separated listeners, as NAME://host:port. An empty host or 0.0.0.0 binds all interfaces, for IPv4 and IPv6. Names must be unique, and so must ports, except for an IPv4 and IPv6 pair. A dynamic change can add listeners, and remove those that are not advertised.
max.connection.creation.rate | INT | 2147483647 | [0,...] | medium | cluster-wide | The maximum number of new connections per second, averaged over the quota window. Excess connections wait, or are closed if the wait would exceed ten seconds. A dedicated inter-broker listener is exempt.
max.connections | INT | 2147483647 | [0,...] | medium | cluster-wide | The maximum number of connections to this broker. Further clients wait. A connection to a dedicated inter-broker listener evicts the least recently used client instead.
max.connections.per.ip | INT | 2147483647 | [0,...] | medium | cluster-wide | The maximum number of connections from one address. It can be 0 if max.connections.per.ip.overrides is set.
max.connections.per.ip.overrides | STRING | |  | medium | cluster-wide | Overrides of max.connections.per.ip, as comma-separated host:count pairs.
max.incremental.fetch.session.cache.slots | INT | 1000 | [0,...] | medium | read-only | The maximum number of fetch sessions on this broker.
max.request.partition.size.limit | INT | 2000 | [1,...] | medium | read-only | The maximum number of partitions in a DescribeTopicPartitions response.
metric.reporters | LIST | org.apache.kafka.common.metrics.JmxReporter | list | low | cluster-wide, no effect | Java metrics reporters for Apache Kafka. Millrace serves metrics over HTTP instead.
metrics.num.samples | INT | 2 | [1,...] | low | read-only, no effect | The number of samples used to compute rates.
metrics.recording.level | STRING | INFO | | low | read-only, no effect | The metrics recording level: INFO, DEBUG or TRACE.
metrics.sample.window.ms | LONG | 30000 | [1,...] | low | read-only, no effect | The duration of each sample.
num.io.threads | INT | 8 | [1,...] | high | cluster-wide | The maximum number of shards, the threads that own partitions and serve connections, capped by cores and memory (see millrace.shards.max and millrace.shards.min). If unset, it is one fewer than the core count, and at least one. It is read from the configuration file at startup. Dynamic changes are accepted and described, as in Apache Kafka, but do not change the shards.
num.network.threads | INT | 3 | [1,...] | high | cluster-wide, no effect | The number of network threads per listener in Apache Kafka. Millrace's shards do their own network I/O.
num.partitions | INT | 1 | [1,...] | medium | read-only | The partition count of topics that are auto-created or created with -1 partitions.
producer.purgatory.purge.interval.requests | INT | 1000 | | medium | read-only, no effect | The purge interval, in requests, of Apache Kafka's Produce purgatory.
queued.max.request.bytes | LONG | -1 | | medium | read-only | The node-wide memory budget for requests being received. When it is exhausted, sockets are not read. -1 means 64 MB.
queued.max.requests | INT | 500 | [1,...] | high | read-only | The maximum number of requests in progress, not counting the first of each connection. Further requests wait.
quota.window.num | INT | 11 | [1,...] | low | read-only | The number of samples for client and connection quotas.
quota.window.size.seconds | INT | 1 | [1,...] | low | read-only | The duration of each sample.
request.timeout.ms | INT | 30000 | | high | read-only, no effect | The timeout for requests to other nodes.
share.fetch.purgatory.purge.interval.requests | INT | 1000 | | medium | read-only, no effect | The purge interval, in requests, of Apache Kafka's ShareFetch purgatory.
socket.connection.setup.timeout.max.ms | LONG | 30000 | | medium | read-only, no effect | The maximum connection timeout, which grows with each failure.
socket.connection.setup.timeout.ms | LONG | 10000 | | medium | read-only, no effect | The timeout for connecting to another node.
socket.listen.backlog.size | INT | 50 | [1,...] | medium | read-only | The maximum number of connections waiting to be accepted. The operating system may impose a lower limit.
socket.receive.buffer.bytes | INT | 102400 | | high | read-only, no effect | The receive buffer size of client sockets; -1 uses the system default.
socket.request.max.bytes | INT | 104857600 | [1,...] | high | read-only | The maximum size of a request. A connection that announces a larger one is closed.
socket.send.buffer.bytes | INT | 102400 | | high | read-only, no effect | The send buffer size of client sockets; -1 uses the system default.
`;
