import { assert } from '../base/assert.ts';
import type { NodeId, TopicId, Uuid } from '../base/brands.ts';
import { partitionKey } from '../base/partition-key.ts';
import type { EpochStart } from '../log/epochs/epoch-checkpoint.ts';

/**
 * The states of a segment in tiered storage, by their numbers in `__remote_log_metadata`.
 *
 *     copyStarted -> copyFinished -> deleteStarted -> deleteFinished
 *     copyStarted -> deleteStarted
 *
 * Invariants:
 * - The state only moves forward. This broker asserts that for the events that it writes (`withState`); events that it
 *   reads and that go backwards are ignored.
 * - Only a segment in `copyFinished` is read, or allows the local segment to be deleted.
 * - Objects are deleted only after `deleteStarted` is committed.
 */
export const segmentState = { copyStarted: 0, copyFinished: 1, deleteStarted: 2, deleteFinished: 3 } as const;
export type SegmentState = (typeof segmentState)[keyof typeof segmentState];

/** The topic ID and partition number are the identity. The topic name is part of the object keys. */
export interface TieredPartition {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: number;
}

/** What is known about one segment in the tier: Apache Kafka's RemoteLogSegmentMetadata. */
export interface RemoteSegment extends TieredPartition {
  /** New for each attempt to upload a segment. */
  readonly segmentId: Uuid;
  readonly startOffset: number;
  /** Inclusive. */
  readonly endOffset: number;
  readonly maxTimestampMs: number;
  /** The size of its `.log` file. */
  readonly sizeBytes: number;
  /** The leader epochs of its records, ascending and never empty. */
  readonly epochs: readonly EpochStart[];
  /** True: it certainly has no aborted transactions. */
  readonly isTransactionIndexEmpty: boolean;
  /** What the store returned for the upload, and needs for later reads and deletion. */
  readonly customMetadata: Uint8Array | null;
  readonly state: SegmentState;
  /** The broker that last changed the state, and when. */
  readonly brokerId: NodeId;
  readonly eventTimestampMs: number;
}

/** A partition's key in maps. */
export function tieredKey({ topicId, partition }: Omit<TieredPartition, 'topic'>): string {
  return partitionKey(topicId, partition);
}

export function isValidTransition(from: SegmentState, to: SegmentState): boolean {
  if (to === segmentState.deleteFinished) return from === segmentState.deleteStarted;
  return to !== segmentState.copyStarted && to >= from;
}

/** The segment after a change of state that this broker has decided on. */
export function withState(
  segment: RemoteSegment,
  state: SegmentState,
  brokerId: NodeId,
  eventTimestampMs: number,
): RemoteSegment {
  assert(isValidTransition(segment.state, state), 'tiered storage: the state of a segment must only move forward');
  return { ...segment, state, brokerId, eventTimestampMs };
}
