/**
 * The mirror thread of one broker incarnation. It runs the real fetchers between the source model and the real shards.
 */

import { NoResponse, throwIfError } from '#client/errors.ts';
import { fetcherWriteLimits } from '#engine/base/io-limits.ts';
import { type MirrorDefinition, mirrorsIn } from '#engine/base/mirror.ts';
import type { MirrorStore } from '#engine/base/mirror-store.ts';
import { mirroredTopicIn } from '#engine/coordinator/mirrored-topics.ts';
import { configResourceType } from '#engine/metadata/config/codes.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { AlterMirroredLogsRequest } from '#engine/protocol/generated/write-txn-markers-request.js';
import type { MirroredLog, WriteTxnMarkersResponse } from '#engine/protocol/generated/write-txn-markers-response.js';
import { mirrorAction } from '#engine/protocol/mirror-actions.ts';
import type { MirroredTopicReport } from '#engine/protocol/mirror-report.ts';
import { privateApiKey } from '#engine/protocol/private-api-keys.ts';
import type { Destination } from '#features/mirror/fetch/clusters.ts';
import { MirrorFetchers } from '#features/mirror/fetch/fetchers.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { ProcessConnections } from '../workload/process-connections.ts';
import { NodeClock } from '../world/node-clock.ts';
import type { ProcessLife } from '../world/process-life.ts';
import { mirroredTopic, type SourceCluster } from './source-cluster.ts';

export const mirrorName = 'east';
const metadataEveryMs = 30;

/** Null if there was no response. */
export async function alterLogs(
  connections: ProcessConnections,
  node: number,
  request: Pick<AlterMirroredLogsRequest, 'action' | 'partitions'>,
): Promise<readonly MirroredLog[] | null> {
  const timeoutMs = request.action === mirrorAction.append ? fetcherWriteLimits.waitMs : 1000;
  const alterMirroredLogs = { mirror: mirrorName, timeoutMs, ...request };
  const response = await connections.send<WriteTxnMarkersResponse>(node, privateApiKey.AlterMirroredLogs, 2, {
    alterMirroredLogs,
  });
  return response === null ? null : response.mirroredLogs!.partitions;
}

export class MirrorPart {
  readonly life: ProcessLife;
  /** The ID of the topic that the thread's report refers to. */
  topicId: string | undefined;
  readonly #cluster: Cluster;
  readonly #node: SimulatedNode;
  readonly #source: SourceCluster;
  readonly #store: MirrorStore;
  readonly #clock: NodeClock;
  readonly #connections: ProcessConnections;
  #fetchers: MirrorFetchers | undefined;
  #version = 0;

  constructor(cluster: Cluster, node: SimulatedNode, source: SourceCluster, store: MirrorStore) {
    this.#store = store;
    this.#cluster = cluster;
    this.#node = node;
    this.#source = source;
    this.life = node.life!;
    this.#clock = new NodeClock(cluster.world.scheduler, this.life, node.time);
    this.#connections = new ProcessConnections(cluster, this.life, cluster.world.chance(), 'mirror');
    this.#applyMetadata();
  }

  get report(): MirroredTopicReport | undefined {
    return this.life.isAlive ? this.#fetchers?.report()[0] : undefined;
  }

  #applyMetadata(): void {
    const image = this.#node.quorum!.image.committed;
    const definition = mirrorsIn(image.configs(configResourceType.broker, '')).get(mirrorName);
    if (definition !== undefined && definition.version !== this.#version) {
      this.#version = definition.version;
      this.#fetchers?.close();
      this.#fetchers = definition.state === 'MIRRORING' ? this.#start(definition) : undefined;
    }
    const topic = mirroredTopicIn(image, mirroredTopic, this.#node.id);
    this.topicId = topic?.id;
    this.#fetchers?.setTopic(mirroredTopic, topic);
    this.#clock.schedule(metadataEveryMs, () => this.#applyMetadata());
  }

  #start(definition: MirrorDefinition): MirrorFetchers {
    const clock = this.#clock;
    const logger = this.#cluster.world.logger(this.#node.id);
    const environment = {
      source: this.#source.seenBy(clock),
      destination: this.#destination(),
      store: this.#store,
      maxRequestBytes: 100 << 20,
      clock,
      logger,
    };
    return new MirrorFetchers({ name: mirrorName, definition, followsLogStart: true, environment });
  }

  #destination(): Destination {
    const { id } = this.#node;
    const responded = <T>(response: T | null): T => {
      if (response === null) throw new NoResponse('timeout', 'the broker does not respond');
      return response;
    };
    return {
      alter: async (action, partitions) => responded(await alterLogs(this.#connections, id, { action, partitions })),
      read: async (topic, partition, offset) => {
        const topics = [{ topic, partitions: [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes: 1 }] }];
        const request = { replicaId: readerId.comparer, maxWaitMs: 0, minBytes: 0, maxBytes: 1, topics };
        const { responses } = responded(await this.#connections.send<FetchResponse>(id, apiKey.Fetch, 12, request));
        throwIfError(responses[0].partitions[0].errorCode, topic);
        return responses[0].partitions[0].records!;
      },
    };
  }
}
