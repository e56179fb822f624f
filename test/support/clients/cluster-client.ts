/** A client for a cluster whose nodes may be dead, paused or unreachable. */
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeQuorumResponse } from '#engine/protocol/generated/describe-quorum-response.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import { TestConnection } from './test-connection.ts';

/** No response arrived, so the outcome of the request is unknown. */
export class NoResponse extends Error {
  override readonly name = 'NoResponse';
}

export interface Quorum {
  readonly leaderId: number;
  readonly highWatermark: number;
  /** Log ends of the voters, by node id. */
  readonly ends: ReadonlyMap<number, number>;
}

const metadataVersion = 12;
const describeQuorumVersion = 1;
const lookupTimeoutMs = 1500;

export class ClusterClient {
  private readonly ports: ReadonlyMap<number, number>;
  private readonly connections = new Map<number, Promise<TestConnection>>();
  private readonly leaders = new Map<string, number>();
  /** The highest leader epoch seen, by topic ID and partition. A node that was unreachable or paused may be behind. */
  private readonly leaderEpochs = new Map<string, number>();
  private nextAsked = 0;

  /** @param ports client ports, by node id. */
  constructor(ports: ReadonlyMap<number, number>) {
    this.ports = ports;
  }

  close(): void {
    for (const nodeId of [...this.connections.keys()]) this.drop(nodeId);
  }

  /** Throws NoResponse. */
  async call<Response>(
    nodeId: number,
    key: number,
    version: number,
    message: object,
    timeoutMs: number,
  ): Promise<Response> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new NoResponse(`node ${nodeId}: nothing in ${timeoutMs} ms`)), timeoutMs);
    });
    try {
      const responded = this.connection(nodeId).then((client) => client.call(key, version, message));
      return (await Promise.race([responded, late])) as Response;
    } catch (error) {
      // Any later responses on this connection would belong to abandoned requests.
      this.drop(nodeId);
      throw error instanceof NoResponse ? error : new NoResponse(`node ${nodeId}: ${(error as Error).message}`);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Returns the partition's last known leader, or null if it has none. Throws NoResponse. */
  async leaderOf(topic: string, partition: number): Promise<number | null> {
    const key = `${topic}/${partition}`;
    if (!this.leaders.has(key)) await this.lookUp(topic);
    return this.leaders.get(key) ?? null;
  }

  /** Invalidates the cached leader. */
  forgetLeader(topic: string, partition: number): void {
    this.leaders.delete(`${topic}/${partition}`);
  }

  /** Returns the active controller according to some node, or null if there is none. Throws NoResponse. */
  async activeController(): Promise<number | null> {
    const quorum = await this.quorum();
    return quorum?.leaderId ?? null;
  }

  /** Returns the active controller's view of the quorum, or null if there is none. Throws NoResponse. */
  async quorum(): Promise<Quorum | null> {
    const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
    const response = await this.callAnyNode<DescribeQuorumResponse>(apiKey.DescribeQuorum, describeQuorumVersion, {
      topics,
    });
    const found = response.topics[0]?.partitions[0];
    if (found === undefined || found.leaderId < 0) return null;
    return {
      leaderId: found.leaderId,
      highWatermark: Number(found.highWatermark),
      ends: new Map(found.currentVoters.map(({ replicaId, logEndOffset }) => [replicaId, Number(logEndOffset)])),
    };
  }

  /** Node ids of the in-sync replicas, by partition. Throws NoResponse. */
  async isrOf(topic: string): Promise<Map<number, readonly number[]>> {
    const response = await this.lookUp(topic);
    const partitions = response.topics[0]?.partitions ?? [];
    return new Map(partitions.map(({ partitionIndex, isrNodes }) => [partitionIndex, isrNodes]));
  }

  private async lookUp(topic: string): Promise<MetadataResponse> {
    const message = {
      topics: [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAA', name: topic }],
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: false,
    };
    const response = await this.callAnyNode<MetadataResponse>(apiKey.Metadata, metadataVersion, message);
    const [found] = response.topics;
    for (const { errorCode, partitionIndex, leaderId, leaderEpoch } of found?.partitions ?? []) {
      const key = `${topic}/${partitionIndex}`;
      const place = `${found!.topicId}/${partitionIndex}`;
      const isOld = leaderEpoch < (this.leaderEpochs.get(place) ?? -1);
      if (!isOld) this.leaderEpochs.set(place, leaderEpoch);
      if (!isOld && errorCode === 0 && this.ports.has(leaderId)) this.leaders.set(key, leaderId);
      else this.leaders.delete(key);
    }
    return response;
  }

  /** Rotates through the nodes, so that an unresponsive one is not retried immediately. */
  private async callAnyNode<Response>(key: number, version: number, message: object): Promise<Response> {
    const nodeIds = [...this.ports.keys()];
    const nodeId = nodeIds[this.nextAsked++ % nodeIds.length];
    return this.call<Response>(nodeId, key, version, message, lookupTimeoutMs);
  }

  private connection(nodeId: number): Promise<TestConnection> {
    const known = this.connections.get(nodeId);
    if (known !== undefined) return known;
    const port = this.ports.get(nodeId);
    if (port === undefined) throw new Error(`there is no node ${nodeId}`);
    const connecting = TestConnection.connect(port);
    this.connections.set(nodeId, connecting);
    return connecting;
  }

  private drop(nodeId: number): void {
    const connection = this.connections.get(nodeId);
    this.connections.delete(nodeId);
    connection?.then(
      (client) => client.close(),
      () => {},
    );
  }
}
