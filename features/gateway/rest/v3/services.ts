import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeClusterResponse } from '#engine/protocol/generated/describe-cluster-response.js';
import { HttpError } from '../../../common/http-error.ts';
import type { Call } from '../../http/route.ts';
import type { RestServices } from '../v2/topics.ts';
import { Links } from './resources.ts';

/** A request about a cluster. The id in the path must be this cluster's. */
export interface ClusterCall<Body = unknown> {
  readonly call: Call<Body>;
  readonly client: Client;
  readonly links: Links;
  readonly cluster: DescribeClusterResponse;
}

export type ClusterHandler<Body = unknown> = (request: ClusterCall<Body>) => unknown;

/** Throws HttpError if the id is another cluster's. */
export function clusterHandler<Body>({ client: connected }: RestServices, handle: ClusterHandler<Body>) {
  return async (call: Call<Body>): Promise<unknown> => {
    const client = await connected();
    const cluster = await client.call(apiKey.DescribeCluster, {});
    throwIfError(cluster.errorCode, 'DescribeCluster', cluster.errorMessage);
    const wanted = call.part('cluster');
    if (wanted !== '' && wanted !== cluster.clusterId) throw new HttpError(404, `Cluster ${wanted} cannot be found.`);
    return handle({ call, client, links: new Links(call, cluster.clusterId), cluster });
  };
}

export function topicNamed({ call, client }: ClusterCall): Promise<KnownTopic> {
  return client.admin.topic(call.part('topic'));
}

export function numberIn(call: Call, name: string): number {
  const text = call.part(name);
  if (!/^\d{1,10}$/.test(text)) throw new HttpError(404, `${name} is not a number: ${text}`);
  return Number(text);
}

/** The broker in the path. Throws HttpError if there is none. */
export function brokerNamed({ call, cluster }: ClusterCall): DescribeClusterResponse['brokers'][number] {
  const id = numberIn(call, 'broker');
  const found = cluster.brokers.find(({ brokerId }) => brokerId === id);
  if (found === undefined) throw new HttpError(404, `Broker ${id} cannot be found.`);
  return found;
}
