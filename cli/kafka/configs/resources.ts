/** Configs of topics, brokers, loggers, groups and client metrics subscriptions. */

import { alterConfigs } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { type ConfigResource, configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeConfigsResourceResult } from '#engine/protocol/generated/describe-configs-response.js';
import { CommandError } from '#features/common/command-error.ts';
import type { Changes, Entity, EntityType } from './options.ts';

type ResourceType = Exclude<EntityType, 'users' | 'clients' | 'ips'>;

interface Kind {
  readonly type: ConfigResource['type'];
  readonly noun: string;
  /** The config source of the entity's own overrides. */
  readonly source: number;
}

const kinds: Readonly<Record<ResourceType, Kind>> = {
  topics: { type: resourceType.topic, noun: 'topic', source: configSource.topic },
  brokers: { type: resourceType.broker, noun: 'broker', source: configSource.broker },
  'broker-loggers': { type: resourceType.brokerLogger, noun: 'broker-logger', source: configSource.brokerLogger },
  'client-metrics': { type: resourceType.clientMetrics, noun: 'client-metric', source: configSource.clientMetrics },
  groups: { type: resourceType.group, noun: 'group', source: configSource.group },
};

const sourceNames: readonly string[] = [
  'UNKNOWN',
  'DYNAMIC_TOPIC_CONFIG',
  'DYNAMIC_BROKER_CONFIG',
  'DYNAMIC_DEFAULT_BROKER_CONFIG',
  'STATIC_BROKER_CONFIG',
  'DEFAULT_CONFIG',
  'DYNAMIC_BROKER_LOGGER_CONFIG',
  'DYNAMIC_CLIENT_METRICS_CONFIG',
  'DYNAMIC_GROUP_CONFIG',
];

/** The number of resources per DescribeConfigs request. */
const batchSize = 500;

export function isResource(entity: Entity): entity is Entity & { readonly type: ResourceType } {
  return Object.hasOwn(kinds, entity.type);
}

/** Throws KafkaError. */
export async function describeResources(
  client: Client,
  { type, name }: Entity & { readonly type: ResourceType },
  showsAll: boolean,
  write: (text: string) => void,
): Promise<void> {
  const kind = kinds[type];
  const names = await existingNames(client, kind, type);
  if (name && type !== 'broker-loggers' && !names.includes(name)) {
    write(`The ${kind.noun} '${name}' doesn't exist and doesn't have dynamic config.\n`);
    return;
  }
  const chosen = name === undefined ? [...names, ...(type === 'brokers' ? [''] : [])] : [name];
  const resources = chosen.map((each): ConfigResource => ({ type: kind.type, name: each }));
  const size = type === 'brokers' ? 1 : batchSize;
  for (let start = 0; start < resources.length; start += size) {
    const some = resources.slice(start, start + size);
    const configs = await describeConfigs(client, some, { includeSynonyms: true });
    write(some.map((resource, index) => describeOne(kind, resource.name, configs[index]!, showsAll)).join(''));
  }
}

function describeOne(
  { type, noun, source }: Kind,
  name: string,
  configs: readonly DescribeConfigsResourceResult[],
  showsAll: boolean,
): string {
  const isDefault = type === resourceType.broker && name === '';
  const own = isDefault ? configSource.allBrokers : source;
  const shown = configs.filter(({ configSource: from }) => showsAll || from === own);
  shown.sort((a, b) => (a.name < b.name ? -1 : 1));
  const what = isDefault ? 'Default configs for brokers in the cluster' : `configs for ${noun} ${name}`;
  const title = isDefault ? what : `${showsAll ? 'All' : 'Dynamic'} ${what}`;
  return [`${title} are:`, ...shown.map(configLine), ''].join('\n');
}

function configLine({ name, value, isSensitive, synonyms }: DescribeConfigsResourceResult): string {
  const sources = synonyms.map((each) => `${sourceNames[each.source] ?? 'UNKNOWN'}:${each.name}=${each.value}`);
  return `  ${name}=${value} sensitive=${isSensitive} synonyms={${sources.join(', ')}}`;
}

/** The sorted names of the existing entities. */
async function existingNames(client: Client, kind: Kind, type: ResourceType): Promise<string[]> {
  if (type === 'topics') return (await client.admin.listTopics()).visible.map(({ name }) => name);
  if (type === 'brokers') return (await client.admin.nodes()).sort((a, b) => a - b).map(String);
  if (type === 'broker-loggers') return [];
  const response = await client.call(apiKey.ListConfigResources, { resourceTypes: [kind.type] });
  throwIfError(response.errorCode, 'ListConfigResources');
  const names = response.configResources.map(({ resourceName }) => resourceName);
  return (type === 'groups' ? [...new Set([...names, ...(await groupIds(client))])] : names).sort();
}

async function groupIds(client: Client): Promise<string[]> {
  return (await client.admin.listGroups()).visible.map(({ groupId }) => groupId);
}

/** Throws CommandError or KafkaError. */
export async function alterResource(
  client: Client,
  { type, name = '' }: Entity & { readonly type: ResourceType },
  changes: Changes,
): Promise<void> {
  const resource: ConfigResource = { type: kinds[type].type, name };
  if (type === 'broker-loggers') await checkLoggers(client, resource, [...changes.set.keys(), ...changes.remove]);
  await alterConfigs(client, resource, changes);
}

async function checkLoggers(client: Client, resource: ConfigResource, loggers: readonly string[]): Promise<void> {
  const [configs = []] = await describeConfigs(client, [resource]);
  const known = new Set(configs.map(({ name }) => name));
  const unknown = loggers.filter((name) => !known.has(name));
  if (unknown.length > 0) throw new CommandError(`Invalid broker logger(s): ${unknown.join(',')}`);
}
