import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeClusterResponse } from '#engine/protocol/generated/describe-cluster-response.js';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import type { Client } from './client.ts';
import { throwIfError } from './errors.ts';

/** Includes the brokers that are down, except before Kafka 4.0, which cannot list them. Throws KafkaError. */
export async function registeredBrokers(client: Client): Promise<DescribeClusterResponse> {
  const cluster = await client.call(apiKey.DescribeCluster, { includeFencedBrokers: true }).catch((error: unknown) => {
    if (!(error instanceof ProtocolError) || error.reason !== 'field-not-in-version') throw error;
    return client.call(apiKey.DescribeCluster, {});
  });
  throwIfError(cluster.errorCode, 'DescribeCluster', cluster.errorMessage);
  return cluster;
}
