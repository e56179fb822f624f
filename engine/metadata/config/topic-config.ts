/** A topic's configuration, as its logs and the code that appends to them use it. */

import type { DelayRules } from '../../base/delay-rules.ts';
import { limits } from '../../base/limits.ts';
import type { LogConfig } from '../../base/log-config.ts';
import type { ConfiguredMinIsr } from '../../base/min-isr.ts';
import { topicKeys } from './definitions.ts';
import { brokerMinIsr, minIsrKey, staticMinIsr } from './min-insync-replicas.ts';
import type { EffectiveBrokerConfig } from './resolve.ts';
import { topicSynonyms } from './synonyms.ts';
import { ConfigError, type ConfigValue, longMax } from './types.ts';
import { ConfigValues, parseValue } from './values.ts';

export type CompressionType = 'uncompressed' | 'zstd' | 'lz4' | 'snappy' | 'gzip' | 'producer';

/** Times in milliseconds, sizes in bytes; "never" and "without limit" are Infinity unless the line says otherwise. */
export interface TopicConfig extends LogConfig {
  /** max.message.bytes: the limit for a batch as it arrives, but no more than can be replicated. */
  readonly maxMessageBytes: number;
  /** max.decompressed.message.bytes: the limit for one inflated record of a compressed batch. */
  readonly maxDecompressedMessageBytes: number;
  readonly compressionType: CompressionType;
  readonly compressionGzipLevel: number;
  readonly compressionLz4Level: number;
  readonly compressionZstdLevel: number;
  readonly messageTimestampType: 'CreateTime' | 'LogAppendTime';
  readonly messageTimestampBeforeMaxMs: number;
  readonly messageTimestampAfterMaxMs: number;
  readonly uncleanLeaderElectionEnable: boolean;
  /** Pairs `partition:broker`, or `*` alone. */
  readonly leaderThrottledReplicas: readonly string[];
  readonly followerThrottledReplicas: readonly string[];
  readonly keySchemaValidation: boolean;
  readonly valueSchemaValidation: boolean;
  readonly payloadValidation: boolean;
  readonly delays: DelayRules | undefined;
  readonly restoreSource: string;
  readonly mirrorName: string;
}

/**
 * The value of each topic key: the topic's own if it is valid, otherwise the one from the broker's keys. An invalid
 * value (set by another release) is ignored.
 */
export function topicValues(overrides: ReadonlyMap<string, string>, broker: ConfigValues): ConfigValues {
  const values = new Map<string, ConfigValue>();
  for (const key of topicKeys.values()) {
    const value = ownValue(overrides, key.name);
    values.set(key.name, value === undefined ? topicDefault(key.name, broker) : value);
  }
  return new ConfigValues(values);
}

/** Undefined unless the topic overrides the key with a valid value. */
export function ownValue(overrides: ReadonlyMap<string, string>, name: string): ConfigValue | undefined {
  const own = overrides.get(name);
  try {
    return own === undefined ? undefined : parseValue(topicKeys.get(name)!, own);
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}

export function topicMinIsr(overrides: ReadonlyMap<string, string>, broker: EffectiveBrokerConfig): ConfiguredMinIsr {
  const own = ownValue(overrides, minIsrKey) as number | undefined;
  return own ?? brokerMinIsr(staticMinIsr(broker.fixed), broker.dynamic);
}

/** The value of a topic key that the topic does not override: that of its first broker-level synonym that is set. */
function topicDefault(name: string, broker: ConfigValues): ConfigValue {
  const key = topicKeys.get(name);
  const fallback = key?.defaultValue ?? null;
  for (const synonym of topicSynonyms.get(name) ?? []) {
    const value = broker.get(synonym.name);
    if (value === null) continue;
    const scaled = scale(value, synonym.factor);
    // Kafka treats any negative broker-level retention as unlimited.
    return name === 'retention.ms' && (scaled as bigint) < 0n ? -1n : scaled;
  }
  return fallback;
}

function scale(value: ConfigValue, factor: number): ConfigValue {
  if (factor === 1) return value;
  const scaled = BigInt(value as number | bigint) * BigInt(factor);
  return scaled > longMax ? longMax : scaled;
}

export function topicConfig(overrides: ReadonlyMap<string, string>, broker: ConfigValues): TopicConfig {
  const values = topicValues(overrides, broker);
  const number = (name: string) => values.number(name);
  const cleanup = values.list('cleanup.policy');
  return {
    segmentBytes: values.numberOrNull('internal.segment.bytes') ?? number('segment.bytes'),
    segmentMs: number('segment.ms'),
    segmentJitterMs: number('segment.jitter.ms'),
    segmentIndexBytes: number('segment.index.bytes'),
    indexIntervalBytes: number('index.interval.bytes'),
    retentionMs: number('retention.ms') === Number.POSITIVE_INFINITY ? -1 : number('retention.ms'),
    retentionBytes: number('retention.bytes') === Number.POSITIVE_INFINITY ? -1 : number('retention.bytes'),
    fileDeleteDelayMs: number('file.delete.delay.ms'),
    writeCaching: values.boolean('millrace.write.caching'),
    flushMessages: number('flush.messages'),
    flushMs: number('flush.ms'),
    cleanupDelete: cleanup.includes('delete'),
    cleanupCompact: cleanup.includes('compact'),
    ...tierRules(values),
    producerIdExpirationMs: broker.number('producer.id.expiration.ms'),
    maxMessageBytes: Math.min(number('max.message.bytes'), limits.oversizeBytes),
    maxDecompressedMessageBytes: number('max.decompressed.message.bytes'),
    compressionType: values.text('compression.type') as CompressionType,
    compressionGzipLevel: number('compression.gzip.level'),
    compressionLz4Level: number('compression.lz4.level'),
    compressionZstdLevel: number('compression.zstd.level'),
    messageTimestampType: values.text('message.timestamp.type') as TopicConfig['messageTimestampType'],
    messageTimestampBeforeMaxMs: number('message.timestamp.before.max.ms'),
    messageTimestampAfterMaxMs: number('message.timestamp.after.max.ms'),
    uncleanLeaderElectionEnable: values.boolean('unclean.leader.election.enable'),
    deleteRetentionMs: number('delete.retention.ms'),
    minCompactionLagMs: number('min.compaction.lag.ms'),
    maxCompactionLagMs: number('max.compaction.lag.ms'),
    minCleanableDirtyRatio: number('min.cleanable.dirty.ratio'),
    leaderThrottledReplicas: values.list('leader.replication.throttled.replicas'),
    followerThrottledReplicas: values.list('follower.replication.throttled.replicas'),
    keySchemaValidation: values.boolean('confluent.key.schema.validation'),
    valueSchemaValidation: values.boolean('confluent.value.schema.validation'),
    payloadValidation: values.boolean('millrace.schema.payload.validation'),
    delays: delayRules(values),
    restoreSource: values.text('millrace.restore.source'),
    mirrorName: values.text('millrace.mirror.name'),
  };
}

function tierRules(values: ConfigValues) {
  const limit = (name: string, standIn: number, otherwise: number): number => {
    const value = values.number(name) === standIn ? otherwise : values.number(name);
    return value === Number.POSITIVE_INFINITY ? -1 : value;
  };
  const localRetentionMs = limit('local.retention.ms', -2, values.number('retention.ms'));
  const localRetentionBytes = limit('local.retention.bytes', -2, values.number('retention.bytes'));
  return {
    isTiered: values.boolean('remote.storage.enable'),
    deletesTierOnDisable: values.boolean('remote.log.delete.on.disable'),
    isCopyDisabled: values.boolean('remote.log.copy.disable'),
    localRetentionMs,
    localRetentionBytes,
    copyLagMs: limit('remote.copy.lag.ms', -1, localRetentionMs),
    copyLagBytes: limit('remote.copy.lag.bytes', -1, localRetentionBytes),
  };
}

function delayRules(values: ConfigValues): DelayRules | undefined {
  const pausesMs = values.list('millrace.retry.pauses.ms').map(Number);
  const deadLetterTopic = values.text('errors.deadletterqueue.topic.name');
  const retries = pausesMs.length > 0 || deadLetterTopic !== '' ? { pausesMs, deadLetterTopic } : null;
  if (retries === null && !values.boolean('millrace.delayed.delivery')) return undefined;
  const maxDelayMs = values.number('millrace.delayed.max.ms');
  return { maxDelayMs, maxRecords: values.number('millrace.delayed.max.records'), retries };
}
