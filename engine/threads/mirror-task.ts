/** The messages to the mirror thread. Its start data is a `RemoteTask`. */
import type { TopicId } from '../base/brands.ts';

/** A topic of this cluster that has the config `millrace.mirror.name`. */
export interface MirroredTopic {
  readonly name: string;
  readonly id: TopicId;
  readonly partitionCount: number;
  /** The topic's overrides, without defaults. */
  readonly configs: ReadonlyMap<string, string>;
  /** The leader epochs of the partitions that this broker leads, by partition. */
  readonly led: ReadonlyMap<number, number>;
}

/** A change of the cluster's metadata. The first one names all mirrored topics. */
export interface MirrorMetadata {
  readonly kind: 'metadata';
  /** The cluster-wide broker configs of all mirrors. */
  readonly configs: ReadonlyMap<string, string>;
  readonly isCoordinator: boolean;
  /** By name. Null: the topic is deleted, or not mirrored any more. */
  readonly topics: ReadonlyMap<string, MirroredTopic | null>;
}

export type MirrorCommand = MirrorMetadata | { readonly kind: 'close' };
