/** Queries authorized operations, which avoids a denied attempt in the audit log. */

import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { aclOperation } from '#engine/security/acl-codes.ts';
import type { Client } from './client.ts';
import { throwIfError } from './errors.ts';

/** A broker without an authorizer may leave out the authorized operations. */
const omitted = -(2 ** 31);

export function allows(operations: number, operation: keyof typeof aclOperation): boolean {
  return operations === omitted || (operations & (1 << aclOperation[operation])) !== 0;
}

/** Returns the topics that the client may not read. */
export async function unreadableTopics(
  client: Client,
  places: readonly { readonly topic: string }[],
): Promise<string[]> {
  const topics = [...new Set(places.map(({ topic }) => topic))].map((name) => ({ name }));
  if (topics.length === 0) return [];
  const request = { topics, allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true };
  return (await client.call(apiKey.Metadata, request)).topics
    .filter(
      (each) =>
        each.errorCode === errorCode.TOPIC_AUTHORIZATION_FAILED || !allows(each.topicAuthorizedOperations, 'Read'),
    )
    .map(({ name }) => name ?? '');
}

/** Throws KafkaError. */
export function mayDescribeCluster(client: Client): Promise<boolean> {
  return mayOnCluster(client, 'Describe');
}

/** Throws KafkaError. */
export async function mayOnCluster(client: Client, operation: keyof typeof aclOperation): Promise<boolean> {
  const cluster = await client.call(apiKey.DescribeCluster, { includeClusterAuthorizedOperations: true });
  throwIfError(cluster.errorCode, 'DescribeCluster', cluster.errorMessage);
  return allows(cluster.clusterAuthorizedOperations, operation);
}
