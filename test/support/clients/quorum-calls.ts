/** Metadata quorum requests for tests. */
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import type { DescribeQuorumResponse } from '#engine/protocol/generated/describe-quorum-response.js';
import { eventually } from '../nodes/until.ts';
import { callOnce } from './test-connection.ts';

export interface QuorumView {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  readonly ends: ReadonlyMap<number, number>;
  readonly observers: readonly number[];
}

/** Describes the quorum. Returns null if the node at `port` is neither the leader nor a broker that forwards to it. */
export async function describeQuorum(port: number): Promise<QuorumView | null> {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
  const response = await callOnce<DescribeQuorumResponse>(port, apiKey.DescribeQuorum, 1, { topics });
  const partition = response.topics[0]?.partitions[0];
  if (response.errorCode !== 0 || partition === undefined || partition.errorCode !== 0) return null;
  return {
    leaderId: partition.leaderId,
    leaderEpoch: partition.leaderEpoch,
    highWatermark: Number(partition.highWatermark),
    ends: new Map(partition.currentVoters.map(({ replicaId, logEndOffset }) => [replicaId, Number(logEndOffset)])),
    observers: partition.observers.map(({ replicaId }) => replicaId),
  };
}

/** Polls the controllers until the leader describes the quorum. */
export function leaderOf(places: readonly { readonly controllerPort: number }[]): Promise<QuorumView> {
  return eventually(async () => {
    for (const { controllerPort } of places) {
      // A controller that is down cannot be the leader.
      const view = await describeQuorum(controllerPort).catch(() => null);
      if (view !== null) return view;
    }
    return null;
  }, 'a leader');
}

/** Returns the active controller's ID by asking a broker. */
export async function leaderOfQuorum(port: number): Promise<number> {
  return (await eventually(() => describeQuorum(port), 'a leader')).leaderId;
}

/**
 * Waits until these brokers have caught up with the metadata log's current high watermark, and returns that offset.
 * Without this, a change acknowledged by one broker may not be visible on another yet.
 */
export async function informed(ports: readonly number[]): Promise<number> {
  const { highWatermark } = await eventually(() => describeQuorum(ports[0]), 'a controller');
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
  for (const port of ports) {
    await eventually(async () => {
      const response = await callOnce<ApiVersionsResponse>(port, apiKey.ApiVersions, 3, software);
      return Number(response.finalizedFeaturesEpoch) >= highWatermark - 1;
    }, `the broker at ${port} has read up to ${highWatermark}`);
  }
  return highWatermark;
}
