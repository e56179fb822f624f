// Stores segments in a bucket, like Kafka's RemoteStorageManager (KIP-405). The layouts are in engine/buckets.
import type { Body, ByteRange, ByteStream, ObjectInfo, ObjectStore, StopSignal } from './object-store.ts';

/** The components of a segment's object keys. IDs are 22 characters of base64url. */
export interface SegmentName {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly startOffset: number;
  readonly segmentId: string;
}

/** A segment that was uploaded. */
export interface StoredSegment extends SegmentName {
  /** What `copy` returned, or where a borrowed segment's objects are. */
  readonly customMetadata: Uint8Array | null;
}

export interface SegmentEpoch {
  readonly epoch: number;
  readonly startOffset: number;
}

/** Kafka's RemoteLogSegmentMetadata. Aiven's layout writes all of it into the manifest. */
export interface SegmentDescription extends SegmentName {
  /** Inclusive. */
  readonly endOffset: number;
  readonly maxTimestampMs: number;
  readonly brokerId: number;
  readonly eventTimestampMs: number;
  readonly leaderEpochs: readonly SegmentEpoch[];
  /** The size of the log. A log of another size fails the upload with `damaged`. */
  readonly sizeBytes: number;
}

export type IndexKind = 'offset' | 'time' | 'producerSnapshot' | 'leaderEpoch' | 'transaction';

/** The files of a segment in Kafka's formats. `leaderEpoch` is the text of a leader-epoch-checkpoint. */
export interface SegmentContent {
  /** `fileBody` of engine/buckets/file-body.ts reads a file. */
  readonly log: Body;
  readonly offset: Uint8Array;
  readonly time: Uint8Array;
  readonly producerSnapshot: Uint8Array;
  readonly leaderEpoch: Uint8Array;
  /** Null: no transaction was aborted in the segment. */
  readonly transaction: Uint8Array | null;
}

/** An object whose key follows the layout. */
export interface SegmentObject extends ObjectInfo {
  readonly segment: SegmentName;
}

/** Fails with StoreError. Calls may overlap. */
export interface SegmentStore {
  readonly layout: 'aiven' | 'local';
  readonly objects: ObjectStore;
  /** The prefix of every key of this store in `objects`. */
  readonly prefix: string;
  /**
   * Resolves with the custom metadata when all objects are durable. After a failure some may be left: call `delete`.
   */
  copy(segment: SegmentDescription, content: SegmentContent, signal?: StopSignal): Promise<Uint8Array | null>;
  /** Reads a range of the original log bytes, decrypted and decompressed as needed. */
  fetch(segment: StoredSegment, range: ByteRange, signal?: StopSignal): ByteStream;
  /** Null only for a transaction index that the segment does not have. */
  fetchIndex(segment: StoredSegment, kind: IndexKind, signal?: StopSignal): Promise<Uint8Array | null>;
  /** Removes whichever of the segment's objects exist. Borrowed segments are left untouched. */
  delete(segment: StoredSegment, signal?: StopSignal): Promise<void>;
  /** Lists the objects under `prefix` whose keys follow the layout, optionally for one partition only. */
  list(partition: PartitionName | null, signal?: StopSignal): AsyncIterable<SegmentObject>;
  /** The segment that a key of `objects` belongs to; null if it is not a name of this layout directly under `prefix`. */
  segmentOf(key: string): SegmentName | null;
  /** The keys in `objects` without which the segment cannot be read. */
  keysOf(segment: StoredSegment): readonly string[];
  /** Whether the segment refers to another segment's objects, which it never deletes. */
  isBorrowed(segment: StoredSegment): boolean;
}

export type PartitionName = Pick<SegmentName, 'topic' | 'topicId' | 'partition'>;
