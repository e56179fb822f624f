/** Finds topics that one lost disk would destroy, although the cluster has brokers for three replicas. */
import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { acceptedFactorKey, maxDefaultReplicas } from '#engine/base/replication-factor.ts';
import { growingTopics } from '#engine/metadata/config/growing-topics.ts';
import type { Diagnostic } from '../common/diagnostic.ts';
import { abbreviateList } from '../common/text/names-text.ts';
import type { HealthFacts } from './facts.ts';

/** The configs of this many topics fit into one response. */
const topicsAtOnce = 200;

/** Those of the topics that have a partition with one replica, which nobody has accepted. Throws KafkaError. */
export async function withSingleReplicas(client: Client, topics: readonly KnownTopic[]): Promise<KnownTopic[]> {
  const single = topics.filter(({ partitions }) => partitions.some(({ replicas }) => replicas.length === 1));
  const found: KnownTopic[] = [];
  for (let at = 0; at < single.length; at += topicsAtOnce) {
    const some = single.slice(at, at + topicsAtOnce);
    const configs = await describeConfigs(
      client,
      some.map(({ name }) => ({ type: resourceType.topic, name })),
    );
    found.push(...some.filter((_, index) => !isOne(configs[index], acceptedFactorKey)));
  }
  return found;
}

function isOne(configs: readonly { name: string; value: string | null }[], key: string): boolean {
  return configs.some(({ name, value }) => name === key && Number(value) === 1);
}

/** Internal topics have a check of their own. Throws KafkaError and NoResponse. */
export async function singleReplicas(client: Client, { server }: Pick<HealthFacts, 'server'>): Promise<Diagnostic[]> {
  const { brokers } = await registeredBrokers(client);
  if (brokers.length < maxDefaultReplicas) return [];
  const { visible } = await client.admin.listTopics();
  const ordinary = visible.filter(({ name }) => !growingTopics.includes(name));
  const names = (await withSingleReplicas(client, ordinary)).map(({ name }) => name).sort();
  if (names.length === 0 || (await isOneTheDefault(client))) return [];
  return [
    {
      what: `One lost disk would destroy records of ${abbreviateList(names)}, because partitions have only one replica.`,
      advice: `Run \`millrace topic add-replicas --all --server ${server}\`. To accept the risk, set ${acceptedFactorKey}=1 on a topic, or default.replication.factor=1 on all nodes.`,
    },
  ];
}

async function isOneTheDefault(client: Client): Promise<boolean> {
  const results = (await client.admin.nodes()).map(async (node) => {
    const [configs] = await describeConfigs(client, [{ type: resourceType.broker, name: String(node) }]);
    const set = configs.filter((each) => each.configSource !== configSource.default);
    return isOne(set, 'default.replication.factor');
  });
  return (await Promise.all(results)).every(Boolean);
}
