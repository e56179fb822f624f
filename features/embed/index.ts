/**
 * A broker for the duration of a test:
 *
 *     await using broker = await startBroker({ topics: { orders: { partitions: 3 } } });
 *     new Kafka({ brokers: [broker.address] });
 *
 * The broker and its data are removed when the test ends or its process exits for any reason.
 */
import './node-version.ts';
import { brokerOptionNames, checkNames, clusterOptionNames } from './check-options.ts';
import { EmbeddedCluster } from './local-cluster.ts';
import type { Broker, BrokerOptions, Cluster, ClusterOptions } from './types.ts';

export type { BrokerClock, ExpelOptions, Fault, FaultEffect, FaultRule, Faults, MoveOptions } from './fault-types.ts';
export type {
  Broker,
  BrokerOptions,
  Cluster,
  ClusterNode,
  ClusterOptions,
  GroupOptions,
  LogLevel,
  NewRecord,
  ReadOptions,
  StoredRecord,
  TopicOptions,
  Topics,
  WaitOptions,
} from './types.ts';

/** Starts one broker. Rejects with the broker's error message if the properties are invalid. */
export async function startBroker(options: BrokerOptions = {}): Promise<Broker> {
  checkNames(options, brokerOptionNames, 'startBroker');
  return EmbeddedCluster.start({ ...options, nodes: 1 });
}

/** Starts a cluster, with each node in its own process. */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  checkNames(options, clusterOptionNames, 'startCluster');
  return EmbeddedCluster.start(options);
}
