/** The warnings about changes that weaken a cluster, or that create something unusable. */

import { isError } from '#client/call-leaders.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { schemasTopic } from '#engine/base/feature-topics.ts';
import type { AclContent } from '#engine/metadata/acls.ts';
import { cachingKey, internalCachingKey } from '#engine/metadata/write-caching.ts';
import { aclOperation, aclPermission, aclResource, everyUser, wildcard } from '#engine/security/acl-codes.ts';
import { defaultReplicasOf } from '../common/default-replicas.ts';
import type { DeclaredTopic } from './desired-state.ts';
import { deletesRecords } from './kinds/retention.ts';
import type { BrokerDefaults, Sources } from './steps.ts';

interface ConfigRisk {
  /** The topic config and then the broker config, if their names differ. */
  readonly keys: readonly string[];
  readonly isWeaker: (before: string, after: string) => boolean;
  readonly effect: string;
}

const falls = (before: string, after: string): boolean => Number(after) < Number(before);
const rises = (before: string, after: string): boolean => falls(after, before);
const leaves =
  (safe: string) =>
  (before: string, after: string): boolean =>
    before.trim().toLowerCase() === safe && after.trim().toLowerCase() !== safe;
const unsynced = 'a power failure can lose more acknowledged records';

const configRisks: readonly ConfigRisk[] = [
  { keys: ['min.insync.replicas'], isWeaker: falls, effect: 'writes with acks=all are acknowledged by fewer replicas' },
  {
    keys: ['unclean.leader.election.enable'],
    isWeaker: leaves('false'),
    effect: 'an election can lose acknowledged records',
  },
  ...[cachingKey, internalCachingKey].map((key) => ({ keys: [key], isWeaker: leaves('false'), effect: unsynced })),
  { keys: ['flush.messages', 'log.flush.interval.messages'], isWeaker: rises, effect: unsynced },
  { keys: ['flush.ms', 'log.flush.interval.ms'], isWeaker: rises, effect: unsynced },
  { keys: ['ssl.client.auth'], isWeaker: leaves('required'), effect: 'clients need no certificate' },
  { keys: ['ssl.endpoint.identification.algorithm'], isWeaker: leaves('https'), effect: 'host names are not verified' },
  ...['retention.ms', 'retention.bytes', 'cleanup.policy'].map((key) => ({
    keys: [`log.${key}`],
    isWeaker: (before: string, after: string) => deletesRecords(key, before, after),
    effect: 'topics without their own value lose records that they keep today',
  })),
];

/** The configs in effect on one running broker. Empty, with a note, if they cannot be read. */
export async function brokerDefaults({ client, note }: Sources): Promise<BrokerDefaults> {
  try {
    const nodes = await client.admin.nodes();
    const [configs = []] = await describeConfigs(client, [{ type: resourceType.broker, name: String(nodes[0]) }]);
    const values = new Map(configs.map(({ name, value }) => [name, value]));
    values.set('default.replication.factor', String(defaultReplicasOf(configs, nodes.length)));
    // Brokers describe Millrace's own keys only if they are set.
    for (const key of [cachingKey, internalCachingKey]) if (!values.has(key)) values.set(key, 'false');
    const minutes = values.get('log.retention.minutes') ?? Number(values.get('log.retention.hours')) * 60;
    return values.set(
      'log.retention.ms',
      values.get('log.retention.ms') ?? String(Math.max(-1, Number(minutes) * 60_000)),
    );
  } catch (error) {
    if (!isError(error)) throw error;
    note(`the changes are not compared with the brokers' configs: ${error.message}`);
    return new Map();
  }
}

/**
 * @param values the new values, with null for one that returns to the brokers' default.
 * @param present the resource's values so far. The brokers' default applies to the others.
 */
export function configWarnings(
  resource: string,
  values: ReadonlyMap<string, unknown>,
  present: readonly { readonly name: string; readonly value: string | null }[],
  defaults: BrokerDefaults,
): string[] {
  return [...values].flatMap(([key, value]) => {
    const risk = configRisks.find(({ keys }) => keys.includes(key.replace(/^listener\.name\.[^.]+\./, '')));
    if (risk === undefined) return [];
    const usual = defaults.get(key) ?? defaults.get(risk.keys.at(-1)!);
    const [before, after] = [present.find(({ name }) => name === key)?.value ?? usual, value ?? usual];
    if (typeof before !== 'string' || typeof after !== 'string' || !risk.isWeaker(before, after)) return [];
    return `${key} of ${resource} becomes ${after || 'empty'} instead of ${before}, so ${risk.effect}`;
  });
}

export function newTopicWarnings(
  name: string,
  { replication, configs }: DeclaredTopic,
  defaults: BrokerDefaults,
): string[] {
  const warnings = configWarnings(`topic ${name}`, configs, [], defaults);
  const usual = Number(defaults.get('default.replication.factor'));
  const count = replication !== undefined && replication > 0 ? replication : usual;
  const minInSync = Number(configs.get('min.insync.replicas') ?? defaults.get('min.insync.replicas'));
  const gets = `topic ${name} gets a replication factor of ${count}`;
  if (count < minInSync) warnings.push(`${gets}, which cannot meet its min.insync.replicas of ${minInSync}`);
  else if (count < usual) warnings.push(`${gets}, below the brokers' default of ${usual}`);
  return warnings;
}

export function mechanismWarnings(user: string, mechanisms: readonly string[], defaults: BrokerDefaults): string[] {
  const lists = [...defaults].filter(([key]) => key.endsWith('sasl.enabled.mechanisms')).map(([, list]) => list);
  if (lists.length === 0 || lists.includes(null)) return [];
  const enabled = new Set(lists.flatMap((list) => list!.split(',').map((each) => each.trim())));
  if (mechanisms.some((each) => enabled.has(each))) return [];
  return [
    `user ${user} cannot authenticate with ${mechanisms.join(' or ')}, because the listeners enable only ${[...enabled].sort().join(', ')}`,
  ];
}

/** Why a new ACL deserves a warning, if it does. */
export function aclRisk({
  principal,
  resourceType: type,
  resourceName,
  operation,
  permissionType,
  host,
}: AclContent): string | undefined {
  const isOneOf = (...names: (keyof typeof aclOperation)[]): boolean =>
    names.some((name) => aclOperation[name] === operation);
  if (permissionType === aclPermission.deny)
    return principal === everyUser && host === wildcard ? 'this locks out everybody but super users' : undefined;
  if (isOneOf('Describe', 'DescribeConfigs', 'IdempotentWrite')) return undefined;
  if (type === aclResource.Cluster && !isOneOf('Create')) return 'this gives control of the cluster';
  if (principal === everyUser) return 'this applies to every user';
  if (principal === 'User:ANONYMOUS') return 'this applies to clients that do not authenticate';
  if (resourceName === wildcard) return 'this includes those of all other applications';
  const changesSchemas =
    type === aclResource.Topic && resourceName === schemasTopic && isOneOf('Write', 'Delete', 'All');
  return changesSchemas ? 'this allows destroying the schemas of all applications' : undefined;
}
