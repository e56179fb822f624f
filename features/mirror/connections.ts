/** The two clusters of a mirror, as its fetchers use them. */
import type { Client } from '#client/client.ts';
import type { KnownCluster } from '#client/cluster.ts';
import { NoResponse, throwIfError } from '#client/errors.ts';
import { alterMirroredLogs } from '#client/mirrors.ts';
import { fetcherWriteLimits } from '#engine/base/io-limits.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import { mirrorAction } from '#engine/protocol/mirror-actions.ts';
import { emptyBytes } from '#engine/protocol/types.ts';
import { lastFetchWithNames } from './fetch/alignment.ts';
import type { Destination, MirrorSource } from './fetch/clusters.ts';

/** Before this version, Metadata can have stale leader epochs during a reassignment (KAFKA-9212). */
const firstMetadataWithEpochs = 9;

export function sourceOf(cluster: KnownCluster, clusterId: string): MirrorSource {
  return {
    async readMetadata(names) {
      const response = await cluster.readMetadata(names);
      if (response.clusterId !== clusterId) {
        await cluster.rebootstrap();
        return response;
      }
      if ((await cluster.anyNode()).versionOf(apiKey.Metadata) >= firstMetadataWithEpochs) return response;
      const topics = response.topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((partition) => ({ ...partition, leaderEpoch: -1 })),
      }));
      return { ...response, topics };
    },
    connect(node) {
      const connections = cluster.openConnections({ reusesMemory: true });
      let connecting: ReturnType<typeof connections.to> | undefined;
      // Never reconnect, because the broker may have lost records while it was down.
      const broker = () => (connecting ??= cluster.addressOf(node).then((address) => connections.to(address)));
      return {
        versionOf: async (key) => (await broker()).versionOf(key),
        call: async (key, request, newestVersion) => (await broker()).call(key, request, { newestVersion }),
        close: () => void connections.close(),
      };
    },
  };
}

/** The local broker as a mirror destination. It rejects requests after `close`. */
export class LocalBroker implements Destination {
  private readonly client: Client;
  private readonly node: number;
  private readonly mirror: string;
  private readonly inFlight = new Set<Promise<unknown>>();
  private isClosed = false;

  constructor(client: Client, node: number, mirror: string) {
    this.client = client;
    this.node = node;
    this.mirror = mirror;
  }

  readonly alter: Destination['alter'] = (action, partitions) => {
    if (this.isClosed) return Promise.reject(new NoResponse('closed', 'the mirror was closed'));
    const timeoutMs = action === mirrorAction.append ? fetcherWriteLimits.waitMs : 0;
    const call = alterMirroredLogs(this.client, this.node, { mirror: this.mirror, action, timeoutMs, partitions });
    this.inFlight.add(call);
    return call.finally(() => this.inFlight.delete(call));
  };

  async read(topic: string, partition: number, offset: number): Promise<Uint8Array> {
    const topics = [{ topic, partitions: [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes: 1 }] }];
    const request = { replicaId: readerId.comparer, maxWaitMs: 0, minBytes: 0, maxBytes: 1, topics };
    const response = await this.client.call(apiKey.Fetch, request, {
      node: this.node,
      newestVersion: lastFetchWithNames,
    });
    const data = response.responses[0]?.partitions[0];
    if (data === undefined) throw new NoResponse('timeout', `the read of ${topic}-${partition} was throttled`);
    throwIfError(data.errorCode, `${topic}-${partition}`);
    return data.records ?? emptyBytes;
  }

  /** Resolves when the broker has taken every change of a log. The write of an append that timed out may still be running. */
  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.allSettled(this.inFlight);
  }
}
