/** Config synonyms: topic and broker keys, keys with different time units, and per-listener and general keys. */

/** A broker key that gives a topic key its default. `factor` turns its unit into milliseconds. */
export interface TopicSynonym {
  readonly name: string;
  readonly factor: number;
}

const hourMs = 3_600_000;
const minuteMs = 60_000;

const table: Readonly<Record<string, readonly (string | readonly [string, number])[]>> = {
  'cleanup.policy': ['log.cleanup.policy'],
  'compression.gzip.level': ['compression.gzip.level'],
  'compression.lz4.level': ['compression.lz4.level'],
  'compression.type': ['compression.type'],
  'compression.zstd.level': ['compression.zstd.level'],
  'delete.retention.ms': ['log.cleaner.delete.retention.ms'],
  'file.delete.delay.ms': ['log.segment.delete.delay.ms'],
  'flush.messages': ['log.flush.interval.messages'],
  'flush.ms': ['log.flush.interval.ms', 'log.flush.scheduler.interval.ms'],
  'index.interval.bytes': ['log.index.interval.bytes'],
  'local.retention.bytes': ['log.local.retention.bytes'],
  'local.retention.ms': ['log.local.retention.ms'],
  'max.compaction.lag.ms': ['log.cleaner.max.compaction.lag.ms'],
  'max.decompressed.message.bytes': ['max.decompressed.message.bytes'],
  'max.message.bytes': ['message.max.bytes'],
  'message.timestamp.after.max.ms': ['log.message.timestamp.after.max.ms'],
  'message.timestamp.before.max.ms': ['log.message.timestamp.before.max.ms'],
  'message.timestamp.type': ['log.message.timestamp.type'],
  'millrace.write.caching': ['millrace.write.caching'],
  'min.cleanable.dirty.ratio': ['log.cleaner.min.cleanable.ratio'],
  'min.compaction.lag.ms': ['log.cleaner.min.compaction.lag.ms'],
  'min.insync.replicas': ['min.insync.replicas'],
  preallocate: ['log.preallocate'],
  'remote.copy.lag.bytes': ['log.remote.copy.lag.bytes'],
  'remote.copy.lag.ms': ['log.remote.copy.lag.ms'],
  'retention.bytes': ['log.retention.bytes'],
  'retention.ms': ['log.retention.ms', ['log.retention.minutes', minuteMs], ['log.retention.hours', hourMs]],
  'segment.bytes': ['log.segment.bytes'],
  'segment.index.bytes': ['log.index.size.max.bytes'],
  'segment.jitter.ms': ['log.roll.jitter.ms', ['log.roll.jitter.hours', hourMs]],
  'segment.ms': ['log.roll.ms', ['log.roll.hours', hourMs]],
  'unclean.leader.election.enable': ['unclean.leader.election.enable'],
};

/** The broker-level synonyms of each topic key, in order of precedence. Topic keys that are not listed have none. */
export const topicSynonyms: ReadonlyMap<string, readonly TopicSynonym[]> = new Map(
  Object.entries(table).map(([name, list]) => [
    name,
    list.map((one) => (typeof one === 'string' ? { name: one, factor: 1 } : { name: one[0], factor: one[1] })),
  ]),
);

const retention = ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'];
const roll = ['log.roll.ms', 'log.roll.hours'];
const jitter = ['log.roll.jitter.ms', 'log.roll.jitter.hours'];

const brokerChains: Readonly<Record<string, readonly string[]>> = {
  'log.retention.ms': retention,
  'log.retention.minutes': retention,
  'log.retention.hours': retention,
  'log.roll.ms': roll,
  'log.roll.hours': roll,
  'log.roll.jitter.ms': jitter,
  'log.roll.jitter.hours': jitter,
  'log.flush.interval.ms': ['log.flush.interval.ms', 'log.flush.scheduler.interval.ms'],
};

/** Keys that may be prefixed with both a listener name and a SASL mechanism. */
const mechanismKeys = [
  'sasl.jaas.config',
  'sasl.login.callback.handler.class',
  'sasl.login.class',
  'sasl.server.callback.handler.class',
  'connections.max.reauth.ms',
];

/** The names under which a broker key's value is looked for, as DescribeConfigs lists them. */
export function brokerSynonyms(name: string): readonly string[] {
  const chain = Object.hasOwn(brokerChains, name) ? brokerChains[name] : undefined;
  if (chain !== undefined) return chain;
  const listener = listenerOverride(name);
  return listener === null ? [name] : [name, listener.key];
}

/** Strips the `listener.name.NAME.` prefix and any mechanism from a key. Listener names in keys are lower case. */
export function listenerOverride(name: string): { readonly listener: string; readonly key: string } | null {
  const match = /^listener\.name\.([^.]*)\.(.*)$/.exec(name);
  if (match === null) return null;
  const key = mechanismKeys.find((one) => match[2].endsWith(one)) ?? match[2];
  return { listener: match[1], key };
}

/** Group keys without a broker key. */
const groupOnlyKeys: ReadonlySet<string> = new Set([
  'errors.deadletterqueue.copy.record.enable',
  'errors.deadletterqueue.topic.name',
  'millrace.share.best.effort.dead.letter.topic',
  'millrace.share.retry.backoff.max.ms',
  'millrace.share.retry.backoff.ms',
  'share.auto.offset.reset',
  'share.renew.acknowledge.enable',
]);

/** The broker key that gives a group key its default. */
export function groupSynonym(name: string): string | null {
  if (groupOnlyKeys.has(name)) return null;
  if (name === 'share.isolation.level') return 'millrace.share.isolation.level';
  if (name === 'streams.assignor.name') return 'group.streams.assignors';
  return `group.${name}`;
}
