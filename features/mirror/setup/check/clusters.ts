/** The versions of both clusters. */
import { randomUUID } from 'node:crypto';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { isTrue } from '#engine/metadata/config/types.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import { CommandError } from '../../../common/command-error.ts';
import { defaultReplicasOf } from '../../../common/default-replicas.ts';
import { countText } from '../../../common/text/count-text.ts';
import { checkNewMirror, initialDefinition } from '../../admin/definitions.ts';
import { configValue } from '../../sync/described-topics.ts';
import { maxVersionOf } from '../source.ts';
import { type DryRun, factorOf, finding, findingIfAny } from './findings.ts';

/** Only ZooKeeper-mode brokers support LeaderAndIsr. */
const leaderAndIsrKey = 4;

/** Brokers do not report their release, so it is recognized by a request version that it added. Newest first. */
const releases: readonly (readonly [release: string, key: number, version: number])[] = [
  ['4.4', apiKey.ApiVersions, 5],
  ['4.2', apiKey.ListOffsets, 11],
  ['4.1', apiKey.Fetch, 18],
  ['4.0', apiKey.Metadata, 13],
  ['3.9', apiKey.Fetch, 17],
  ['3.8', apiKey.Produce, 11],
  ['3.7', apiKey.Fetch, 16],
  ['3.5', apiKey.Fetch, 15],
  ['3.3', apiKey.DescribeLogDirs, 4],
  ['3.2', apiKey.JoinGroup, 9],
  ['3.1', apiKey.Fetch, 13],
  ['3.0', apiKey.ListOffsets, 7],
  ['2.8', apiKey.Metadata, 10],
  ['2.7', apiKey.Fetch, 12],
  ['2.6', apiKey.DescribeClientQuotas, 0],
  ['2.5', apiKey.JoinGroup, 7],
  ['2.4', apiKey.Metadata, 9],
  ['2.3', apiKey.Fetch, 11],
  ['2.2', apiKey.ListOffsets, 5],
];

function versionText(versions: ApiVersionsResponse): string {
  const release = releases.find(([, key, version]) => maxVersionOf(versions, key) >= version)?.[0] ?? '2.1';
  let mode = 'whether it uses ZooKeeper or KRaft is unknown';
  if (maxVersionOf(versions, leaderAndIsrKey) >= 0) mode = 'it uses ZooKeeper';
  else if (maxVersionOf(versions, apiKey.DescribeQuorum) >= 0) mode = 'it uses KRaft';
  return `The source speaks the protocol of Kafka ${release} or later, and ${mode}.`;
}

export async function* checkSource({ source: { client, clusterId, versions } }: DryRun) {
  yield finding('ok', `Cluster ${clusterId} has ${countText((await client.admin.nodes()).length, 'broker')}.`);
  yield finding('ok', versionText(versions));
  const features = versions.finalizedFeatures.map(({ name, maxVersionLevel }) => `${name}=${maxVersionLevel}`);
  yield* findingIfAny(features.sort(), 'ok', 'Its features');
  if (maxVersionOf(versions, apiKey.Metadata) < 13) {
    yield finding('warning', 'Clients older than Kafka 2.1 work with the source, but not here. No API lists them.');
  }
}

export async function* checkDestination(dryRun: DryRun) {
  const { own, ownBrokers, source, options, topics } = dryRun;
  try {
    await checkNewMirror(own, randomUUID(), initialDefinition(options, source.clusterId));
    yield finding('ok', `The controller and ${countText(ownBrokers.length, 'broker')} support mirroring.`);
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    yield finding('blocker', `${error.message}.`);
  }
  if ((options.replicationFactor ?? 0) > ownBrokers.length) {
    yield finding('blocker', `--replication-factor ${options.replicationFactor} needs more brokers.`);
  }
  const [configs = []] = await describeConfigs(own, [{ type: resourceType.broker, name: String(ownBrokers[0]) }]);
  if (options.localRetentionBytes && !isTrue(configValue(configs, 'remote.log.storage.system.enable') ?? undefined)) {
    yield finding('blocker', '--local-retention needs tiered storage, which this cluster does not have.');
  }
  if (options.replicationFactor !== null) return;
  const usual = defaultReplicasOf(configs, ownBrokers.length);
  const fragile = topics.filter((topic) => factorOf(topic, dryRun) < usual).map(({ name }) => name);
  yield* findingIfAny(
    fragile,
    'warning',
    `Without --replication-factor, topics get fewer replicas than the default of ${usual}`,
  );
}
