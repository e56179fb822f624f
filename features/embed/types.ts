/** The self-contained public types of `import … from 'millrace'`. */
import type { BrokerClock, Faults } from './fault-types.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent';

export interface TopicOptions {
  /** Default 1. */
  readonly partitions?: number;
  /** Replicas of each partition. Default: three, or as many as there are nodes. */
  readonly replicas?: number;
  /** Topic configs, for example `{ 'cleanup.policy': 'compact' }`. */
  readonly configs?: Readonly<Record<string, string | number | boolean>>;
}

/** Names alone, or names with their options. */
export type Topics = readonly string[] | Readonly<Record<string, TopicOptions>>;

export interface BrokerOptions {
  /** Topics to create before the promise resolves. */
  readonly topics?: Topics;
  /** Any configuration keys of a broker, as in server.properties. */
  readonly properties?: Readonly<Record<string, string | number | boolean>>;
  /** The client port. Defaults to a free port. */
  readonly port?: number;
  /**
   * A persistent data directory. By default, data is kept in memory or a temporary directory and deleted with the
   * broker.
   */
  readonly directory?: string;
  /** Log lines of this level and above go to standard error. Default `warn`. */
  readonly logLevel?: LogLevel;
}

export interface ClusterOptions extends BrokerOptions {
  /** Default 3. Each node is a broker and a controller. */
  readonly nodes?: number;
  /** The first node's port; the other nodes use the following ports. Defaults to free ports. */
  readonly port?: number;
}

/** A record to send. Text is sent as UTF-8. */
export interface NewRecord {
  readonly value: string | Uint8Array | null;
  readonly key?: string | Uint8Array | null;
  readonly headers?: Readonly<Record<string, string | Uint8Array | null>>;
  /** Defaults to the key's partition, as in Apache Kafka's clients. */
  readonly partition?: number;
  /** Milliseconds since 1970. Defaults to the current time. */
  readonly timestampMs?: number;
}

/** `T` is `string`, or `Uint8Array` with `as: 'bytes'`. */
export interface StoredRecord<T = string> {
  readonly partition: number;
  readonly offset: number;
  /** Milliseconds since 1970. */
  readonly timestampMs: number;
  readonly key: T | null;
  readonly value: T | null;
  /** The last value wins if a header name is repeated. */
  readonly headers: Readonly<Record<string, T | null>>;
}

export interface WaitOptions {
  /** Default 30 000. */
  readonly timeoutMs?: number;
}

export interface ReadOptions extends WaitOptions {
  /** Waits until the topic has this many records. By default, reads the records that it has now. */
  readonly count?: number;
  /** Only this partition. */
  readonly partition?: number;
  /** Leaves out records of transactions that were aborted or are not committed yet. */
  readonly committed?: boolean;
}

export interface GroupOptions extends WaitOptions {
  /** Waits for this many members. Default 1. */
  readonly members?: number;
}

/** A cluster node. It keeps its port and data across restarts. */
export interface ClusterNode {
  readonly id: number;
  readonly port: number;
  /** `host:port` */
  readonly address: string;
  readonly isRunning: boolean;
  /** Undefined while the node is stopped. */
  readonly pid: number | undefined;
  /** Shuts the node down cleanly, like `kafka-server-stop.sh`. */
  stop(): Promise<void>;
  /** Kills the node, to simulate a crash. */
  kill(): Promise<void>;
  /** Restarts the node after `stop` or `kill`, and resolves when it is ready. */
  start(): Promise<void>;
}

export interface Cluster extends AsyncDisposable, Disposable {
  /** `host:port` of every node, separated by commas. */
  readonly address: string;
  readonly clusterId: string;
  readonly nodes: readonly ClusterNode[];
  /** Injects faults into requests, leaders, groups and producers. */
  readonly faults: Faults;
  readonly clock: BrokerClock;
  /** Resolves when every running node knows the topics. */
  createTopics(topics: Topics): Promise<void>;
  /** Resolves when all in-sync replicas have the records. A plain string is a record without a key. */
  produce(topic: string, records: readonly (NewRecord | string)[]): Promise<void>;
  /** All records of a topic, partition by partition. */
  read(topic: string, options?: ReadOptions & { readonly as?: 'text' }): Promise<StoredRecord[]>;
  read(topic: string, options: ReadOptions & { readonly as: 'bytes' }): Promise<StoredRecord<Uint8Array>[]>;
  /** Resolves when the consumer group has its members and each of them has its partitions. */
  groupIsStable(group: string, options?: GroupOptions): Promise<void>;
  /** Stops all nodes, and removes their data unless `directory` was given. */
  stop(): Promise<void>;
}

export interface Broker extends Cluster {
  /** `host:port` */
  readonly address: string;
  readonly port: number;
  /** Stops, kills and restarts the broker without losing its data. */
  readonly node: ClusterNode;
}
