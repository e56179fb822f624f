import type { NodeId } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { ByteStream, ObjectStore } from '../base/object-store.ts';
import type { Random } from '../base/random.ts';
import type { SegmentStore } from '../base/segment-store.ts';
import type { RecordCodecs } from '../log/read/offset-lookup.ts';
import type { SealedSegment } from '../log/retention/sealed-segments.ts';
import type { ConfigValues } from '../metadata/config/values.ts';
import type { TierCounts } from './counts.ts';
import type { TierHealth } from './health.ts';
import type { MetadataTopic } from './metadata-topic.ts';
import type { TieredPartition } from './segment-metadata.ts';
import type { TierMetadata } from './tier-metadata.ts';

/** The injected dependencies of the remote thread. */
export interface TierEnvironment extends RecordCodecs {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly store: SegmentStore;
  /** Where the `PrefixLease` keeps its heartbeats. Absent if no other cluster can reach the store, as in a simulation. */
  readonly heartbeats?: ObjectStore;
  readonly topic: MetadataTopic;
  /** Reports that a buffer of this size is no longer used, so that garbage collection can be scheduled. */
  readonly spent?: (bytes: number) => void;
  /** The first `sizeBytes` of a segment's file. It is opened once, so a later rename does no harm. */
  readonly readSegment: (file: Pick<SealedSegment, 'root' | 'path' | 'sizeBytes'>) => ByteStream;
}

/** What all parts of the remote thread share. */
export interface TierParts extends TierEnvironment {
  readonly nodeId: NodeId;
  readonly metadata: TierMetadata;
  readonly health: TierHealth;
  readonly counts: TierCounts;
  /** The broker's current configuration. */
  readonly settings: () => ConfigValues;
}

export function nameOf({ topic, partition }: TieredPartition): string {
  return `${topic}-${partition}`;
}

export function intervalMs({ settings }: Pick<TierParts, 'settings'>): number {
  return settings().number('remote.log.manager.task.interval.ms');
}

/** How long to wait before taking over work that another broker may still be doing. */
export function graceMs(parts: TierParts): number {
  return Math.max(2000, 10 * intervalMs(parts));
}
