/** Finds the settings that do not apply, because the cluster's metadata has other values. */
import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { readTierStatus } from '#client/tier-status.ts';
import { remoteMetadataTopic } from '#engine/metadata/image/states.ts';
import { type QuorumMember, votersIn } from '#engine/metadata/quorum-members.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { Diagnostic } from '../../common/diagnostic.ts';
import type { HealthFacts } from '../facts.ts';
import { notChecked } from '../run-checks.ts';
import { type CreatedTopic, fixedAtCreation, prefixOfTopic } from './internal-topics.ts';
import { overriddenOnBroker, overriddenOnController } from './overridden.ts';
import { type BrokerSettings, type UnappliedSetting, warningsOf } from './unapplied.ts';

/** Throws KafkaError and NoResponse. */
export async function unappliedSettings(client: Client, facts: HealthFacts): Promise<Diagnostic[]> {
  const { server } = facts;
  const nodes = await client.admin.nodes();
  const reasons: string[] = [];
  // A topic that the user may not describe must not hide the other findings.
  const unknown = (error: unknown): never[] => {
    if (!isError(error)) throw error;
    reasons.push(error.message);
    return [];
  };
  const [brokers, [defaults], topics, members, properties] = await Promise.all([
    Promise.all(nodes.map((node) => readBroker(client, node))),
    describeConfigs(client, [{ type: resourceType.broker, name: '' }]),
    Promise.all(prefixOfTopic.keys().map((name) => readTopic(client, name).catch(unknown))),
    facts.members(),
    facts.controllerProperties(),
  ]);
  const isTiered = topics.flat().some(({ name }) => name === remoteMetadataTopic);
  const tiers = isTiered ? await Promise.all(nodes.map((node) => readTier(client, node).catch(unknown))) : [];
  const files = [...brokers, ...tiers.flat()];
  const voters = new Set(votersIn(members).map(({ id }) => id));
  const found = warningsOf([
    ...brokers.flatMap((broker) => overriddenOnBroker(broker, server)),
    ...properties.flatMap((own) => (voters.has(own.id) ? overriddenOnController(own, defaults, server) : [])),
    ...topics.flat().flatMap((topic) => files.flatMap((file) => fixedAtCreation(file, topic, server))),
    ...brokers.flatMap((broker) => outdatedVoters(broker, members, server)),
  ]);
  const [reason] = reasons.sort();
  return reason === undefined ? found : [...found, notChecked('the settings of internal topics', reason)];
}

async function readBroker(client: Client, node: number): Promise<BrokerSettings> {
  const [[settings], { build }] = await Promise.all([
    describeConfigs(client, [{ type: resourceType.broker, name: String(node) }], { includeSynonyms: true }),
    client.call(apiKey.DescribeLogDirs, { topics: [], includeBuild: true }, { node }),
  ]);
  return { node, settings, isMillrace: build !== undefined };
}

/** The properties of `__remote_log_metadata`, whose values a broker reports only with its tiered storage. */
async function readTier(client: Client, node: number): Promise<BrokerSettings[]> {
  const properties = (await readTierStatus(client, node))?.topicProperties;
  if (properties === undefined) return [];
  const inFile = { configSource: configSource.file, isSensitive: false, synonyms: [] };
  const settings = properties.map(({ name, value }) => ({ ...inFile, name, value: String(value) }));
  // The first setting with a name counts, so this one does only if the file has none.
  const minIsr = {
    ...inFile,
    configSource: configSource.default,
    name: 'remote.log.metadata.topic.min.isr',
    value: '2',
  };
  return [{ node, settings: [...settings, minIsr], isMillrace: true }];
}

async function readTopic(client: Client, name: string): Promise<CreatedTopic[]> {
  const topic = await client.admin.findTopic(name);
  if (topic === null) return [];
  const [configs] = await describeConfigs(client, [{ type: resourceType.topic, name }]);
  return [
    {
      name,
      partitionCount: topic.partitions.length,
      replicationFactor: topic.partitions.reduce((min, { replicas }) => Math.min(min, replicas.length), Infinity),
      configs: new Map(configs.map((each) => [each.name, each.value])),
    },
  ];
}

/** A dynamic quorum (KIP-853) has its voters in the metadata log. */
export function outdatedVoters(
  broker: BrokerSettings,
  members: readonly QuorumMember[],
  server: string,
): UnappliedSetting[] {
  const voters = votersIn(members);
  const configured = broker.settings.find(({ name }) => name === 'controller.quorum.voters')?.value;
  if (!configured || voters.every(({ directoryId }) => directoryId === null)) return [];
  const idsText = (ids: number[]): string => ids.sort((a, b) => a - b).join(', ');
  const wanted = idsText(configured.split(',').map((voter) => Number.parseInt(voter, 10)));
  const actual = idsText(voters.map(({ id }) => id));
  if (wanted === actual) return [];
  const what = `the voters ${wanted} in controller.quorum.voters do not apply, because the metadata has the voters ${actual}`;
  const advice =
    'Replace it with controller.quorum.bootstrap.servers. To change the voters, use add-controller or remove-controller of:';
  return [{ node: broker.node, what, advice, commands: [`kafka-metadata-quorum.sh --bootstrap-server ${server}`] }];
}
