/**
 * Brokers silently omit resources from listings if the user may not describe them or they have no coordinator. They do
 * reject a request that names a hidden resource, whether or not it exists, which is how gaps are detected.
 */

import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { aclResource } from '#engine/security/acl-codes.ts';
import { describeAcls } from './acls.ts';
import { isError } from './call-leaders.ts';
import type { Client } from './client.ts';
import { KafkaError } from './errors.ts';
import { mayDescribeCluster } from './permitted.ts';
import { registeredBrokers } from './registered-brokers.ts';

export interface Listing<Item> {
  readonly visible: Item[];
  /** The reasons why items may be missing. Absence proves nonexistence only if this is empty. */
  gaps(): Promise<string[]>;
}

export type ListedType = keyof typeof types;

const types = {
  Topic: { plural: 'topics', stateTopic: null },
  Group: { plural: 'groups', stateTopic: '__consumer_offsets' },
  TransactionalId: { plural: 'transactional IDs', stateTopic: '__transaction_state' },
} as const;

/** Stand-ins for resources that no ACL mentions. They share no prefix, so no prefixed ACL can match both. */
const unusedNames = ['millrace-visibility-probe', 'visibility-probe-of-millrace'];
const namesPerRequest = 1000;

export function listingOf<Item>(client: Client, type: ListedType, visible: Item[]): Listing<Item> {
  return { visible, gaps: () => listingGaps(client, type) };
}

/** See `Listing.gaps`. A check that fails is a gap too. */
export async function listingGaps(client: Client, type: ListedType): Promise<string[]> {
  const gaps = await Promise.all([authorizationGap(client, type), coordinatorGap(client, type)]).catch(
    (error: unknown) => {
      if (!isError(error)) throw error;
      return [`The list of ${types[type].plural} could not be checked for completeness (${error.message}).`];
    },
  );
  return gaps.flatMap((gap) => gap ?? []);
}

async function authorizationGap(client: Client, type: ListedType): Promise<string | null> {
  const { plural } = types[type];
  if (!(await hasClusterDescribe(client)))
    return `ACLs may hide ${plural} from you; ruling that out needs Describe on the cluster.`;
  // Describe on the cluster lists all groups.
  if (type === 'Group') return null;
  const acls = await describeAcls(client, aclResource[type]);
  if (acls === null) return null;
  const findDenied = type === 'Topic' ? deniedTopics : deniedTransactionalIds;
  // With allow.everyone.if.no.acl.found, even an ALLOW for someone else hides a resource.
  for (const names of [unusedNames, [...new Set(acls.map(({ resourceName }) => resourceName))]]) {
    if (names.length === 0 || (await findDenied(client, names)).length === 0) continue;
    return `ACLs may hide ${plural} from you, because you are not authorized to describe all of them.`;
  }
  return null;
}

/** Before Kafka 2.8 there is no DescribeCluster, but DescribeAcls needs the same permission. */
async function hasClusterDescribe(client: Client): Promise<boolean> {
  const hasCode = (error: unknown, code: number): boolean => error instanceof KafkaError && error.code === code;
  try {
    return await mayDescribeCluster(client).catch(async (error: unknown) => {
      if (!hasCode(error, errorCode.UNSUPPORTED_VERSION)) throw error;
      await describeAcls(client, aclResource.Cluster);
      return true;
    });
  } catch (error) {
    if (hasCode(error, errorCode.CLUSTER_AUTHORIZATION_FAILED)) return false;
    throw error;
  }
}

async function coordinatorGap(client: Client, type: ListedType): Promise<string | null> {
  const { plural, stateTopic: name } = types[type];
  if (name === null) return null;
  const [topic] = (await client.call(apiKey.Metadata, { topics: [{ name }], allowAutoTopicCreation: false })).topics;
  if (topic!.partitions.some(({ leaderId }) => leaderId < 0))
    return `Some ${plural} may be missing, because partitions of ${name} are offline.`;
  if (topic!.errorCode !== errorCode.TOPIC_AUTHORIZATION_FAILED) return null;
  const down = (await registeredBrokers(client)).brokers.find(({ isFenced }) => isFenced);
  return down === undefined ? null : `Some ${plural} may be missing, because broker ${down.brokerId} is down.`;
}

/** The sorted names of the topics that the user may not describe. */
export async function deniedTopics(client: Client, names: readonly string[]): Promise<string[]> {
  const denied: string[] = [];
  for (let from = 0; from < names.length; from += namesPerRequest) {
    const topics = names.slice(from, from + namesPerRequest).map((name) => ({ name }));
    for (const each of (await client.call(apiKey.Metadata, { topics, allowAutoTopicCreation: false })).topics) {
      if (each.errorCode === errorCode.TOPIC_AUTHORIZATION_FAILED) denied.push(each.name!);
    }
  }
  return denied.sort();
}

/** Any broker will do, because authorization precedes the coordinator check. */
export async function deniedTransactionalIds(client: Client, transactionalIds: readonly string[]): Promise<string[]> {
  const { transactionStates } = await client.call(apiKey.DescribeTransactions, { transactionalIds });
  return transactionStates
    .filter((each) => each.errorCode === errorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
    .map(({ transactionalId }) => transactionalId);
}
