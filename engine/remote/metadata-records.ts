/** The records of `__remote_log_metadata`, as Apache Kafka's TopicBasedRemoteLogMetadataManager has them: without keys. */
import type { NodeId, Uuid } from '../base/brands.ts';
import { murmur2 } from '../base/murmur2.ts';
import * as segmentRecord from '../protocol/generated/remote-log-segment-metadata-record.js';
import * as changeRecord from '../protocol/generated/remote-log-segment-metadata-update-record.js';
import * as partitionRecord from '../protocol/generated/remote-partition-delete-metadata-record.js';
import { ProtocolError } from '../protocol/protocol-error.ts';
import { Reader } from '../protocol/reader.ts';
import { readMetadataFrame, writeMetadataFrame } from '../protocol/record-frame.ts';
import { uuidToBytes } from '../protocol/uuid.ts';
import { Writer } from '../protocol/writer.ts';
import type { SegmentChange } from './partition-catalog.ts';
import { type RemoteSegment, type SegmentState, segmentState, type TieredPartition } from './segment-metadata.ts';

export { remoteMetadataTopic } from '../metadata/image/states.ts';

export const partitionDeletion = { marked: 0, started: 1, finished: 2 } as const;

export type RemoteEvent =
  /** An upload begins. Apache Kafka accepts this record only in the state `copyStarted`. */
  | { readonly kind: 'segment'; readonly segment: RemoteSegment }
  | ({ readonly kind: 'change'; readonly segmentId: Uuid } & TieredPartition & SegmentChange)
  | ({
      readonly kind: 'partition';
      readonly state: number;
      readonly brokerId: NodeId;
      readonly eventTimestampMs: number;
    } & TieredPartition);

/** The event that records a transition to the segment's current state. */
export function changeEvent(segment: RemoteSegment): RemoteEvent {
  const { topic, topicId, partition, segmentId, state, customMetadata, brokerId, eventTimestampMs } = segment;
  return { kind: 'change', topic, topicId, partition, segmentId, state, customMetadata, brokerId, eventTimestampMs };
}

/** The two events that register a segment whose objects already exist. */
export function finishedEvents(segment: RemoteSegment): RemoteEvent[] {
  return [
    { kind: 'segment', segment: { ...segment, state: segmentState.copyStarted } },
    changeEvent({ ...segment, state: segmentState.copyFinished }),
  ];
}

export function partitionOfEvent(event: RemoteEvent): TieredPartition {
  return event.kind === 'segment' ? event.segment : event;
}

/** Which of the `count` partitions of `__remote_log_metadata` stores a tiered partition's events. */
export function metadataPartitionOf({ topicId, partition }: Omit<TieredPartition, 'topic'>, count: number): number {
  const bytes = new Uint8Array(16);
  const view = new DataView(bytes.buffer);
  uuidToBytes(topicId, bytes, 0);
  // Java's hash of the id's lower half, its upper half and the partition.
  const parts = [view.getInt32(8) ^ view.getInt32(12), view.getInt32(0) ^ view.getInt32(4), partition];
  const hash = parts.reduce((sum, part) => (Math.imul(sum, 31) + part) | 0, 1);
  view.setInt32(0, hash);
  return (murmur2(bytes.subarray(0, 4)) & 0x7fff_ffff) % count;
}

/** The value of the event's record. */
export function encodeRemoteEvent(event: RemoteEvent): Uint8Array {
  const writer = new Writer(new Uint8Array(256));
  const { topic: name, topicId: id, partition } = partitionOfEvent(event);
  const topicIdPartition = { name, id, partition };
  const source = event.kind === 'segment' ? event.segment : event;
  const common = { brokerId: source.brokerId, eventTimestampMs: BigInt(source.eventTimestampMs) };
  if (event.kind === 'partition') {
    writeMetadataFrame(writer, partitionRecord.apiKey, 0);
    partitionRecord.encode(writer, { ...common, topicIdPartition, remotePartitionDeleteState: event.state }, 0);
    return writer.toBytes();
  }
  const { segmentId, customMetadata, state } = event.kind === 'segment' ? event.segment : event;
  const remoteLogSegmentId = { topicIdPartition, id: segmentId };
  const change = { ...common, remoteLogSegmentId, customMetadata, remoteLogSegmentState: state };
  if (event.kind === 'change') {
    writeMetadataFrame(writer, changeRecord.apiKey, 0);
    changeRecord.encode(writer, change, 0);
    return writer.toBytes();
  }
  const { segment } = event;
  const details = {
    startOffset: BigInt(segment.startOffset),
    endOffset: BigInt(segment.endOffset),
    maxTimestampMs: BigInt(segment.maxTimestampMs),
    segmentLeaderEpochs: segment.epochs.map((each) => ({ leaderEpoch: each.epoch, offset: BigInt(each.startOffset) })),
    segmentSizeInBytes: segment.sizeBytes,
    txnIndexEmpty: segment.isTransactionIndexEmpty,
  };
  writeMetadataFrame(writer, segmentRecord.apiKey, 0);
  segmentRecord.encode(writer, { ...change, ...details }, 0);
  return writer.toBytes();
}

/**
 * Throws ProtocolError for an invalid event. That includes the fourth record type, the segment snapshot, which has no
 * partition and which Apache Kafka never writes to the topic.
 */
export function decodeRemoteEvent(value: Uint8Array): RemoteEvent {
  const reader = new Reader(value);
  const { apiKey, version } = readMetadataFrame(reader);
  if (version === 0 && apiKey === segmentRecord.apiKey) {
    return { kind: 'segment', segment: segmentOf(segmentRecord.decode(reader, 0)) };
  }
  if (version === 0 && apiKey === changeRecord.apiKey) {
    return { kind: 'change', ...changeOf(changeRecord.decode(reader, 0)) };
  }
  if (version === 0 && apiKey === partitionRecord.apiKey) {
    const record = partitionRecord.decode(reader, 0);
    const { name: topic, id: topicId, partition } = record.topicIdPartition;
    const { brokerId, remotePartitionDeleteState: state } = record;
    const eventTimestampMs = Number(record.eventTimestampMs);
    return { kind: 'partition', topic, topicId, partition, state, brokerId, eventTimestampMs };
  }
  throw new ProtocolError(
    'unsupported-version',
    `unknown remote log metadata record of type ${apiKey} and version ${version}`,
  );
}

function changeOf(record: changeRecord.RemoteLogSegmentMetadataUpdateRecord) {
  const { topicIdPartition, id: segmentId } = record.remoteLogSegmentId;
  const { name: topic, id: topicId, partition } = topicIdPartition;
  const state = record.remoteLogSegmentState;
  if (state < segmentState.copyStarted || state > segmentState.deleteFinished) {
    throw new ProtocolError('out-of-range', `unknown remote segment state ${state}`);
  }
  return {
    topic,
    topicId,
    partition,
    segmentId,
    state: state as SegmentState,
    brokerId: record.brokerId,
    // A copy, so that the catalog does not keep the whole response of a fetch.
    customMetadata: record.customMetadata === null ? null : new Uint8Array(record.customMetadata),
    eventTimestampMs: Number(record.eventTimestampMs),
  };
}

function segmentOf(record: segmentRecord.RemoteLogSegmentMetadataRecord): RemoteSegment {
  const { startOffset, endOffset, segmentLeaderEpochs } = record;
  if (startOffset < 0n || endOffset < startOffset || segmentLeaderEpochs.length === 0) {
    const epochs = `${segmentLeaderEpochs.length} leader epochs`;
    throw new ProtocolError('out-of-range', `a segment from offset ${startOffset} to ${endOffset} with ${epochs}`);
  }
  return {
    ...changeOf(record),
    startOffset: Number(startOffset),
    endOffset: Number(endOffset),
    maxTimestampMs: Number(record.maxTimestampMs),
    sizeBytes: record.segmentSizeInBytes,
    epochs: segmentLeaderEpochs
      .map(({ leaderEpoch, offset }) => ({ epoch: leaderEpoch, startOffset: Number(offset) }))
      .sort((a, b) => a.epoch - b.epoch),
    isTransactionIndexEmpty: record.txnIndexEmpty,
  };
}
