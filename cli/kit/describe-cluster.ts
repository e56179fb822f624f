import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeClusterResponse } from '#engine/protocol/generated/describe-cluster-response.js';
import type { Servers } from '#features/common/connect.ts';

/** The DescribeCluster endpoint types (KIP-919). */
const endpointType = { brokers: 1, controllers: 2 } as const;

/** Describes the brokers or the controllers, depending on which the client is connected to. */
export async function describeCluster(
  client: Client,
  { bootstrapControllers }: Servers,
  includeFencedBrokers = false,
): Promise<DescribeClusterResponse> {
  const type = bootstrapControllers === undefined ? endpointType.brokers : endpointType.controllers;
  const response = await client.call(apiKey.DescribeCluster, { endpointType: type, includeFencedBrokers });
  throwIfError(response.errorCode, 'DescribeCluster', response.errorMessage);
  return response;
}
