import type { KnownBroker } from '#client/broker.ts';
import type { KnownCluster } from '#client/cluster.ts';
import type { ClientConnections } from '#client/connections.ts';
import type { LoadPartition } from './workload.ts';

/** The connections of one producer or consumer to the leaders of its partitions. */
export class LeaderConnections {
  private readonly cluster: KnownCluster;
  private readonly partitions: readonly LoadPartition[];
  private readonly connections: ClientConnections;
  private readonly brokers = new Map<number, KnownBroker>();

  /** With `reusesMemory`, a response is only valid until the next request. */
  constructor(cluster: KnownCluster, partitions: readonly LoadPartition[], reusesMemory: boolean) {
    this.cluster = cluster;
    this.partitions = partitions;
    this.connections = cluster.openConnections({ reusesMemory });
  }

  /** Undefined if the node has become a leader since the last `connect`. */
  to(nodeId: number): KnownBroker | undefined {
    return this.brokers.get(nodeId);
  }

  /** Throws KafkaError or NoResponse. */
  async connect(): Promise<void> {
    for (const { leader } of this.partitions) {
      if (this.brokers.get(leader)?.connection.isClosed === false) continue;
      this.brokers.set(leader, await this.connections.to(await this.cluster.addressOf(leader)));
    }
  }

  /** Looks up the leaders again, and connects to them. Throws KafkaError or NoResponse. */
  async reconnect(): Promise<void> {
    for (const { topic } of this.partitions) this.cluster.forgetTopic(topic);
    for (const partition of this.partitions) partition.leader = await this.cluster.leaderOf(partition);
    await this.connect();
  }

  close(): Promise<void> {
    return this.connections.close();
  }
}
