/** Names the disks and file systems whose flushes limit the producers, and the partitions that older brokers do not flush. */
import type { Client } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import { isTrue } from '#engine/metadata/config/types.ts';
import { PartitionSummary } from '#engine/metadata/stop-risks.ts';
import { brokerCachingKeyOf, cachingKey } from '#engine/metadata/write-caching.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { Diagnostic } from '../common/diagnostic.ts';
import { abbreviateList } from '../common/text/names-text.ts';
import { printable } from '../common/text/printable.ts';
import { flushWarnings } from './flush-limits.ts';

const timeoutMs = 10_000;
const topicsPerRequest = 500;

async function flushReports(client: Client) {
  const nodes = (await client.admin.nodes()).toSorted((a, b) => a - b);
  return Promise.all(
    nodes.map(async (node) => {
      const request = { topics: [], includeCondition: true } as const;
      const response = await client.call(apiKey.DescribeLogDirs, request, { node, timeoutMs });
      throwIfError(response.errorCode, 'DescribeLogDirs');
      return { node, directories: response.flushes?.directories };
    }),
  );
}

/** Throws KafkaError and NoResponse. */
export async function flushLimits(client: Client): Promise<Diagnostic[]> {
  return (await flushReports(client)).flatMap(({ node, directories = [] }) =>
    directories.flatMap((each) => flushWarnings(`the log directory ${printable(each.logDir)} of broker ${node}`, each)),
  );
}

/** Throws KafkaError and NoResponse. */
export async function unflushedReplicas(client: Client): Promise<Diagnostic[]> {
  const reports = await flushReports(client);
  // The release that reports its flushes is the first that knows millrace.write.caching.
  const older = reports.filter(({ directories }) => directories === undefined).map(({ node }) => node);
  const current = reports.find(({ directories }) => directories !== undefined)?.node;
  return older.length === 0 || current === undefined ? [] : unflushedPartitions(client, older, current);
}

/** @param current a broker that describes `millrace.write.caching`. */
async function unflushedPartitions(client: Client, older: readonly number[], current: number): Promise<Diagnostic[]> {
  const { topics } = await client.call(apiKey.Metadata, { topics: null });
  const described = new Map<string, readonly DescribedValue[]>();
  for (let start = 0; start < topics.length; start += topicsPerRequest) {
    const resources = topics
      .slice(start, start + topicsPerRequest)
      .map(({ name }) => ({ type: resourceType.topic, name: name! }));
    const configs = await describeConfigs(client, resources, { target: { node: current } });
    for (const [at, { name }] of resources.entries()) described.set(name, configs[at]);
  }
  const [ofBroker] = await describeConfigs(client, [{ type: resourceType.broker, name: String(current) }]);
  const affected = topicsThatOlderBrokersCache(described, ofBroker);
  const summary = new PartitionSummary();
  for (const { name: topic, partitions } of topics) {
    if (!affected.has(topic!)) continue;
    for (const { partitionIndex: partition, replicaNodes } of partitions)
      if (replicaNodes.some((id) => older.includes(id))) summary.add({ topic: topic!, partition });
  }
  if (summary.count === 0) return [];
  const brokers = abbreviateList(older.map(String));
  return [
    {
      what: `A power failure can lose acknowledged records of ${summary.text}, because Apache Kafka and Millrace 0.9.0 do not flush their replicas on broker ${brokers}.`,
      advice: 'Upgrade those brokers. Until then, flush.messages=1 makes them flush a topic.',
      // This is normal during an upgrade or a migration.
      isAdvanceNotice: true,
    },
  ];
}

interface DescribedValue {
  readonly name: string;
  readonly value: string | null;
}

/** The topics that are durable, but not by `flush.messages=1`, which every broker follows. */
export function topicsThatOlderBrokersCache(
  described: ReadonlyMap<string, readonly DescribedValue[]>,
  ofBroker: readonly DescribedValue[],
): Set<string> {
  const mapOf = (configs: readonly DescribedValue[]) => new Map(configs.map(({ name, value }) => [name, value ?? '']));
  const defaults = mapOf(ofBroker);
  const isCached = ([name, configs]: readonly [string, readonly DescribedValue[]]): boolean => {
    const all = mapOf(configs);
    // Millrace's own keys are described only where they are set.
    const caching = all.get(cachingKey) ?? defaults.get(brokerCachingKeyOf(name, all)) ?? 'false';
    return !isTrue(caching) && all.get('flush.messages') !== '1';
  };
  return new Set([...described].filter(isCached).map(([name]) => name));
}
