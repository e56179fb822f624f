import type { Logger } from '../base/logger.ts';
import { maxDefaultReplicas } from '../base/replication-factor.ts';
import type { EffectiveBrokerConfig } from '../metadata/config/resolve.ts';
import type { ClusterView } from '../metadata/delta.ts';
import { errorMessage } from '../protocol/errors.ts';
import { shareStateTopic } from '../protocol/share-state.ts';
import { offsetsTopic } from './group-requests.ts';
import type { InternalTopic } from './services.ts';
import { transactionTopic } from './transaction-requests.ts';

export interface CoordinatorTopic extends InternalTopic {
  /** The prefix of the topic's configuration keys. */
  readonly keys: string;
  /** The entities that the topic's coordinator manages, for log messages. */
  readonly subject: string;
}

/** The topics that coordinators keep their state in, with Apache Kafka's configs. */
export const coordinatorTopics = {
  group: ({ values }: EffectiveBrokerConfig): CoordinatorTopic => ({
    keys: 'offsets.topic',
    subject: 'groups',
    name: offsetsTopic,
    numPartitions: values.number('offsets.topic.num.partitions'),
    replicationFactor: values.number('offsets.topic.replication.factor'),
    configs: configsOf({
      'cleanup.policy': 'compact',
      'segment.bytes': values.number('offsets.topic.segment.bytes'),
      'compression.type': 'producer',
    }),
  }),
  transaction: (config: EffectiveBrokerConfig, cluster: ClusterView): CoordinatorTopic => {
    const { values } = config;
    const keys = 'transaction.state.log';
    const replicationFactor = values.number(`${keys}.replication.factor`);
    return {
      keys,
      subject: 'transactions',
      name: transactionTopic,
      numPartitions: values.number(`${keys}.num.partitions`),
      replicationFactor,
      configs: configsOf({
        'unclean.leader.election.enable': 'false',
        'compression.type': 'uncompressed',
        'cleanup.policy': 'compact',
        ...minIsrConfig(config, `${keys}.min.isr`, replicationFactor, cluster),
        'segment.bytes': values.number(`${keys}.segment.bytes`),
      }),
    };
  },
  share: shareTopic,
};

/**
 * Small clusters configured before share groups existed lower only `offsets.topic.replication.factor`. That value
 * therefore caps the share state topic's default replication factor.
 */
function shareTopic(config: EffectiveBrokerConfig, cluster: ClusterView): CoordinatorTopic {
  const { values, fixed } = config;
  const keys = 'share.coordinator.state.topic';
  const factorKey = `${keys}.replication.factor`;
  const max = fixed.originals.has(factorKey) ? Infinity : values.number('offsets.topic.replication.factor');
  const replicationFactor = Math.min(values.number(factorKey), max);
  return {
    keys,
    subject: 'share partitions',
    name: shareStateTopic,
    numPartitions: values.number(`${keys}.num.partitions`),
    replicationFactor,
    configs: configsOf({
      'cleanup.policy': 'delete',
      'compression.type': 'producer',
      'segment.bytes': values.number(`${keys}.segment.bytes`),
      ...minIsrConfig(config, `${keys}.min.isr`, replicationFactor, cluster),
      'retention.ms': -1,
    }),
  };
}

/**
 * A topic that starts with fewer than three replicas stores no minimum that nobody has set, so that the default follows
 * its replicas. A stored 2 would stop commits while it grows, and a stored 1 would be unsafe afterwards.
 */
function minIsrConfig(
  { values, fixed }: EffectiveBrokerConfig,
  key: string,
  replicationFactor: number,
  { brokers }: ClusterView,
): Record<string, number> {
  const isStored = fixed.originals.has(key) || Math.min(replicationFactor, brokers.length) >= maxDefaultReplicas;
  return isStored ? { 'min.insync.replicas': values.number(key) } : {};
}

function configsOf(configs: Record<string, string | number>): InternalTopic['configs'] {
  return Object.entries(configs).map(([name, value]) => ({ name, value: String(value) }));
}

/** `client`: the address of the client that needed the topic. */
export function warnTopicCreationFailed(
  logger: Logger,
  { keys, subject, name, replicationFactor }: CoordinatorTopic,
  code: number,
  cluster: ClusterView,
  client?: string,
): void {
  const brokers = cluster.brokers.filter(({ fenced }) => !fenced).length;
  const fields = { client, reason: errorMessage(code), [`${keys}.replication.factor`]: replicationFactor, brokers };
  logger.warn(fields, `${subject} have no coordinator: the topic ${name} cannot be created`);
}
