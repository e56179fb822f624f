import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeConfigsResourceResult } from '#engine/protocol/generated/describe-configs-response.js';
import type { Client, Target } from './client.ts';
import { throwIfError } from './errors.ts';

/** The protocol's config resource types. */
export const resourceType = { topic: 2, broker: 4, brokerLogger: 8, clientMetrics: 16, group: 32 } as const;
/** Where a value comes from (`configSource`). */
export const configSource = {
  topic: 1,
  broker: 2,
  allBrokers: 3,
  file: 4,
  default: 5,
  brokerLogger: 6,
  clientMetrics: 7,
  group: 8,
} as const;

export interface ConfigResource {
  readonly type: (typeof resourceType)[keyof typeof resourceType];
  /** Empty for the cluster-wide broker defaults. */
  readonly name: string;
}

interface DescribeConfigsOptions {
  readonly includeSynonyms?: boolean;
  readonly includeDocumentation?: boolean;
  /** Queries a specific broker. */
  readonly target?: Target;
}

/** Only the broker itself knows its own configs and log levels. */
export function targetOf({ type, name }: ConfigResource): Target {
  const isOfOneBroker = type === resourceType.broker || type === resourceType.brokerLogger;
  return isOfOneBroker && name !== '' ? { node: Number(name) } : {};
}

/**
 * Returns results in resource order. A broker's configs must be requested on their own. Throws KafkaError for an
 * unknown resource.
 */
export async function describeConfigs(
  client: Client,
  resources: readonly ConfigResource[],
  { includeSynonyms = false, includeDocumentation = false, target }: DescribeConfigsOptions = {},
): Promise<DescribeConfigsResourceResult[][]> {
  const [first] = resources;
  if (first === undefined) return [];
  const request = {
    resources: resources.map(({ type, name }) => ({ resourceType: type, resourceName: name, configurationKeys: null })),
    includeSynonyms,
    includeDocumentation,
  };
  const { results } = await client.call(apiKey.DescribeConfigs, request, target ?? targetOf(first));
  for (const each of results)
    throwIfError(each.errorCode, `configs of ${each.resourceName || 'all brokers'}`, each.errorMessage);
  const found = new Map(results.map((each) => [`${each.resourceType} ${each.resourceName}`, each.configs]));
  return resources.map(({ type, name }) => found.get(`${type} ${name}`) ?? []);
}
