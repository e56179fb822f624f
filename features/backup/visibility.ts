/**
 * Finds resources that the backup's user is not authorized to see. Brokers silently omit them from listings, but reject
 * a request that names one, whether or not it exists.
 */

import { randomBytes } from 'node:crypto';
import { describeAcls } from '#client/acls.ts';
import type { Client } from '#client/client.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { deniedTopics, deniedTransactionalIds } from '#client/listing.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import { isSystemTopic } from '#engine/metadata/image/states.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { aclPattern, aclResource } from '#engine/security/acl-codes.ts';
import { abbreviateList } from '../common/text/names-text.ts';
import { topicPattern } from './topic-patterns.ts';

export interface HiddenResources {
  /** Selected topics that are known to be omitted. */
  readonly topics: readonly string[];
  /** For the manifest. */
  readonly warnings: readonly string[];
}

/** Throws KafkaError. */
export async function findHidden(client: Client, selection: readonly string[] | null): Promise<HiddenResources> {
  const acls = await describeAcls(client).catch((error: unknown) => {
    if (error instanceof KafkaError && error.code === errorCode.CLUSTER_AUTHORIZATION_FAILED) return 'denied' as const;
    throw error;
  });
  if (acls === null) return { topics: [], warnings: [] };
  const unused = `millrace-backup-probe-${randomBytes(4).toString('hex')}`;
  // With allow.everyone.if.no.acl.found, even an ALLOW for someone else hides a resource. The same ACLs match any name
  // as match one of these, so nothing is hidden if none of these is.
  const probes = (type: number): string[] => {
    const own = acls === 'denied' ? [] : acls.filter((acl) => acl.resourceType === type);
    const names = own.map(({ resourceName, patternType }) =>
      patternType === aclPattern.prefixed ? resourceName + unused : resourceName,
    );
    return [...new Set([unused, ...names])];
  };
  const warnings: string[] = [];
  let topics: string[] = [];
  const { open = [], named = [] } = Object.groupBy(selection ?? ['*'], (each) =>
    each.includes('*') ? 'open' : 'named',
  );
  if (acls === 'denied') {
    topics = await deniedTopics(client, named);
    if (open.length > 0) {
      const reason = 'ruling out that ACLs hide some needs Describe on the cluster';
      warnings.push(`topics that match ${abbreviateList(open)} may be left out: ${reason}`);
    }
    // Describe on the cluster would list all groups.
    if (await isGroupDenied(client, unused)) {
      warnings.push('share groups and the types of groups may be left out: the user may not describe all groups');
    }
  } else if ((await deniedTopics(client, probes(aclResource.Topic))).length > 0) {
    const patterns = (selection ?? ['*']).map(topicPattern);
    const { names, outage } = await hostedTopics(client);
    const wanted = names.filter((name) => patterns.some((pattern) => pattern.test(name)));
    topics = await deniedTopics(client, outage === null ? wanted : [...new Set([...wanted, ...named])]);
    if (outage !== null && open.length > 0) {
      const reason = `ACLs hide some topics from the user, and not all can be named while ${outage}`;
      warnings.push(`topics that match ${abbreviateList(open)} may be left out: ${reason}`);
    }
  }
  if (topics.length > 0)
    warnings.unshift(`these topics are left out, because the user may not describe them: ${abbreviateList(topics)}`);
  if (await isTransactionDenied(client, probes(aclResource.TransactionalId))) {
    warnings.push('a transaction may be included only in part: the user may not describe all transactional IDs');
  }
  return { topics, warnings };
}

/** DescribeLogDirs needs only Describe on the cluster, and names every topic unless there is an `outage`. */
async function hostedTopics(client: Client): Promise<{ names: string[]; outage: string | null }> {
  const names = new Set<string>();
  let outage: string | null = null;
  for (const { brokerId: node, isFenced } of (await registeredBrokers(client)).brokers) {
    if (isFenced) {
      outage ??= `broker ${node} is down`;
      continue;
    }
    const response = await client.call(apiKey.DescribeLogDirs, { topics: null }, { node });
    throwIfError(response.errorCode, 'DescribeLogDirs');
    for (const { topics, errorCode: code } of response.results) {
      if (code !== errorCode.NONE) outage ??= `a log directory of broker ${node} is offline`;
      for (const { name } of topics) names.add(name);
    }
  }
  return { names: [...names].filter((name) => !isSystemTopic(name)), outage };
}

/** Any broker will do, because authorization precedes the coordinator check. */
async function isGroupDenied(client: Client, group: string): Promise<boolean> {
  const { groups } = await client.call(apiKey.DescribeGroups, { groups: [group] });
  return groups.some((each) => each.errorCode === errorCode.GROUP_AUTHORIZATION_FAILED);
}

async function isTransactionDenied(client: Client, transactionalIds: string[]): Promise<boolean> {
  if ((await client.admin.findTopic(transactionTopic)) === null) return false;
  return (await deniedTransactionalIds(client, transactionalIds)).length > 0;
}
