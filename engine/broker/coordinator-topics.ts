import type { Logger } from '../base/logger.ts';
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
  transaction: ({ values }: EffectiveBrokerConfig): CoordinatorTopic => ({
    keys: 'transaction.state.log',
    subject: 'transactions',
    name: transactionTopic,
    numPartitions: values.number('transaction.state.log.num.partitions'),
    replicationFactor: values.number('transaction.state.log.replication.factor'),
    configs: configsOf({
      'unclean.leader.election.enable': 'false',
      'compression.type': 'uncompressed',
      'cleanup.policy': 'compact',
      'min.insync.replicas': values.number('transaction.state.log.min.isr'),
      'segment.bytes': values.number('transaction.state.log.segment.bytes'),
    }),
  }),
  share: shareTopic,
};

/**
 * Small clusters configured before share groups existed lower only `offsets.topic.replication.factor`. That value
 * therefore caps the share state topic's default replication factor, and its default min ISR tolerates the loss of one
 * replica.
 */
function shareTopic({ values, fixed }: EffectiveBrokerConfig): CoordinatorTopic {
  const orAtMost = (key: string, max: number): number =>
    fixed.originals.has(key) ? values.number(key) : Math.min(values.number(key), max);
  const ofOffsets = values.number('offsets.topic.replication.factor');
  const replicationFactor = orAtMost('share.coordinator.state.topic.replication.factor', ofOffsets);
  return {
    keys: 'share.coordinator.state.topic',
    subject: 'share partitions',
    name: shareStateTopic,
    numPartitions: values.number('share.coordinator.state.topic.num.partitions'),
    replicationFactor,
    configs: configsOf({
      'cleanup.policy': 'delete',
      'compression.type': 'producer',
      'segment.bytes': values.number('share.coordinator.state.topic.segment.bytes'),
      'min.insync.replicas': orAtMost('share.coordinator.state.topic.min.isr', Math.max(replicationFactor - 1, 1)),
      'retention.ms': -1,
    }),
  };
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
