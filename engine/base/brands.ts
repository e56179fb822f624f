/**
 * Branded number and string types. Offsets and timestamps are numbers inside the engine (exact up to 2^53). On the wire
 * they are int64: the generic codecs decode them as bigint, and the fast views as range-checked numbers.
 */
declare const kind: unique symbol;
type Brand<T, K extends string> = T & { readonly [kind]?: K };

/** Position of a record in a partition's log. */
export type Offset = Brand<number, 'Offset'>;
/** The epoch of a leader, in a partition or a quorum. */
export type LeaderEpoch = Brand<number, 'LeaderEpoch'>;
export type ProducerId = Brand<bigint, 'ProducerId'>;
/** A uuid in Kafka's text form: 22 characters of unpadded base64url over 16 bytes. */
export type Uuid = Brand<string, 'Uuid'>;
export type TopicId = Uuid;
export type DirectoryId = Uuid;
export type NodeId = Brand<number, 'NodeId'>;
/** Milliseconds since 1970-01-01T00:00:00Z. */
export type TimestampMs = Brand<number, 'TimestampMs'>;
/** A row of the shared partition table. */
export type PartitionRow = Brand<number, 'PartitionRow'>;
/** A row of the shared topic table. */
export type TopicRow = Brand<number, 'TopicRow'>;
/** The index of a thread. Shards are 0 … N-1, and the coordinator comes after them. */
export type ThreadIndex = Brand<number, 'ThreadIndex'>;

export const zeroUuid: Uuid = 'AAAAAAAAAAAAAAAAAAAAAA';
