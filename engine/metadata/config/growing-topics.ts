/** The internal topics whose number of replicas follows the size of the cluster (docs/decisions/0077). */
import { replaysTopic, schemasTopic } from '../../base/feature-topics.ts';
import { mirrorStateTopic } from '../../base/mirror.ts';
import { maxDefaultReplicas } from '../../base/replication-factor.ts';
import { remoteMetadataTopic, type SupportedRange } from '../image/states.ts';
import type { BrokerConfig } from './broker-config.ts';

type NodeFile = Pick<BrokerConfig, 'originals' | 'values'>;

const offsetsKey = 'offsets.topic.replication.factor';
const followsOffsets = ({ values }: NodeFile): boolean => values.number(offsetsKey) >= maxDefaultReplicas;

/** For each topic, whether a broker's properties leave its number of replicas open. */
const isLeftOpen: Readonly<Record<string, (file: NodeFile) => boolean>> = {
  __consumer_offsets: ({ originals }) => !originals.has(offsetsKey),
  __transaction_state: ({ originals }) => !originals.has('transaction.state.log.replication.factor'),
  __share_group_state: (file) =>
    !file.originals.has('share.coordinator.state.topic.replication.factor') && followsOffsets(file),
  [remoteMetadataTopic]: ({ originals, values }) =>
    !originals.has(
      `${values.text('remote.log.metadata.manager.impl.prefix')}remote.log.metadata.topic.replication.factor`,
    ),
  [mirrorStateTopic]: followsOffsets,
  [schemasTopic]: followsOffsets,
  [replaysTopic]: followsOffsets,
};

/** The topics that grow, unless their number of replicas was set. */
export const growingTopics: readonly string[] = Object.keys(isLeftOpen);

export function growthFeatureName(topic: string): string {
  return `millrace.grows.${topic}`;
}

/** Controllers do not know the brokers' files, so a broker registers these features, which are never finalized. */
export function growthFeatures(file: NodeFile): SupportedRange[] {
  return growingTopics
    .filter((topic) => isLeftOpen[topic](file))
    .map((topic) => ({ name: growthFeatureName(topic), minSupportedVersion: 0, maxSupportedVersion: 1 }));
}
