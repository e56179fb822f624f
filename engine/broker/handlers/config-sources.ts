import type { PartitionRow } from '../../base/brands.ts';
import type { BrokerServices } from '../services.ts';
import type { ConfigSources } from './32-describe-configs.ts';

const noConfigs: ReadonlyMap<string, string> = new Map();

/** A shard's view of the configs. */
export function configSources(services: BrokerServices): ConfigSources {
  const { nodeId, topics, partitions, logLevels } = services;
  return {
    nodeId,
    logLevels,
    config: () => services.config(),
    topicOverrides: (name) => {
      const topic = topics.findByNameString(name);
      return topic < 0 ? undefined : services.topicOverrides(topic);
    },
    firstPartition: (name) => {
      const topic = topics.findByNameString(name);
      const row = topic < 0 ? -1 : topics.partitionRow(topic, 0);
      return row < 0 ? undefined : partitions.leaderAndIsrOf(row as PartitionRow);
    },
    resourceConfig: (type, name) => services.resourceConfigs(type).get(name) ?? noConfigs,
  };
}
