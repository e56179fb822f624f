import type { TopicRow } from '../base/brands.ts';
import { compressionCodec } from '../base/codec.ts';
import { addressBytes, type HostLookup } from '../base/host-address.ts';
import { isTopicStopped, type MirrorDefinition, mirrorNameKey, mirrorsIn } from '../base/mirror.ts';
import { controlsConfig } from '../base/mirror-selection.ts';
import { restoreKey } from '../base/restore.ts';
import { SchemaIds } from '../base/schema-ids.ts';
import { ListenerSettingsCache } from '../connections/listener-settings.ts';
import type { SchemaCheck } from '../log/validation/validation-types.ts';
import type { TopicDirectory } from '../metadata/columns/topic-directory.ts';
import { type BrokerConfig, parseBrokerConfig, parseConnectionOverrides } from '../metadata/config/broker-config.ts';
import { type EffectiveBrokerConfig, noDynamicConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import { type TopicConfig, topicConfig, topicMinIsr } from '../metadata/config/topic-config.ts';
import type { BrokerConfigs } from '../metadata/delta.ts';
import { noRetention, remoteMetadataTopic } from '../metadata/image/states.ts';
import { brokerCachingKeyOf, cachingKey, internalCachingKey } from '../metadata/write-caching.ts';
import type { TopicSettings } from '../replica/common/host.ts';
import { throttledPartitions } from '../replica/leading/throttle.ts';

/** Decodes a topic's overrides from the bytes in its row. */
export type OverridesDecoder = (bytes: Uint8Array) => ReadonlyMap<string, string>;

const codecOf: Readonly<Record<TopicConfig['compressionType'], number | null>> = {
  producer: null,
  uncompressed: compressionCodec.none,
  gzip: compressionCodec.gzip,
  snappy: compressionCodec.snappy,
  lz4: compressionCodec.lz4,
  zstd: compressionCodec.zstd,
};

/**
 * The configuration as seen by one shard: the broker's, static and dynamic, and that of each topic that was asked for.
 */
export class ShardConfig {
  readonly fixed: BrokerConfig;
  /** Producers are rejected only under a budget that the operator has set explicitly. */
  readonly isProducerBudgetSet: boolean;
  effective: EffectiveBrokerConfig;
  readonly listeners = new ListenerSettingsCache(() => this.effective);
  /** `max.connections.per.ip.overrides` by address; for hosts also by name. */
  perIpOverrides: ReadonlyMap<string, number>;
  private readonly topics: TopicDirectory;
  private readonly decode: OverridesDecoder;
  private readonly lookUp: HostLookup;
  private schemaIds: SharedArrayBuffer | undefined;
  private readonly settings = new Map<TopicRow, { generation: number; settings: TopicSettings }>();
  private defaults: TopicSettings | undefined;
  private mirrors: ReadonlyMap<string, MirrorDefinition> = new Map();

  constructor(
    properties: ReadonlyMap<string, string>,
    topics: TopicDirectory,
    decode: OverridesDecoder,
    lookUp: HostLookup = () => {},
    { schemaIds, workingDirectory }: { schemaIds?: SharedArrayBuffer; workingDirectory?: string } = {},
  ) {
    this.fixed = parseBrokerConfig(properties, workingDirectory);
    this.isProducerBudgetSet = properties.has('millrace.producer.state.bytes');
    this.effective = resolveBroker(this.fixed, noDynamicConfigs);
    this.topics = topics;
    this.decode = decode;
    this.lookUp = lookUp;
    this.schemaIds = schemaIds;
    this.perIpOverrides = this.resolveIpOverrides();
  }

  number(name: string): number {
    return this.effective.values.number(name);
  }

  /** Whether only brokers use this listener. */
  isOfBrokers(listenerName: string): boolean {
    return this.hasDedicatedBrokerListener && listenerName === this.fixed.interBrokerListenerName;
  }

  get hasDedicatedBrokerListener(): boolean {
    return this.fixed.brokerListeners.length > 1;
  }

  /** Dynamic values changed: everything derived from them is computed again. */
  setDynamic(configs: BrokerConfigs): void {
    this.effective = resolveBroker(this.fixed, {
      clusterWide: new Map(configs.cluster),
      ofBroker: new Map(configs.broker),
    });
    this.perIpOverrides = this.resolveIpOverrides();
    this.mirrors = mirrorsIn(this.effective.dynamic.clusterWide);
    this.settings.clear();
    this.defaults = undefined;
  }

  private resolveIpOverrides(): ReadonlyMap<string, number> {
    const overrides = parseConnectionOverrides(this.effective.values.text('max.connections.per.ip.overrides'));
    for (const [host, count] of [...overrides]) {
      if (addressBytes(host) === null) this.lookUp(host, (address) => overrides.set(address, count));
    }
    return overrides;
  }

  forgetTopic(row: TopicRow): void {
    this.settings.delete(row);
  }

  /** Whether a restore or a mirror writes to the topic. */
  isRestoredOrMirrored(row: TopicRow): boolean {
    const bytes = this.topics.configOf(row);
    const overrides = bytes.length > 0 ? this.decode(bytes) : undefined;
    return overrides !== undefined && (overrides.has(restoreKey) || overrides.has(mirrorNameKey));
  }

  topicSettings(row: TopicRow): TopicSettings {
    const bytes = this.topics.configOf(row);
    const { values } = this.effective;
    const cachesAlike = this.defaultSettings.log.writeCaching === values.boolean(internalCachingKey);
    if (bytes.length === 0 && cachesAlike) return this.defaultSettings;
    const generation = this.topics.generationOf(row);
    const known = this.settings.get(row);
    if (known !== undefined && known.generation === generation) return known.settings;
    const name = this.topics.nameOf(row);
    let overrides = bytes.length === 0 ? new Map<string, string>() : this.decode(bytes);
    if (brokerCachingKeyOf(name, overrides) === internalCachingKey)
      overrides = new Map([[cachingKey, String(values.boolean(internalCachingKey))], ...overrides]);
    // Retention on the remote log metadata topic would delete records of live segments. Brokers trim it themselves.
    if (name === remoteMetadataTopic) overrides = new Map([...overrides, ...noRetention]);
    const settings = overrides.size === 0 ? this.defaultSettings : this.derive(overrides, name);
    this.settings.set(row, { generation, settings });
    return settings;
  }

  /** Those of a topic without overrides. */
  get defaultSettings(): TopicSettings {
    return (this.defaults ??= this.derive(new Map()));
  }

  private derive(overrides: ReadonlyMap<string, string>, name = ''): TopicSettings {
    const topic = topicConfig(overrides, this.effective.values);
    const { nodeId } = this.fixed;
    const mirror = this.mirrors.get(topic.mirrorName);
    return {
      log: mirror === undefined ? topic : withoutCopiedRetention(topic, mirror),
      validation: {
        maxMessageBytes: topic.maxMessageBytes,
        maxInflatedRecordBytes: topic.maxDecompressedMessageBytes,
        segmentBytes: topic.segmentBytes,
        isCompacted: topic.cleanupCompact,
        isLogAppendTime: topic.messageTimestampType === 'LogAppendTime',
        timestampBeforeMaxMs: topic.messageTimestampBeforeMaxMs,
        timestampAfterMaxMs: topic.messageTimestampAfterMaxMs,
        targetCodec: codecOf[topic.compressionType] as TopicSettings['validation']['targetCodec'],
        targetLevel: levelOf(topic),
        schemas: this.schemaCheck(topic),
        delays: topic.delays,
      },
      minInsyncReplicas: topicMinIsr(overrides, this.effective),
      allowsUncleanElection: topic.uncleanLeaderElectionEnable,
      restoreSource: topic.restoreSource,
      mirror: topic.mirrorName === '' ? undefined : { name: topic.mirrorName, isStopped: isTopicStopped(mirror, name) },
      leaderThrottled: throttledPartitions(topic.leaderThrottledReplicas, nodeId),
      followerThrottled: throttledPartitions(topic.followerThrottledReplicas, nodeId),
    };
  }

  get isSchemaTopicRefused(): boolean {
    return this.schemaIds !== undefined && new SchemaIds(this.schemaIds).isTopicRefused;
  }

  private schemaCheck(topic: TopicConfig): SchemaCheck | null {
    const { keySchemaValidation: ofKeys, valueSchemaValidation: ofValues, payloadValidation: ofPayloads } = topic;
    if (!ofKeys && !ofValues) return null;
    const ids = (this.schemaIds ??= SchemaIds.allocate());
    new SchemaIds(ids).want();
    return { ofKeys, ofValues, ofPayloads, ids };
  }
}

/** A mirrored log follows the source's log start. Its segments differ, so the same limits would delete other records. */
function withoutCopiedRetention(topic: TopicConfig, mirror: MirrorDefinition): TopicConfig {
  if (!controlsConfig(mirror, 'retention.ms')) return topic;
  return {
    ...topic,
    retentionMs: -1,
    retentionBytes: controlsConfig(mirror, 'retention.bytes') ? -1 : topic.retentionBytes,
  };
}

function levelOf(topic: TopicConfig): number | undefined {
  if (topic.compressionType === 'gzip') return topic.compressionGzipLevel;
  if (topic.compressionType === 'lz4') return topic.compressionLz4Level;
  if (topic.compressionType === 'zstd') return topic.compressionZstdLevel;
  return undefined;
}
