/** The properties of Apache Kafka's TopicBasedRemoteLogMetadataManager, which take the prefix `rlmm.config.`. */
import { defaultReplicaCount, maxDefaultReplicas } from '../base/replication-factor.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { ConfigError } from '../metadata/config/types.ts';
import type { TopicProperty } from '../protocol/tier-report.ts';
import type { MetadataTopicShape } from './metadata-topic.ts';

export interface MetadataSettings {
  readonly waitMs: number;
  readonly retryMs: number;
  /** The topic's creation settings for a cluster of this size. */
  readonly shape: (brokerCount: number) => MetadataTopicShape;
  /** Those of them that the properties file has. */
  readonly topicProperties: readonly TopicProperty[];
}

/** Only whole segments can be deleted, so this topic uses small ones. */
const segmentBytes = 16 * 1024 * 1024;

/** Throws ConfigError. */
export function metadataSettings({ values, originals }: BrokerConfig): MetadataSettings {
  const whole = (name: string, min: number): number | undefined => {
    const key = `${values.text('remote.log.metadata.manager.impl.prefix')}remote.log.metadata.${name}`;
    const text = originals.get(key)?.trim();
    if (text === undefined) return undefined;
    if (/^-?\d{1,15}$/.test(text) && Number(text) >= min) return Number(text);
    throw new ConfigError(`Invalid value ${text} for configuration ${key}: Value must be a number, at least ${min}`);
  };
  const topicProperties: TopicProperty[] = [];
  const ofTopic = (name: string): number | undefined => {
    const value = whole(`topic.${name}`, 1);
    if (value !== undefined) topicProperties.push({ name: `remote.log.metadata.topic.${name}`, value });
    return value;
  };
  const partitionCount = ofTopic('num.partitions') ?? 50;
  const givenFactor = ofTopic('replication.factor');
  const givenInSync = ofTopic('min.isr');
  return {
    topicProperties,
    waitMs: whole('consume.wait.ms', 0) ?? 120_000,
    retryMs: whole('initialization.retry.interval.ms', 0) ?? 100,
    shape: (brokerCount) => {
      const replicationFactor = givenFactor ?? defaultReplicaCount(brokerCount);
      // A stored 1 would be unsafe once the topic has grown.
      const minInSync = givenInSync ?? (replicationFactor >= maxDefaultReplicas ? 2 : undefined);
      const configs = {
        'cleanup.policy': 'delete',
        ...(minInSync !== undefined && { 'min.insync.replicas': String(minInSync) }),
        'remote.storage.enable': 'false',
        'retention.bytes': '-1',
        'retention.ms': '-1',
        'segment.bytes': String(segmentBytes),
        'unclean.leader.election.enable': 'false',
      };
      return { partitionCount, replicationFactor, configs };
    },
  };
}
