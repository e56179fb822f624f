/** Translates Apache Kafka's producer and consumer properties into settings for `client/`. */

import type { AssignorName } from '#client/assignors.ts';
import type { OffsetSpec } from '#client/list-offsets.ts';
import type { ProducerSettings } from '#client/producer.ts';
import type { ReaderSettings } from '#client/reader.ts';
import type { ShareConsumerSettings } from '#client/share/consumer.ts';
import type { compressionCodec } from '#engine/base/codec.ts';
import { CommandError } from '#features/common/command-error.ts';
import { durationMs } from './duration.ts';
import { booleanProperty, choiceProperty, integerProperty, type PropertyValues } from './property-values.ts';

const acks = new Map<string, 'all' | 0 | 1>([
  ['all', 'all'],
  ['-1', 'all'],
  ['0', 0],
  ['1', 1],
]);
const codecs: Readonly<Record<string, keyof typeof compressionCodec>> = {
  none: 'none',
  gzip: 'gzip',
  snappy: 'snappy',
  lz4: 'lz4',
  zstd: 'zstd',
};

type OptionalSettings<Settings> = { -readonly [Key in keyof Settings]?: Settings[Key] | undefined };

/** Drops undefined settings, so that their defaults apply. */
function omitUndefined<Settings extends object>(settings: OptionalSettings<Settings>): Settings {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined)) as Settings;
}

/**
 * Apache Kafka's producer keeps five small batches in flight, while ours keeps one larger batch. Brokers accept a
 * megabyte by default.
 */
const maxBatchBytes = 512 * 1024;

/** Throws CommandError. */
export function producerSettings(properties: PropertyValues): ProducerSettings {
  if (properties.has('transactional.id')) {
    throw new CommandError('transactional.id: this command does not support transactions');
  }
  const compression = choiceProperty(properties, 'compression.type', codecs);
  const settings = omitUndefined<ProducerSettings>({
    acks: choiceProperty(properties, 'acks', acks),
    compression,
    compressionLevel: integerProperty(properties, `compression.${compression}.level`, 'INT', -131_072),
    lingerMs: integerProperty(properties, 'linger.ms', 'LONG'),
    batchBytes: integerProperty(properties, 'batch.size', 'INT'),
    maxBatchBytes: Math.min(maxBatchBytes, integerProperty(properties, 'max.request.size', 'INT') ?? maxBatchBytes),
    isIdempotent: booleanProperty(properties, 'enable.idempotence'),
    deliveryTimeoutMs: integerProperty(properties, 'delivery.timeout.ms', 'INT'),
    bufferBytes: integerProperty(properties, 'buffer.memory', 'LONG'),
  });
  if (settings.isIdempotent === true && settings.acks !== undefined && settings.acks !== 'all') {
    throw new CommandError(
      'Must set acks to all in order to use the idempotent producer. Otherwise we cannot guarantee idempotence.',
    );
  }
  return settings;
}

const isolations = { read_uncommitted: 'read_uncommitted', read_committed: 'read_committed' } as const;

const assignorsByClass: ReadonlyMap<string, AssignorName> = new Map([
  ['org.apache.kafka.clients.consumer.RangeAssignor', 'range'],
  ['org.apache.kafka.clients.consumer.RoundRobinAssignor', 'roundrobin'],
]);

/** Throws CommandError for assignor classes that the client does not implement. */
function assignorsOf(properties: PropertyValues): readonly AssignorName[] | undefined {
  const text = properties.get('partition.assignment.strategy');
  return text?.split(',').map((name) => {
    const assignor = assignorsByClass.get(name.trim());
    if (assignor !== undefined) return assignor;
    throw new CommandError(`partition.assignment.strategy: ${name.trim()} is not supported; use range or round robin`);
  });
}

const resets: ReadonlyMap<string, OffsetSpec | null> = new Map([
  ['latest', 'latest'],
  ['earliest', 'earliest'],
  ['none', null],
] as const);

/** Where to start without a committed offset; null for `none`. Throws CommandError. */
function offsetReset(properties: PropertyValues): OffsetSpec | null | undefined {
  const text = properties.get('auto.offset.reset')?.trim().toLowerCase();
  const duration = /^by_duration:(.*)$/.exec(text ?? '')?.[1];
  if (duration !== undefined) return { timestampMs: Date.now() - durationMs(duration.toUpperCase()) };
  return choiceProperty(properties, 'auto.offset.reset', resets);
}

/** The reader settings other than topics, partitions and group. Throws CommandError. */
export function readerSettings(properties: PropertyValues): ReaderSettings {
  const reset = offsetReset(properties);
  return omitUndefined<ReaderSettings>({
    isolation: choiceProperty(properties, 'isolation.level', isolations),
    from: reset ?? undefined,
    outOfRange: reset,
    minBytes: integerProperty(properties, 'fetch.min.bytes', 'INT'),
    fetchWaitMs: integerProperty(properties, 'fetch.max.wait.ms', 'INT'),
    maxBytes: integerProperty(properties, 'fetch.max.bytes', 'INT'),
    partitionMaxBytes: integerProperty(properties, 'max.partition.fetch.bytes', 'INT'),
    instanceId: properties.get('group.instance.id'),
    sessionTimeoutMs: integerProperty(properties, 'session.timeout.ms', 'INT'),
    heartbeatMs: integerProperty(properties, 'heartbeat.interval.ms', 'INT'),
    rebalanceTimeoutMs: integerProperty(properties, 'max.poll.interval.ms', 'INT', 1),
    assignors: assignorsOf(properties),
    autoCommitMs:
      booleanProperty(properties, 'enable.auto.commit') === false
        ? null
        : integerProperty(properties, 'auto.commit.interval.ms', 'INT'),
  });
}

const acquireModes = { batch_optimized: 'batch_optimized', record_limit: 'record_limit' } as const;
/** Consumer properties that are either group configs or unsupported for share groups. */
const unsupportedShareConsumerKeys = [
  'auto.offset.reset',
  'enable.auto.commit',
  'group.instance.id',
  'isolation.level',
  'partition.assignment.strategy',
  'interceptor.classes',
  'session.timeout.ms',
  'heartbeat.interval.ms',
  'group.protocol',
  'group.remote.assignor',
];

/** Throws CommandError. */
export function shareSettings(properties: PropertyValues, group: string, topic: string): ShareConsumerSettings {
  if (group.trim() === '') throw new CommandError('You must provide a valid group.id in the consumer configuration.');
  const refused = unsupportedShareConsumerKeys.filter((key) => properties.has(key));
  if (refused.length > 0) throw new CommandError(`${refused.join(', ')} cannot be set when using a share group.`);
  return omitUndefined<ShareConsumerSettings>({
    group,
    topics: [topic],
    maxRecords: integerProperty(properties, 'max.poll.records', 'INT', 1),
    acquireMode: choiceProperty(properties, 'share.acquire.mode', acquireModes),
    minBytes: integerProperty(properties, 'fetch.min.bytes', 'INT'),
    fetchWaitMs: integerProperty(properties, 'fetch.max.wait.ms', 'INT'),
    maxBytes: integerProperty(properties, 'fetch.max.bytes', 'INT'),
  });
}
