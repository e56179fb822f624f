/** The cluster of a soak test: three real or simulated nodes. Both kinds get the same load and evaluation. */
import type { ApiKey, RequestOf, ResponseOf } from '#client/api.ts';

/** Node 1 is never restarted, so leaks accumulate there. */
export const nodeIds = [1, 2, 3] as const;
export const lastingNode = 1;

/** The connections of one client. */
export interface Link {
  /** Null if there was no response. */
  send<Key extends ApiKey>(
    node: number,
    key: Key,
    version: number,
    request: RequestOf<Key>,
  ): Promise<ResponseOf<Key> | null>;
  close(): Promise<void>;
}

export interface SoakEnvironment {
  /** The unit of the load's rate and of all retention times. */
  readonly beatMs: number;
  /** Whether the nodes support regular expressions. */
  readonly hasPatterns: boolean;
  /** The brokers' wall clock. */
  wallMs(): number;
  monotonicMs(): number;
  sleep(ms: number): Promise<void>;
  link(clientId: string): Promise<Link>;
  /** Restarts a node after either a clean shutdown or the equivalent of kill -9. */
  restart(node: number, isKilled: boolean): Promise<void>;
  /** Values that no request exposes, such as memory and file descriptors, keyed by series name. */
  gauges(): Record<string, number>;
}

/** Everything that the load leaves behind expires after this many beats. */
export const keptBeats = 60;

/** Configures short retention, so that even a short run sees many cycles of deletion, compaction and expiry. */
export function soakProperties(beatMs: number): Record<string, string> {
  const beats = (count: number): string => String(count * beatMs);
  const internal = ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'];
  return {
    ...Object.fromEntries(internal.map((keys) => [`${keys}.num.partitions`, '2'])),
    ...Object.fromEntries(internal.map((keys) => [`${keys}.replication.factor`, '3'])),
    'min.insync.replicas': '2',
    'millrace.journal.bytes': String(1 << 20),
    'log.roll.ms': beats(20),
    'log.retention.check.interval.ms': beats(5),
    'log.initial.task.delay.ms': beats(1),
    'log.segment.delete.delay.ms': beats(1),
    'log.cleaner.backoff.ms': beats(5),
    'log.cleaner.delete.retention.ms': beats(20),
    'log.cleaner.min.cleanable.ratio': '0.2',
    'producer.id.expiration.ms': beats(keptBeats),
    'producer.id.expiration.check.interval.ms': beats(10),
    'transactional.id.expiration.ms': beats(keptBeats),
    'transaction.remove.expired.transaction.cleanup.interval.ms': beats(10),
    'offsets.retention.minutes': String(Math.ceil((keptBeats * beatMs) / 60_000)),
    'offsets.retention.check.interval.ms': beats(10),
    'group.initial.rebalance.delay.ms': '0',
    'group.streams.initial.rebalance.delay.ms': '0',
    'share.coordinator.state.topic.prune.interval.ms': beats(10),
    'share.coordinator.cold.partition.snapshot.interval.ms': beats(20),
    'share.coordinator.snapshot.update.records.per.snapshot': '10',
    'leader.imbalance.check.interval.seconds': String(Math.ceil((30 * beatMs) / 1000)),
    'remote.log.storage.system.enable': 'true',
    'remote.log.storage.manager.class.name': 'io.aiven.kafka.tieredstorage.RemoteStorageManager',
    'remote.log.manager.task.interval.ms': beats(5),
    'rlmm.config.remote.log.metadata.topic.num.partitions': '2',
  };
}
